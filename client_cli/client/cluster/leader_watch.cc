#include "client_cli/client/cluster/leader_watch.h"

#include <algorithm>
#include <vector>

#include "bus/retry.h"

namespace gfs::client {

namespace {

constexpr bus::Retry kProbePauses{bus::Retry::Kind::jittered, 20ms, 2s, 0};

// When no master has answered for this long, the calls themselves try each one in turn, with growing pauses.
constexpr Duration kAllSilent = 3s;

// A long poll without news may end this much before or after its time.
constexpr Duration kPollTolerance = 1s;

constexpr int kIdleLearningSlower = 20;

}  // namespace

void LeaderWatch::learn() {
  const Instant now = endpoint_.executor().now();
  if (now < learn_next_ || !learning_.empty()) return;
  if (learn_next_ != Instant{}) learning_.spawn(ask(masters_.leader(), kAnswerTimeMax));
  learn_next_ = now + pace_.learn_masters;
  learn_when_idle();
}

void LeaderWatch::learn_when_idle() {
  Executor& executor = endpoint_.executor();
  idle_.emplace(executor, executor.now() + kIdleLearningSlower * pace_.learn_masters, [this] {
    for (const bus::Address& one : std::vector(masters_.all())) learning_.spawn(ask(one, kAnswerTimeMax));
    learn_when_idle();
  });
}

LeaderWatch::Poll LeaderWatch::begin_poll(Duration wait) {
  std::erase_if(polls_, [](const auto& one) { return one.expired(); });
  Poll poll = std::make_shared<const Instant>(endpoint_.executor().now() + wait);
  polls_.emplace_back(poll);
  return poll;
}

void LeaderWatch::note_answered(const Poll& poll) {
  const Instant now = endpoint_.executor().now();
  if (now + kPollTolerance < *poll) active_until_ = now + pace_.watch_leader;
}

bool LeaderWatch::needs_probes(const bus::Peer& leader) const {
  const Instant now = endpoint_.executor().now();
  const auto is_overdue = [now](const std::weak_ptr<const Instant>& one) {
    const Poll poll = one.lock();
    return poll && now > *poll + kPollTolerance;
  };
  return now < active_until_ || !endpoint_.bus().is_alive(leader.address) || std::ranges::any_of(polls_, is_overdue);
}

Task<> LeaderWatch::ask(bus::Address master, Duration at_least) {
  Probe& probe = probes_[master];
  const bus::Hello hello{"gfs-client " GFS_VERSION};
  const bus::CallOptions options{std::max(probe.timeout.get(), at_least)};
  const Instant sent = endpoint_.executor().now();
  const Result<bus::Hello::Reply> response = co_await endpoint_.call(bus::Peer::at(master), hello, options).outcome();
  const Instant now = endpoint_.executor().now();
  if (response) {
    probe.timeout.answered(now - sent);
    probe.failed = 0;
    if (endpoint_.cluster().nil() || response->cluster == endpoint_.cluster()) (void)masters_.learn(*response);
    learned_();
  } else if (response.error().code == Code::deadline) {
    probe.timeout.expired();
  } else {
    probe.next = now + kProbePauses.delay(probe.failed++, endpoint_.random());
  }
}

Task<> LeaderWatch::probe_for_new_leader(bus::Peer leader, bus::Address master) {
  co_await ask(std::move(master));
  if (leader.address != masters_.leader())
    endpoint_.end_calls(leader, Code::lost_link, "another master leads the group now");
}

void LeaderWatch::probe_followers(const bus::Peer& leader) {
  const Instant now = endpoint_.executor().now();
  if (masters_.silent_for(now) > kAllSilent) return;
  if (probing_.empty() && learning_.empty() && probes_.size() > MasterGroup::kMost) probes_.clear();
  for (const bus::Address& one : masters_.others()) {
    Probe& probe = probes_[one];
    if (probe.running || now < probe.next) continue;
    probe.running = true;
    probing_.spawn(probe_for_new_leader(leader, one), [&probe](const Result<>&) { probe.running = false; });
  }
}

Task<> LeaderWatch::watch_calls() {
  Executor& executor = endpoint_.executor();
  bus::Peer leader = bus::Peer::at(masters_.leader());
  Instant oldest{}, asked{}, next{};  // the interval between probes grows while a call waits
  while (true) {
    const Duration pause = asked == Instant{} ? kLook : std::clamp<Duration>(next - executor.now(), 0ms, kLook);
    const bool dozed = only_long_polls_;
    co_await executor.sleep(dozed ? endpoint_.random().jitter(kLongPollLook) : pause);
    const std::optional<Instant> since = endpoint_.waits_since(leader, {}, false);
    const std::optional<Instant> polled = endpoint_.waits_since(leader);
    only_long_polls_ = polled && !since;
    if (!polled) {
      if (leader.address == masters_.leader()) co_return;
      leader = bus::Peer::at(masters_.leader());
      continue;
    }
    const Instant now = executor.now();
    if (!since) {
      if (dozed && now - *polled >= kPatience && needs_probes(leader)) probe_followers(leader);
      continue;
    }
    const Duration patience = kPatience + endpoint_.bus().round_trip_to(leader.address).value_or(Duration::zero());
    if (std::exchange(oldest, *since) != *since) next = oldest + patience;
    // The oldest call may legitimately take long.
    if (const auto later = endpoint_.waits_since(leader, asked, false)) next = std::min(next, *later + patience);
    if (now < next) continue;
    asked = now;
    next = now + std::clamp<Duration>((now - oldest) / 8, kAgain, kAgainMax);
    probe_followers(leader);
  }
}

}  // namespace gfs::client
