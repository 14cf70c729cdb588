#include "master/health/report/live_health.h"

#include "base/runtime/chores.h"

namespace gfs::master {

Task<> report_health_changes(Executor* executor, AdminService* admin, LiveEvents* live) {
  constexpr Duration kCheckEvery = 1s;
  constexpr Duration kLossesKnownAfter = 30s;  // a new leader takes a lost server for a suspect one at first
  const Instant losses_known = executor->now() + kLossesKnownAfter;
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
        if (reported.empty()) reported = event.reason;
        // This leader does not know what its predecessor has reported.
        const bool is_news = reported != event.reason || takeovers != live->takeovers();
        const bool is_sure = admin->has_counted_reports() && (status->suspect == 0 || executor->now() >= losses_known);
        if (is_news && (is_sure || !status->codes.empty())) {
          reported = event.reason;
          takeovers = live->takeovers();
          live->add(LiveEvents::Topic::health, std::move(event));
        }
      }
      co_await sleep_for_chore(*executor, kCheckEvery);
    }
  }
}

}  // namespace gfs::master
