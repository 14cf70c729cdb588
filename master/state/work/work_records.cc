#include "master/state/work/work_records.h"

#include <algorithm>
#include <utility>

#include "base/encoding/hash64.h"
#include "bus/codec/codec_instances.h"

namespace gfs::master {

namespace {

// One piece of a checkpoint.
struct WorkRow {
  static constexpr std::uint8_t kSource = 1, kService = 2, kAlarm = 3;
  std::uint8_t table = 0;
  WorkAlarm key = {};
  ExpectedSource source = {};
  WorkService service = {};
  std::int64_t number = 0;
  GFS_FIELDS(table, key, source, service, number);
};

bool is_valid_row(const WorkRow& row) {
  const auto is_time = [](WallMs time) { return time >= 0 && time < INT64_MAX / 4; };
  return row.key.kind <= WorkAlarm::Kind::unfinished_upgrade && row.key.subject.type <= WorkSubject::Type::gateway &&
         row.service.presence <= WorkService::Presence::missing &&
         std::ranges::all_of(std::array{row.source.every, row.source.written, row.service.missing_since,
                                        row.service.due, row.service.first_backlog_since, row.number},
                             is_time);
}

void change_workers(WorkService& group, const ServiceChange& change) {
  std::vector<ClientId>& workers = group.workers;
  std::erase_if(workers,
                [&change](ClientId one) { return one == change.left || std::ranges::count(change.silent, one) > 0; });
  if (!change.joined.nil() && workers.size() < WorkService::kWorkersMax &&
      std::ranges::count(workers, change.joined) == 0)
    workers.push_back(change.joined);
  if (!change.left.nil() && workers.empty()) {
    group.presence = WorkService::Presence::stopped;
    group.missing_since = 0;
  }
  if (group.presence == WorkService::Presence::stopped) workers.clear();
}

}  // namespace

Result<> WorkRecords::check_source(InodeId directory, std::string_view scope) const {
  if (sources_.contains(directory)) return {};
  if (sources_.size() >= kSourcesMax)
    return fail(Code::too_large, "{} directories already expect writes, which is the limit", kSourcesMax);
  const auto own = std::ranges::count_if(sources_, [scope](const auto& one) { return one.second.scope == scope; });
  if (scope.empty() || std::cmp_less(own, kSourcesInScope)) return {};
  return fail(Code::too_large, "the keys for {} already expect writes in {} directories, which is the limit", scope,
              own);
}

void WorkRecords::expect(InodeId directory, ExpectedSource source) {
  const WallMs every = source.every;
  if (every == 0) {
    sources_.erase(directory);
  } else {
    sources_.try_emplace(directory, std::move(source)).first->second.every = every;
  }
}

void WorkRecords::note_written(InodeId directory, WallMs now) {
  if (const auto found = sources_.find(directory); found != sources_.end()) found->second.written = now;
}

const WorkService& WorkRecords::service(const WorkSubject& subject) const {
  static const WorkService kUnknown;
  const auto found = services_.find(subject);
  return found == services_.end() ? kUnknown : found->second;
}

WorkService WorkRecords::changed(const ServiceChange& change, WallMs now) const {
  WorkService next = service(change.subject);
  if (change.has_presence) {
    next.presence = change.presence;
    next.missing_since = change.missing_since;
  }
  change_workers(next, change);
  if (change.due > 0 && next.due == 0) next.first_backlog_since = now;
  if (change.due == 0 || change.caught_up) next.first_backlog_since = 0;
  if (change.due >= 0) next.due = change.due;
  using enum bus::ReportWatcher::Deliveries;
  if (change.deliveries != unknown && (change.deliveries != stopped || next.due == 0))
    next.failing = change.deliveries == failing;
  if (change.has_selection) {
    next.kinds = change.kinds;
    next.patterns = change.patterns;
    next.path = change.path;
  }
  return next;
}

void WorkRecords::change(const ServiceChange& change, WallMs now) {
  ++revision_;
  WorkService next = changed(change, now);
  if (next == WorkService()) {
    services_.erase(change.subject);
  } else {
    services_[change.subject] = std::move(next);
  }
}

void WorkRecords::raise(const WorkAlarm& alarm, std::int64_t number) {
  ++revision_;
  alarms_[alarm] = number;
}

void WorkRecords::clear(const WorkAlarm& alarm) {
  ++revision_;
  alarms_.erase(alarm);
}

void WorkRecords::count_dead_letters(const WorkSubject& subject, std::uint64_t count) {
  ++revision_;
  alarms_[{WorkAlarm::Kind::dead_letters, subject}] += static_cast<std::int64_t>(count);
}

void WorkRecords::forget(const WorkSubject& subject) {
  ++revision_;
  services_.erase(subject);
  std::erase_if(alarms_, [&subject](const auto& one) { return one.first.subject == subject; });
}

std::vector<std::string> WorkRecords::freeze() const {
  std::vector<std::string> pieces;
  const auto add = [&pieces](const WorkRow& row) { pieces.emplace_back(bus::encode(row).view()); };
  for (const auto& [directory, source] : sources_)
    add({.table = WorkRow::kSource, .key = {.subject = WorkSubject::directory(directory)}, .source = source});
  for (const auto& [subject, service] : services_)
    add({.table = WorkRow::kService, .key = {.subject = subject}, .service = service});
  for (const auto& [alarm, number] : alarms_) add({.table = WorkRow::kAlarm, .key = alarm, .number = number});
  return pieces;
}

Result<> WorkRecords::load(std::string_view piece) {
  const Result<WorkRow> row = bus::decode<WorkRow>(Bytes::borrowed(piece.data(), piece.size()));
  if (row && is_valid_row(*row)) {
    if (row->table == WorkRow::kSource && sources_.emplace(row->key.subject.inode, row->source).second) return {};
    if (row->table == WorkRow::kService && services_.emplace(row->key.subject, row->service).second) return {};
    if (row->table == WorkRow::kAlarm && alarms_.emplace(row->key, row->number).second) return {};
  }
  return fail(Code::malformed, "a record of a source, a service or an alarm is damaged, or comes twice");
}

std::string WorkRecords::dump() const {
  std::string text;
  for (const std::string& row : freeze()) text += fmt::format("work {:016x}\n", hash64(row.data(), row.size()));
  return text;
}

}  // namespace gfs::master
