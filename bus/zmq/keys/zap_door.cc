#include "bus/zmq/keys/zap_door.h"

#include <sodium.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <thread>
#include <vector>
#include <zmq.hpp>

#include "base/check.h"
#include "base/log.h"
#include "base/runtime/signals_blocked.h"
#include "bus/security/refused_keys.h"
#include "bus/zmq/zmq_context.h"

namespace gfs::bus {

namespace {

constexpr const char* kAddress = "inproc://zeromq.zap.01";

// The frames of a ZAP request (ZeroMQ RFC 27). With CURVE, the only credential is the client's public key.
// With PLAIN, there are a user name and a password.
enum Part : std::size_t { kVersion, kRequest, kDomain, kPeer, kRoutingId, kMechanism, kKey, kPassword };

constexpr std::ptrdiff_t kTokensOfKeyMax = 64;

Instant steady_now() { return Instant(std::chrono::steady_clock::now().time_since_epoch()); }

std::atomic<std::uint64_t> refusals = 0;

class Handler {
 public:
  static Handler& instance() {
    static Handler* const handler = new Handler();  // never deleted: its thread ends with the process
    return *handler;
  }

  std::string open(const Keyring& keys, bool listens) {
    const std::lock_guard lock(mutex_);
    std::string domain = "gfs." + std::to_string(++last_);
    domains_.emplace(domain, Domain{&keys, listens});
    return domain;
  }
  void close(const std::string& domain) {
    const std::lock_guard lock(mutex_);
    domains_.erase(domain);
  }
  Result<std::string> issue_token(const std::string& domain, const PublicKey& key, Duration valid) {
    const std::lock_guard lock(mutex_);
    std::vector<IssuedToken>& tokens = domains_.at(domain).tokens;
    std::erase_if(tokens, [now = steady_now()](const IssuedToken& one) { return one.until <= now; });
    if (std::ranges::count(tokens, key, &IssuedToken::key) >= kTokensOfKeyMax)
      return fail(Code::overloaded, "this key has {} unused tokens", kTokensOfKeyMax);
    tokens.push_back({Secret::random().text(), key, steady_now() + valid});
    return tokens.back().text;
  }

 private:
  struct IssuedToken {
    std::string text;
    PublicKey key;
    Instant until;
  };
  struct Domain {
    const Keyring* keys = nullptr;
    bool listens = false;
    std::vector<IssuedToken> tokens = {};
  };

  Handler() : socket_(shared_context(), zmq::socket_type::rep) {
    socket_.set(zmq::sockopt::linger, 0);
    socket_.bind(kAddress);
    std::thread([this] { run(); }).detach();
  }

  void run() {
    const SignalsBlocked blocked;  // signals are for the program's own threads
    while (true) {
      try {
        std::vector<zmq::message_t> parts;
        do {
          zmq::message_t part;
          if (!socket_.recv(part)) break;
          parts.push_back(std::move(part));
        } while (parts.back().more());
        answer(parts);
      } catch (const zmq::error_t& error) {
        if (error.num() == ETERM || error.num() == ENOTSOCK) return;
      }
    }
  }

  void answer(const std::vector<zmq::message_t>& parts) {
    std::string user;
    if (parts.size() == kKey + 1 && parts[kVersion].to_string_view() == "1.0" &&
        parts[kMechanism].to_string_view() == "CURVE" && parts[kKey].size() == PublicKey::kSize) {
      PublicKey key;
      std::copy_n(parts[kKey].data<std::uint8_t>(), PublicKey::kSize, key.bytes.begin());
      if (lets_in(parts[kDomain].to_string(), key)) user = key.text();
      if (user.empty()) note_refusal(key, parts[kPeer].to_string_view());
    }
    if (parts.size() == kPassword + 1 && parts[kVersion].to_string_view() == "1.0" &&
        parts[kMechanism].to_string_view() == "PLAIN") {
      const PublicKey key = redeem(parts[kDomain].to_string(), parts[kPassword].to_string_view());
      if (!key.nil() && lets_in(parts[kDomain].to_string(), key)) user = key.text();
      if (user.empty()) note_refusal(key, "a local socket");
    }
    const std::string_view request = parts.size() > kRequest ? parts[kRequest].to_string_view() : std::string_view();
    const bool authorized = !user.empty();
    send("1.0", true);
    send(request, true);
    send(authorized ? "200" : "400", true);
    send(authorized ? "OK" : "this key is not authorized", true);
    send(user, true);
    send({}, false);
  }
  void note_refusal(const PublicKey& key, std::string_view peer) {
    constexpr std::size_t kKeyShown = 8;  // enough to tell keys apart
    ++refusals;
    const std::optional<RefusedKeys::Line> line = refused_.note(key, steady_now());
    if (!line) return;
    log::write(line->level, "key_refused",
               {{"from", peer}, {"key", key.text().substr(0, kKeyShown)}, {"attempts", line->attempts}});
  }
  void send(std::string_view part, bool more) {
    (void)socket_.send(zmq::buffer(part), more ? zmq::send_flags::sndmore : zmq::send_flags::none);
  }

  // Returns the key of a valid token, or nil.
  PublicKey redeem(const std::string& domain, std::string_view password) {
    const std::lock_guard lock(mutex_);
    const auto found = domains_.find(domain);
    if (found == domains_.end()) return {};
    std::vector<IssuedToken>& tokens = found->second.tokens;
    const auto token = std::ranges::find_if(tokens, [password](const IssuedToken& one) {
      return one.text.size() == password.size() &&
             sodium_memcmp(one.text.data(), password.data(), password.size()) == 0;
    });
    if (token == tokens.end()) return {};
    const PublicKey key = steady_now() < token->until ? token->key : PublicKey();
    tokens.erase(token);
    return key;
  }

  bool lets_in(const std::string& domain, const PublicKey& key) {
    const std::lock_guard lock(mutex_);
    const auto found = domains_.find(domain);
    return found != domains_.end() && found->second.keys->lets_in(key, found->second.listens);
  }

  zmq::socket_t socket_;
  RefusedKeys refused_;  // used only by the handler's thread
  std::mutex mutex_;
  std::map<std::string, Domain> domains_;
  std::uint64_t last_ = 0;
};

}  // namespace

ZapDoor::ZapDoor(const Keyring& keys, bool listens) : domain_(Handler::instance().open(keys, listens)) {}
ZapDoor::~ZapDoor() { Handler::instance().close(domain_); }

Result<std::string> ZapDoor::issue_token(const PublicKey& key, Duration valid) {
  return Handler::instance().issue_token(domain_, key, valid);
}

std::uint64_t ZapDoor::refused() { return refusals; }

}  // namespace gfs::bus
