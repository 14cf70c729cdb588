#include "master/health/live_health.h"

#include "base/runtime/chores.h"

namespace gfs::master {

Task<> report_health_changes(Executor* executor, AdminService* admin, LiveEvents* live) {
  constexpr Duration kCheckEvery = 1s;
  std::uint64_t takeovers = 0;
  while (true) {
    co_await live->wait_until_wanted(LiveEvents::Topic::health);
    std::string reported;
    while (live->is_wanted(LiveEvents::Topic::health)) {
      const Result<bus::ClusterStatus::Reply> status = co_await admin->status({}, {}).outcome();
      if (status) {
        bus::Event event;
        event.kind = "health.changed";
        event.reason = status->health;
        for (const std::string& code : status->codes) event.reason += " " + code;
        const bool changed = !reported.empty() && reported != event.reason;
        reported = event.reason;
        // This leader does not know what its predecessor has reported.
        const bool taken_over = std::exchange(takeovers, live->takeovers()) != live->takeovers();
        if (changed || taken_over) live->add(LiveEvents::Topic::health, std::move(event));
      }
      co_await sleep_for_chore(*executor, kCheckEvery);
    }
  }
}

}  // namespace gfs::master
