#include "master/health/work/overdue_work.h"

#include "base/mutant.h"

namespace gfs::master {

namespace {

constexpr WallMs kConsumersReturnWithin = 120'000;  // to a new leader

}  // namespace

void OverdueWork::review(WorkReview& review) {
  const WorkRecords& work = review.state.work();
  std::erase_if(lowest_, [&work](const auto& one) { return work.service(one.first).first_backlog_since == 0; });
  for (const auto& [key, activity] : groups_.activities())
    review_group(review, WorkSubject::group(key.first, key.second), activity);
  for (const auto& [subject, service] : work.services()) {
    if (subject.type == WorkSubject::Type::cursor) review_cursor(review, subject, service);
  }
}

void OverdueWork::review_group(WorkReview& review, const WorkSubject& group, const GroupMonitor::Activity& activity) {
  const WorkService& service = review.state.work().service(group);
  const WorkAlarm alarm{WorkAlarm::Kind::behind, group};
  Backlog backlog;
  if (service.due > 0) {
    const GroupMonitor::Waiting waiting = groups_.waiting({group.inode, group.name});
    backlog = {waiting.size == 0, waiting.longest, waiting.size};
  }
  const bool is_late = is_overdue(review, group, backlog);
  if (review.has({WorkAlarm::Kind::died, group})) return;
  // A new leader has seen neither how long the group has been stalled, nor when the records of a file arrived.
  const bool continues =
      review.is_raised(alarm) && !activity.has_progressed &&
      (!backlog.is_empty ||
       (activity.has_work && (activity.has_consumers || !review.has_settled(kConsumersReturnWithin))));
  const std::string_view workers =
      activity.has_consumers || !review.has_settled(kConsumersReturnWithin) ? "" : ", and it has no worker";
  if (activity.stalled) {
    review.add(alarm, "has finished no job for " + spoken_time(*activity.stalled));
  } else if (is_late) {
    review.add(alarm, fmt::format("has a job that has waited for {}{}", spoken_ms(backlog.waited), workers));
  } else if (continues && !MUTANT("election_clears_alarm")) {
    review.add(alarm, fmt::format("has still finished no job{}", workers));
  }
}

void OverdueWork::review_cursor(WorkReview& review, const WorkSubject& cursor, const WorkService& service) {
  const WorkAlarm alarm{WorkAlarm::Kind::behind, cursor};
  const std::optional<CursorLags::Lag> lag = cursors_.lag(cursor.name);
  const bool waits = lag && lag->events > 0;
  const std::string waiting = waits ? "has an event that has waited for " + spoken_ms(lag->oldest) : "";
  const bool is_late = lag ? is_overdue(review, cursor, {!waits, lag->oldest, static_cast<std::uint64_t>(lag->oldest)})
                           : service.due > 0 && review.is_raised(alarm);
  if (service.failing && (waits || !lag)) {
    review.add(alarm, waiting + (waits ? ", because its deliveries keep failing" : "keeps failing to deliver"));
  } else if (is_late) {
    review.add(alarm, waits ? waiting : "is behind");
  }
}

bool OverdueWork::is_overdue(WorkReview& review, const WorkSubject& subject, const Backlog& backlog) {
  const WorkService& service = review.state.work().service(subject);
  if (service.due == 0) return false;
  const bool is_raised = review.is_raised({WorkAlarm::Kind::behind, subject});
  if (!backlog.is_empty && backlog.waited <= service.due) review.time_is_running(service.due);
  const bool is_late = !backlog.is_empty && backlog.waited > service.due / (is_raised ? 2 : 1);
  if (service.first_backlog_since == 0) return is_late && (is_raised || review.has_settled(service.due));

  const bool is_old = review.now - service.first_backlog_since > service.due;
  if (backlog.is_empty || (is_old && !is_late && review.has_settled(service.due)))
    review.changes.push_back({.subject = subject, .caught_up = true});
  const WallMs first_seen = is_raised ? review.now - service.due : review.now;
  Lowest& lowest = lowest_.try_emplace(subject, backlog.size, first_seen).first->second;
  if (backlog.size < lowest.size && !MUTANT("first_backlog_is_overdue")) lowest = {backlog.size, review.now};
  return is_late && review.now - lowest.time >= service.due;
}

}  // namespace gfs::master
