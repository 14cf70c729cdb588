#include "master/cluster/servers/probes/address_loop.h"

#include "base/log.h"
#include "base/probe.h"
#include "base/runtime/chores.h"
#include "bus/embedded_address.h"

namespace gfs::master {

namespace {

constexpr Duration kTick = 200ms;
constexpr unsigned kRounds = 4;
// Use a longer timeout after a failure, because the link may be busy.
constexpr Duration kReprobeTimeout = 3 * AddressProbe::kTime;

}  // namespace

Task<> AddressLoop::run() {
  while (true) {
    co_await sleep_for_chore(executor_, kTick);
    start_due_checks();
  }
}

void AddressLoop::start_due_checks() {
  const Instant now = executor_.now();
  std::erase_if(watches_, [this](const auto& one) { return servers_.find(one.first) == nullptr; });
  for (const auto& [id, server] : servers_.all()) {
    const auto known = state_.servers().find(id);
    // Within one process there is no address that could be wrong.
    if (!servers_.speaks(id, now) || known == state_.servers().end() || bus::is_embedded(known->second.control)) {
      watches_.erase(id);
      continue;
    }
    const auto [at, first] = watches_.try_emplace(id);
    Watch& watch = at->second;
    // Spread the checks randomly, because many servers may have registered at the same time.
    if (first)
      watch.next = now + Duration(static_cast<Duration::rep>(random_.unit() * servers_.clocks().lost_after.count()));
    if (watch.in_progress || now < watch.next) continue;
    watch.in_progress = true;
    const Duration time = watch.failures > 0 ? kReprobeTimeout : AddressProbe::kTime;
    group_.spawn(check(id, {id, known->second.control}, time));
  }
}

Task<> AddressLoop::check(ServerId id, AddressProbe::Subject subject, Duration time) {
  const bus::Address address = subject.address;
  const Result<> there = co_await probe_.still_there(std::move(subject), time).outcome();
  const auto found = watches_.find(id);
  const auto known = state_.servers().find(id);
  if (found == watches_.end() || known == state_.servers().end() || servers_.find(id) == nullptr) co_return;
  found->second.in_progress = false;
  if (known->second.control == address) note_result(id, found->second, there);
}

void AddressLoop::note_result(ServerId id, Watch& watch, const Result<>& there) {
  const Instant now = executor_.now();
  const Duration lost_after = servers_.clocks().lost_after;
  const bool reached_before = servers_.find(id)->unreachable.empty();
  if (there) {
    watch.failures = 0;
    watch.next = now + random_.jitter(lost_after);
    if (!reached_before) log::info("server_reachable", {{"server", id}});
    servers_.note_reachable(id, now);
    return;
  }
  watch.next = now + lost_after / 10;
  if (there.error().code != Code::unreachable) return;
  if (watch.failures++ == 0) watch.since = now;
  if (watch.failures < kRounds || now - watch.since < lost_after * 3 / 4) return;
  if (reached_before) {
    PROBE("a server with heartbeats could not be reached by anybody");
    log::error("server_unreachable", {{"server", id}, {"why", there.error().message}});
  }
  servers_.note_unreachable(id, there.error().message);
}

}  // namespace gfs::master
