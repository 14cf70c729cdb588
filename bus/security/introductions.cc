#include "bus/security/introductions.h"

#include <sodium.h>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "bus/listen_address.h"
#include "bus/retry.h"

namespace gfs::bus {

namespace {

constexpr Duration kMeetTime = 10s;  // with the handshake, over a long link
constexpr Duration kLookForKeys = 1s, kListenAgain = 30s;
constexpr Retry kMeetPauses{Retry::Kind::jittered, 500ms, 30s, 0};
constexpr std::size_t kAttemptsMax = 256, kServersMax = 4096;
constexpr std::string_view kSharedPairOf = "gfs introduction 1";

KeyPair shared_pair(ClusterId cluster) {
  Secret seed;
  crypto_generichash(seed.bytes.data(), seed.bytes.size(), reinterpret_cast<const unsigned char*>(kSharedPairOf.data()),
                     kSharedPairOf.size(), cluster.bytes.data(), cluster.bytes.size());
  return KeyPair::from(seed);
}

BusLimits small_limits() {
  BusLimits limits;
  limits.frame_max = 256 << 10;
  limits.queue_max = 16;
  limits.unused = 30s;
  return limits;
}

Result<Address> introduction_at(const Address& control, Role role) {
  if (role != kMaster) return control;
  Result<ListenAt> ports = listen_at(control);
  if (!ports) return fail(std::move(ports));
  return ports->data;
}

}  // namespace

struct Introductions::Line {
  explicit Line(ClusterId cluster) : keys(shared_pair(cluster)) { list_keys(); }

  void expect_server(const Address& control, std::vector<PublicKey> likely) {
    if (servers.size() >= kServersMax) servers.clear();
    if (servers[control] == likely) return;
    servers[control] = std::move(likely);
    list_keys();
  }
  void list_keys() {
    std::vector<Keyring::Known> all{{{keys.own().key, "introduction", kMaster, {}}, {}}};
    for (const auto& [control, likely] : servers) {
      for (const PublicKey& key : likely) all.push_back({{key, "server", kChunkserver, {}}, {control}});
    }
    keys.set(std::move(all));
  }

  Keyring keys;
  std::map<Address, std::vector<PublicKey>> servers;
  std::unique_ptr<Bus> bus;
  std::optional<Endpoint> endpoint;
};

Introductions::Introductions(Endpoint& endpoint, Keyring& keys) : endpoint_(endpoint), keys_(keys) {}
Introductions::~Introductions() = default;

Result<Introductions::Line*> Introductions::line() {
  if (line_) return line_.get();
  if (keys_.cluster().nil()) keys_.set_cluster(endpoint_.cluster());
  if (keys_.cluster().nil() || !keys_.used()) return fail(Code::unavailable, "the cluster's keys are not known yet");
  auto made = std::make_unique<Line>(keys_.cluster());
  made->bus = endpoint_.bus().sibling(made->keys, small_limits());
  if (!made->bus) return fail(Code::refused, "this bus has no keys");
  made->endpoint.emplace(endpoint_.executor(), endpoint_.random(), *made->bus,
                         Endpoint::Options{.role = kMaster, .program = endpoint_.program(), .handlers_max = 64});
  made->endpoint->set_cluster(keys_.cluster());
  line_ = std::move(made);
  return line_.get();
}

Task<> Introductions::admit_guests() {
  while (!keys_.used() || endpoint_.cluster().nil()) co_await endpoint_.executor().sleep(kLookForKeys);
  keys_.set_cluster(endpoint_.cluster());
  endpoint_.serve<&Introductions::introduce>(*this);
  keys_.admit_guest(shared_pair(keys_.cluster()).key);
}

Task<> Introductions::serve(Address control, Role role, std::function<std::uint64_t()> epoch) {
  epoch_ = std::move(epoch);
  if (role != kMaster) co_return co_await admit_guests();
  const Address at = co_await introduction_at(control, role);
  while (true) {
    const Result<Line*> own = line();
    if (!own && own.error().code == Code::refused) co_return;
    if (own) {
      (*own)->endpoint->serve<&Introductions::introduce>(*this);
      const Result<ListenAt> bound = (*own)->bus->listen({at, {}, {}});
      if (bound) co_return;
      log::warn("introductions_not_served",
                {{"why", bound.error().text()}, {"then", "keys that are older than this node may not trust it"}});
    }
    co_await endpoint_.executor().sleep(own ? kListenAgain : kLookForKeys);
  }
}

std::optional<Endorsement> Introductions::follow(const std::vector<std::string>& texts) {
  Endorsements offered;
  (void)offered.add(keys_.cluster(), texts);
  std::optional<Endorsement> newest = offered.newest(keys_.master_keys(), keys_.version());
  if (!newest) return newest;
  keys_.trust(*newest);
  proven_version_ = std::max(proven_version_, newest->version);
  return newest;
}

Task<Introduce::Reply> Introductions::introduce(Introduce ask, Caller) {
  if (!MUTANT("own_key_list_only")) (void)follow(ask.endorsements);
  const std::uint64_t seen = std::max(keys_.version(), key_version(epoch_(), 0));
  if (own_.text.empty() || own_.version != seen) own_ = Endorsement::sign(keys_.cluster(), keys_.own(), seen, {});
  co_return Introduce::Reply{own_.text, held_.texts()};
}

Task<Introductions::Met> Introductions::meet(Address control, Role role) {
  if (MUTANT("no_introductions")) co_await fail(Code::unreachable, "no introductions");
  const Address at = co_await introduction_at(control, role);
  Line* own = co_await line();
  if (role != kMaster) own->expect_server(control, keys_.keys_at(control));
  Introduce ask{held_.texts()};
  const CallOptions options{kMeetTime};
  const Introduce::Reply reply = co_await own->endpoint->call(Peer::at(at), std::move(ask), options);
  Met met;
  met.node = co_await Endorsement::parse(keys_.cluster(), reply.node);
  met.masters = follow(reply.endorsements);
  const std::shared_ptr<const Identity> known = keys_.find(met.node.signer);
  if (role == kMaster && known && known->role == kMaster) {
    PROBE("a master was introduced");
    keys_.learn(control, met.node.signer);
  }
  co_return met;
}

void Introductions::meet_soon(const Address& master) {
  if (attempts_.size() >= kAttemptsMax) std::erase_if(attempts_, [](const auto& one) { return !one.second.running; });
  Attempts& attempts = attempts_[master];
  if (attempts.running || endpoint_.executor().now() < attempts.next) return;
  attempts.running = true;
  tasks_.spawn(meet(master, kMaster), [this, &attempts](const Result<Met>& met) {
    attempts.running = false;
    attempts.failed = met && keys_.find(met->node.signer) ? 0 : attempts.failed + 1;
    attempts.next = endpoint_.executor().now() + kMeetPauses.delay(attempts.failed, endpoint_.random());
  });
}

bool Introductions::meeting(const Address& master) const {
  const auto found = attempts_.find(master);
  return found != attempts_.end() && found->second.running;
}

}  // namespace gfs::bus
