#include "bus/security/key_watch.h"

#include "base/log.h"
#include "base/mutant.h"
#include "bus/retry.h"

namespace gfs::bus {

namespace {

constexpr std::uint32_t kWaitMs = 20'000;
constexpr Duration kKeyCallTimeout = 10s;  // allows for a handshake over a slow link
constexpr Duration kKeyRetryDelay = 200ms, kHedge = 250ms;
constexpr Retry kWatchPauses{Retry::Kind::jittered, kKeyRetryDelay, 2s, 0};
constexpr Duration kWarnAfter = 5s;  // a new key needs a moment to reach all masters, and so does a new leader

}  // namespace

KeyWatch::KeyWatch(Endpoint& endpoint, Keyring& keys, bool of_master)
    : endpoint_(endpoint), keys_(keys), is_master_(of_master), introductions_(endpoint, keys) {
  keys_.set_source({[this] { return !is_master_ && refresh(); },
                    [this](const Address& address) { on_unexpected_key(address); },
                    [this](const Address& address) { return introductions_.meeting(address); }});
}

void KeyWatch::follow(Following following) {
  settings_ = std::move(following);
  for (const Address& one : settings_.masters) keys_.expect_master(one);
  if (following_.empty()) following_.spawn(run());
}

void KeyWatch::prefer(const Address& master) {
  if (master == preferred_ || MUTANT("key_watch_first_master")) return;
  const bool asked = master == this->master();
  preferred_ = master;
  last_refresh_ = {};
  failures_ = 0;
  keys_.expect_master(master);
  // The fetch may have failed at this master before its introduction, and now be waiting for a dead master.
  if (!refreshing_.empty()) {
    refreshing_.cancel();
    (void)refresh();
  }
  if (following_.empty() || asked) return;
  following_.cancel();  // its long poll may be waiting for a dead machine
  following_.spawn(run());
}

void KeyWatch::on_unexpected_key(const Address& address) {
  // Start the introduction first, so that the refresh waits for it instead of connecting with the wrong keys again.
  if (std::ranges::count(keys_.masters(), address) > 0) introductions_.meet_soon(address);
  if (!is_master_) (void)refresh();
}

Task<> KeyWatch::run() {
  // A master without keys does not recognize this node until the node has registered.
  while (!keys_.used() && endpoint_.cluster().nil()) co_await endpoint_.executor().sleep(kKeyRetryDelay);
  Instant failing_since;
  for (int attempt = 0;;) {
    const bool long_poll = saved_ && (revision_ != 0 || !keys_.used());
    Result<> done = co_await fetch(master(), long_poll ? kWaitMs : 0).outcome();
    if (done && !saved_) done = co_await keep().outcome();
    attempt = done ? 0 : attempt + 1;
    if (done) continue;
    ++failures_;
    const Instant now = endpoint_.executor().now();
    if (attempt == 1) failing_since = now;
    const log::Level level = now - failing_since < kWarnAfter ? log::Level::debug : log::Level::warn;
    if (keys_.used()) log::write_limited(level, "keys_not_heard", {{"why", done.error().text()}});
    co_await endpoint_.executor().sleep(kWatchPauses.delay(attempt / 3, endpoint_.random()));
  }
}

// Saves the key before registering it. Losing a registered key would lock this node out once keys are required.
Task<> KeyWatch::keep() {
  if (settings_.keep) co_await settings_.keep(endpoint_.cluster(), masters_, keys_.beside());
  if (keys_.open() && !keys_.lets_in(keys_.own().key, false)) {
    AdoptKey mine{keys_.own().key, settings_.node ? settings_.node() : std::string()};
    if (mine.node.empty()) co_await fail(Code::unavailable, "this node is not known yet");
    (void)co_await endpoint_.call(Peer::at(master()), std::move(mine), CallOptions{kKeyCallTimeout});
  }
  saved_ = true;
}

std::vector<Address> KeyWatch::masters() const {
  std::vector<Address> all = keys_.masters();
  if (is_master_) {
    std::erase_if(all, [&](const Address& one) { return keys_.keys_at(one) == std::vector{keys_.own().key}; });
  }
  const auto preferred = std::ranges::find(all, preferred_);
  if (preferred != all.end()) std::ranges::rotate(all, preferred);
  return all;
}

Address KeyWatch::master() const {
  const std::vector<Address> all = masters();
  return all.empty() ? Address() : all[failures_ % all.size()];
}

Task<> KeyWatch::fetch(Address master, std::uint32_t wait_ms, Duration delay) {
  if (master.empty()) co_await fail(Code::unreachable, "no master is known");
  if (delay > Duration::zero()) co_await endpoint_.executor().sleep(delay);
  const WatchKeys request{revision_, wait_ms};
  CallOptions options;
  options.deadline = kKeyCallTimeout + std::chrono::milliseconds(wait_ms);
  const WatchKeys::Reply reply = co_await endpoint_.call(Peer::at(master), request, options);
  if (reply.revision == request.revision || reply.revision == revision_) co_return;
  if (is_master_ && reply.version == 0) co_await fail(Code::unavailable, "the list of {} has no version", master);
  // Reject a list without masters, because this process could never fetch another list after it.
  if (std::ranges::none_of(reply.keys,
                           [](const KeyInfo& one) { return one.role == kMaster && !one.addresses.empty(); }))
    co_await fail(Code::unavailable, "a master has no list of keys yet");
  const bool changes = keys_.open() || reply.open;
  if (!keys_.update(known_keys(reply.keys), reply.open, reply.version))
    co_await fail(Code::unavailable, "the master at {} has an outdated list of keys", master);
  revision_ = reply.revision;
  if (std::exchange(masters_, keys_.known_masters()) != keys_.known_masters() || changes) saved_ = false;
}

Task<> KeyWatch::fetch_from_any() {
  std::vector<Address> all = masters();
  if (all.empty()) co_return;
  if (MUTANT("key_watch_first_master")) all.resize(1);
  Promise<void> done;
  Future<void> ended = done.future();
  std::size_t left = all.size();
  TaskGroup fetches;
  for (const Address& one : all) {
    const Duration delay = preferred_.empty() || one == preferred_ ? Duration::zero() : kHedge;
    fetches.spawn(fetch(one, 0, delay), [&](const Result<>& answered) {
      if (answered || --left == 0) done.set({});
    });
  }
  co_await std::move(ended);
}

bool KeyWatch::refresh() {
  if (!refreshing_.empty()) return true;
  const Instant now = endpoint_.executor().now();
  if (last_refresh_ != Instant{} && now < last_refresh_ + kKeyRetryDelay) return false;
  refreshing_.spawn(fetch_from_any(), [this](const Result<>&) { last_refresh_ = endpoint_.executor().now(); });
  return true;
}

}  // namespace gfs::bus
