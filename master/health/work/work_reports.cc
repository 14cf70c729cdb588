#include "master/health/work/work_reports.h"

#include <algorithm>

#include "base/scope_exit.h"
#include "master/files/events/event_filter.h"

namespace gfs::master {

namespace {

constexpr std::size_t kLeftMembersKept = 256;
constexpr std::size_t kGatewaysInScopeMax = 64;
constexpr std::size_t kKindLengthMax = 64;

std::string scope_of(const bus::Caller& caller) { return caller.sender ? caller.sender->path : std::string(); }

Result<> check_due_time(std::int64_t due_ms) {
  if (due_ms == bus::kKeepDue || due_ms == 0 || (due_ms >= 1000 && due_ms <= bus::kWorkPeriodMaxMs)) return {};
  return fail(Code::invalid_argument, "a due time is from 1 second to 366 days");
}

}  // namespace

void WorkReports::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&WorkReports::set_expected>(*this);
  endpoint.serve<&WorkReports::report_worker>(*this);
  endpoint.serve<&WorkReports::report_watcher>(*this);
}

Task<bus::Done> WorkReports::set_expected(bus::SetExpected ask, bus::Caller caller) {
  SetExpectedOp op{std::move(ask.path), ask.every_ms, scope_of(caller)};
  (void)co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  co_return bus::Done{};
}

Task<bus::Done> WorkReports::report_worker(bus::ReportWorker ask, bus::Caller /*caller*/) {
  co_await check_due_time(ask.due_ms);
  ServiceChange change{.subject = WorkSubject::group(ask.inode, std::move(ask.group)), .due = ask.due_ms};
  if (!subject_exists(state_, change.subject)) co_return bus::Done{};
  if (std::ranges::count(left_, ask.member) == 0) {
    change.has_presence = true;
    change.presence = WorkService::Presence::running;
    change.joined = ask.member;
    monitor_.note_heard(change.subject);
    if (std::ranges::count(state_.work().changed(change, 0).workers, ask.member) > 0) monitor_.note_worker(ask.member);
  }
  co_await record(std::move(change));
  co_return bus::Done{};
}

Task<> WorkReports::note_leaving(WorkSubject group, ClientId member, bool has_failed) {
  if (member.nil()) co_return;
  left_.push_back(member);
  if (left_.size() > kLeftMembersKept) left_.pop_front();
  ServiceChange change{.subject = std::move(group)};
  if (!has_failed) {
    change.left = member;
  } else if (subject_exists(state_, change.subject)) {
    // The group stays running without this worker, so health reports it unless another worker covers the failure.
    change.has_presence = true;
    change.presence = WorkService::Presence::running;
    change.silent = {member};
    monitor_.note_heard(change.subject);
  }
  co_await record(std::move(change));
}

Task<bus::ReportWatcher::Reply> WorkReports::report_watcher(bus::ReportWatcher ask, bus::Caller caller) {
  const Cursor* cursor = state_.cursors().find(ask.name);
  if (cursor == nullptr) co_await fail(Code::not_found, "there is no cursor {}", ask.name);
  if (!in_scope(*cursor, scope_of(caller)))
    co_await fail(Code::not_allowed, "cursor {} belongs to another key", ask.name);
  co_await check_due_time(ask.due_ms);
  bus::EventFilter filter = co_await normal({.path = std::move(ask.path), .kinds = ask.kinds});
  (void)co_await EventPatterns::create(ask.patterns);
  if (ask.deliveries > bus::ReportWatcher::Deliveries::stopped)
    co_await fail(Code::invalid_argument, "{} is not a state of deliveries", std::to_underlying(ask.deliveries));
  // No kind is that long, so the shortened one matches no event either.
  for (std::string& kind : ask.kinds) kind.resize(std::min(kind.size(), kKindLengthMax));
  ServiceChange change{.subject = WorkSubject::cursor(std::move(ask.name)),
                       .due = ask.due_ms,
                       .deliveries = ask.deliveries,
                       .has_selection = true,
                       .kinds = std::move(ask.kinds),
                       .patterns = std::move(ask.patterns),
                       .path = std::move(filter.path)};
  co_await record(std::move(change), ask.dead_letters);
  co_return bus::ReportWatcher::Reply{true};
}

Task<> WorkReports::note_gateway(bus::ReportGateway report, bus::Caller caller) {
  const WorkSubject gateway{WorkSubject::Type::gateway, {}, std::move(report.address), scope_of(caller)};
  const std::map<WorkSubject, WorkService>& services = state_.work().services();
  const auto others = std::ranges::count_if(services, [&gateway](const auto& one) {
    return one.first.type == gateway.type && one.first.scope == gateway.scope && one.first != gateway;
  });
  if (std::cmp_greater_equal(others, kGatewaysInScopeMax)) co_return;
  const bool is_running = !report.stopping;
  if (is_running) monitor_.note_heard(gateway);
  using enum WorkService::Presence;
  co_await record({.subject = gateway, .has_presence = true, .presence = is_running ? running : stopped});
}

// While another report is on its way into the log, the records do not show whether this one changes anything.
Task<> WorkReports::record(ServiceChange change, std::uint32_t dead_letters) {
  const WorkRecords& work = state_.work();
  if (dead_letters == 0 && in_flight_ == 0 && work.changed(change, 0) == work.service(change.subject)) co_return;
  NoteWorkOp op;
  if (dead_letters > 0) op.dead_letters.push_back({{WorkAlarm::Kind::dead_letters, change.subject}, dead_letters});
  op.services.push_back(std::move(change));
  co_await detached(commits_, commit(std::move(op)));
}

// It outlasts a handler whose deadline passes, because the op stays on its way.
Task<> WorkReports::commit(NoteWorkOp op) {
  ++in_flight_;
  const ScopeExit done([this] { --in_flight_; });
  (void)co_await journal_.commit(std::move(op));
}

}  // namespace gfs::master
