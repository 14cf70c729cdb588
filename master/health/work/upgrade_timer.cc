#include "master/health/work/upgrade_timer.h"

namespace gfs::master {

namespace {

constexpr Duration kUpgradeWeek = 7 * 24h;
constexpr Duration kTimerBeginsAfter = 1h;  // an upgrade that is soon rolled back leaves nothing in the log
constexpr WallMs kTimerMute = 3650LL * 24 * 3600 * 1000;

}  // namespace

std::optional<NoteAlertOp> review_upgrade(WorkReview& review, Duration led) {
  const std::string key(kUpgradeTimerKey);
  const WallMs left = review.state.alerts().muted(key, review.now);
  if (review.state.has_level(kLevel))
    return left > 0 ? std::optional(NoteAlertOp{.code = key, .muted_until = 0}) : std::nullopt;
  const WallMs age = left > 0 ? kTimerMute - left : to_ms(led);
  const WorkAlarm alarm{WorkAlarm::Kind::unfinished_upgrade, {}};
  const bool is_due = age >= to_ms(kUpgradeWeek);
  if (is_due) review.add(alarm, fmt::format("was upgraded {} ago, but the upgrade is not finalized", spoken_ms(age)));
  if (left == 0 && led >= kTimerBeginsAfter)
    return NoteAlertOp{.code = key, .muted_until = review.now - age + kTimerMute};
  // The next leader continues from the time of the last op.
  const WallMs unlogged = review.now - review.state.last_time();
  const bool needs_entry = is_due ? age - unlogged < to_ms(kUpgradeWeek) : unlogged >= to_ms(kTimerBeginsAfter);
  return left > 0 && needs_entry ? std::optional(NoteAlertOp{.code = key}) : std::nullopt;
}

}  // namespace gfs::master
