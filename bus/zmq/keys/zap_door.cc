#include "bus/zmq/keys/zap_door.h"

#include <signal.h>

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <thread>
#include <vector>
#include <zmq.hpp>

#include "base/check.h"
#include "base/log.h"
#include "bus/security/refused_keys.h"
#include "bus/zmq/zmq_context.h"

namespace gfs::bus {

namespace {

constexpr const char* kAddress = "inproc://zeromq.zap.01";

// The frames of a ZAP request (ZeroMQ RFC 27). With CURVE, the only credential is the client's public key.
enum Part : std::size_t { kVersion, kRequest, kDomain, kPeer, kRoutingId, kMechanism, kKey, kParts };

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

 private:
  struct Domain {
    const Keyring* keys = nullptr;
    bool listens = false;
  };

  Handler() : socket_(shared_context(), zmq::socket_type::rep) {
    socket_.set(zmq::sockopt::linger, 0);
    socket_.bind(kAddress);
    std::thread([this] { run(); }).detach();
  }

  void run() {
    sigset_t all;  // signals are for the program's own threads
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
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
    if (parts.size() == kParts && parts[kVersion].to_string_view() == "1.0" &&
        parts[kMechanism].to_string_view() == "CURVE" && parts[kKey].size() == PublicKey::kSize) {
      PublicKey key;
      std::copy_n(parts[kKey].data<std::uint8_t>(), PublicKey::kSize, key.bytes.begin());
      if (lets_in(parts[kDomain].to_string(), key)) user = key.text();
      if (user.empty()) note_refusal(key, parts[kPeer].to_string_view());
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
    const std::optional<RefusedKeys::Line> line =
        refused_.note(key, Instant(std::chrono::steady_clock::now().time_since_epoch()));
    if (!line) return;
    log::write(line->level, "key_refused",
               {{"from", peer}, {"key", key.text().substr(0, kKeyShown)}, {"attempts", line->attempts}});
  }
  void send(std::string_view part, bool more) {
    (void)socket_.send(zmq::buffer(part), more ? zmq::send_flags::sndmore : zmq::send_flags::none);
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

std::uint64_t ZapDoor::refused() { return refusals; }

}  // namespace gfs::bus
