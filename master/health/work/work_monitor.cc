#include "master/health/work/work_monitor.h"

#include <algorithm>
#include <set>

#include "base/runtime/chores.h"
#include "master/log/monitoring/cluster_metrics.h"

namespace gfs::master {

namespace {

constexpr Duration kReviewEvery = 1s;
constexpr std::size_t kWorkPartsInOp = 256;
// Of each kind, and in each directory of a limited key.
constexpr std::size_t kStoppagesOfKindMax = 256;
constexpr std::size_t kWorkSeriesMax = 60;

}  // namespace

WorkMonitor::WorkMonitor(Executor& executor, Sources sources)
    : executor_(executor),
      from_(std::move(sources)),
      refusals_(from_.state),
      forecast_(from_.state, from_.free_space),
      sources_(from_.state),
      services_(from_.groups),
      lags_(from_.state, from_.events, executor),
      overdue_(from_.groups, lags_) {}

Task<> WorkMonitor::run() {
  from_.state.on_quota_refusal([this](const DirectoryPolicies::Refusal& refusal) {
    refusals_.note(refusal, from_.journal.now());
    sources_.note_activity(refusal.directory, from_.journal.now());
  });
  from_.sizes.on_growth = [this](InodeId file) { sources_.note_growth(file, from_.journal.now()); };
  while (true) {
    co_await sleep_for_chore(executor_, kReviewEvery);
    if (!from_.state.work().services().empty()) co_await lags_.find_oldest();
    (void)stoppages();
    if (needs_entry_ || !changes_.empty() || raised_ != from_.state.work().alarms())
      (void)co_await write_log().outcome();
  }
}

const std::vector<Stoppage>& WorkMonitor::stoppages() {
  if (!began_ || reviewed_index_ != from_.state.index() || executor_.now() - reviewed_at_ >= kReviewEvery / 2) review();
  return stoppages_;
}

void WorkMonitor::review() {
  if (!began_) {
    began_ = executor_.now();
    raised_ = from_.state.work().alarms();
    refusals_.inherit();
  }
  reviewed_at_ = executor_.now();
  reviewed_index_ = from_.state.index();
  const Duration led = reviewed_at_ - *began_;
  WorkReview review(from_.state, from_.journal.now(), led, raised_);
  refusals_.review(review);
  if (sources_.review(review)) from_.live.want(LiveEvents::Topic::sizes, reviewed_at_);
  services_.review(review);
  overdue_.review(review);
  review_dead_letters(review);
  forecast_.review(review);
  limit(review.found);
  needs_entry_ = review.needs_entry();
  changes_ = std::move(review.changes);
  stoppages_ = std::move(review.found);
  raised_.clear();
  for (const Stoppage& one : stoppages_) raised_[one.alarm] = one.number;
}

// Ops count them. The dead letters of files end when none of those files is marked any longer.
void WorkMonitor::review_dead_letters(WorkReview& review) const {
  for (const auto& [alarm, count] : from_.state.work().alarms()) {
    if (alarm.kind != WorkAlarm::Kind::dead_letters) continue;
    const DirectoryGroup* group = from_.state.directory_groups().find({alarm.subject.inode, alarm.subject.name});
    if (group != nullptr && group->marked(DirectoryGroup::Mark::dead).size() == 0) continue;
    review.add(alarm, fmt::format("has {} new dead letter{}", count, count == 1 ? "" : "s"), count);
  }
}

void WorkMonitor::limit(std::vector<Stoppage>& found) const {
  if (found.size() <= kStoppagesOfKindMax) return;
  std::map<std::pair<WorkAlarm::Kind, std::string_view>, std::size_t> counts;
  const auto count = [&](const Stoppage& one) {
    return ++counts[{one.alarm.kind, key_area_of(from_.state, one.path)}];
  };
  const auto stays = [this](const Stoppage& one) {
    return one.alarm.kind == WorkAlarm::Kind::dead_letters || raised_.contains(one.alarm);
  };
  for (const Stoppage& one : found) {
    if (stays(one)) count(one);
  }
  std::erase_if(found, [&](const Stoppage& one) { return !stays(one) && count(one) > kStoppagesOfKindMax; });
}

NoteWorkOp WorkMonitor::unlogged() const {
  const WorkRecords& work = from_.state.work();
  NoteWorkOp op;
  const auto has_room = [&op] { return op.parts() < kWorkPartsInOp; };
  for (const ServiceChange& change : changes_) {
    if (has_room() && subject_exists(from_.state, change.subject)) op.services.push_back(change);
  }
  for (const auto& [alarm, number] : raised_) {
    if (has_room() && !work.alarms().contains(alarm)) op.raised.push_back({alarm, number});
  }
  for (const auto& [alarm, number] : work.alarms()) {
    if (has_room() && !raised_.contains(alarm)) op.cleared.push_back(alarm);
  }
  for (const auto& [subject, service] : work.services()) {
    if (has_room() && !subject_exists(from_.state, subject)) op.forgotten.push_back(subject);
  }
  return op;
}

// The op describes the state that was reviewed. It is dropped if a report or an operator has changed the records since.
Task<> WorkMonitor::write_log() {
  NoteWorkOp op = unlogged();
  if (op.parts() == 0 && !needs_entry_) co_return;
  const WorkRecords& work = from_.state.work();
  Journal::Condition is_current = [&work, revision = work.revision()]() -> Result<> {
    if (work.revision() == revision) return {};
    return fail(Code::conflict, "the records of services have changed");
  };
  (void)co_await from_.journal.commit_if(std::move(is_current), std::move(op));
}

std::optional<NoteWorkOp> WorkMonitor::acknowledge(std::string_view code) {
  if (code != "GFS_DEAD_LETTERS" && code != "GFS_SERVICE_DIED" && code != "GFS_QUOTA_EXCEEDED") return std::nullopt;
  NoteWorkOp op;
  for (const Stoppage& one : stoppages()) {
    if (one.code() != code) continue;
    op.cleared.push_back(one.alarm);
    if (one.alarm.kind == WorkAlarm::Kind::died)
      op.services.push_back({.subject = one.alarm.subject, .has_presence = true, .due = 0});
  }
  if (code == "GFS_QUOTA_EXCEEDED") refusals_.acknowledge();
  reviewed_index_ = 0;
  return op;
}

Task<> WorkMonitor::add_lags(bus::ListCursors::Reply& reply) {
  co_await lags_.count_all();
  (void)stoppages();
  for (bus::ListCursors::Cursor& one : reply.cursors) {
    const WorkSubject subject = WorkSubject::cursor(one.name);
    const WorkService& service = from_.state.work().service(subject);
    if (const std::optional<CursorLags::Lag> lag = lags_.lag(one.name)) {
      one.waiting = lag->events;
      one.oldest_ms = lag->oldest;
    }
    one.watch_due_ms = service.due;
    const bool is_behind = raised_.contains({WorkAlarm::Kind::behind, subject});
    one.failing = is_behind && service.failing;
    one.overdue = is_behind && !service.failing;
  }
}

Task<> WorkMonitor::observe(Sheet& sheet) {
  co_await lags_.count_all();
  const MasterState& state = from_.state;
  const WallMs now = from_.journal.now();
  std::map<std::string_view, std::set<std::string_view>> shown;
  for (const Stoppage& one : stoppages()) {
    std::set<std::string_view>& subjects = shown[one.code()];
    if (one.subject.empty() || subjects.size() == kWorkSeriesMax || !subjects.insert(one.subject).second) continue;
    sheet.gauge("gfs_work_stopped", "1 for each directory, group, cursor or gateway that raises a health code.", 1,
                {{"code", std::string(one.code())}, {"subject", one.subject}});
  }
  std::size_t count = 0;
  for (const auto& [name, cursor] : state.cursors().all()) {
    if (++count > kCursorsWithSeries) break;
    if (cursor.status.due > 0)
      sheet.gauge("gfs_mirror_behind_seconds", "Time since the mirror last caught up.",
                  Duration(std::chrono::milliseconds(cursor.status.behind(now))), {{"cursor", name}});
    const std::optional<CursorLags::Lag> lag = lags_.lag(name);
    if (!lag) continue;
    sheet.gauge("gfs_cursor_waiting_events", "The cursor's own events that are not processed yet.", lag->events,
                {{"cursor", name}});
    sheet.gauge("gfs_cursor_oldest_event_seconds", "The age of the first of them.",
                Duration(std::chrono::milliseconds(lag->oldest)), {{"cursor", name}});
  }
  count = 0;
  for (const auto& [directory, source] : state.work().sources()) {
    if (!is_live(state.names(), directory) || ++count > kWorkSeriesMax) continue;
    sheet.gauge("gfs_source_silent_seconds", "Time since the last write below a directory that expects writes.",
                Duration(std::chrono::milliseconds(sources_.silence(directory, now))),
                {{"path", shown_name(state.names().path_of(directory))}});
  }
  count = 0;
  (void)state.names().policies().all([&](InodeId directory) {
    const bus::Policy& policy = *state.names().policies().find(directory);
    if ((policy.quota_bytes <= 0 && policy.quota_files <= 0) || !is_live(state.names(), directory)) return true;
    const Usage used = state.names().usage(directory);
    const auto share = [](std::uint64_t part, std::int64_t quota) {
      return quota > 0 ? static_cast<double>(part) / static_cast<double>(quota) : 0;
    };
    sheet.gauge("gfs_quota_used_ratio", "The used share of a directory's quota of bytes or files, whichever is larger.",
                std::max(share(used.stored(), policy.quota_bytes), share(used.names(), policy.quota_files)),
                {{"path", shown_name(state.names().path_of(directory))}});
    return ++count < kWorkSeriesMax;
  });
}

}  // namespace gfs::master
