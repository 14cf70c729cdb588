#include "master/alerts/alert_service.h"

#include <fmt/ranges.h>

#include "base/log.h"
#include "base/runtime/chores.h"
#include "bus/monitoring/health_codes.h"
#include "master/alerts/outage_filter.h"

namespace gfs::master {

namespace {

constexpr Duration kHealthEvery = 1s;
// Long enough for the servers' reports and one census of the chunks.
constexpr Duration kSettlingPerChunk = 250us;
constexpr Duration kMuteMax = 365 * 24h;
constexpr std::size_t kServersInAlert = 10;
// Older versions would take a subject with a machine for an unknown health code.
constexpr std::uint32_t kLevelOfMachineAlerts = 5;
// The rest of the log's table stays free for codes and mutes.
constexpr std::size_t kMachinesNotedMax = Alerts::kCodesMax / 2;

}  // namespace

AlertService::AlertService(Executor& executor, const MasterState& state, Journal& journal, HealthService& health,
                           Settings settings)
    : executor_(executor),
      state_(state),
      journal_(journal),
      health_(health),
      settings_(std::move(settings)),
      queue_(executor, settings_.send, [this](const Alert& alert) { note_delivered(alert); }) {}

void AlertService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&AlertService::mute>(*this);
  endpoint.serve<&AlertService::list_mutes>(*this);
  endpoint.serve<&AlertService::test>(*this);
}

// After a restart, the master's time resumes at the last op. Without a later op, an expired mute would apply again.
Task<> AlertService::end_mutes() {
  while (true) {
    co_await sleep_for_chore(executor_, kHealthEvery);
    const auto& all = state_.alerts().all();
    const auto over = std::ranges::find_if(all, [this](const auto& one) {
      return one.second.muted_until != 0 && one.second.muted_until <= journal_.now();
    });
    if (over == all.end()) continue;
    const NoteAlertOp op{.code = over->first};
    (void)co_await journal_.commit(op).outcome();
  }
}

Task<> AlertService::run() {
  if (!settings_.send) co_return;
  AlertPlanner planner(settings_.planner);
  inherit(planner);
  OutageFilter outages;
  while (true) {
    co_await sleep_for_chore(executor_, kHealthEvery);
    const HealthService::Report report = co_await health_.report();
    AlertPlanner::Health health;
    for (const std::string& code : report.facts.status.codes) {
      for (AlertSubject& one : subjects_of(code, report.diagnosis)) health.holding.insert(std::move(one));
    }
    health.muted = [&](const AlertSubject& one) {
      return muted_for(state_.alerts(), one, report.diagnosis, journal_.now()) > 0;
    };
    if (settings_.to_chat) health.held_back = outages.held_back(report.facts, health, planner, executor_.now());
    for (Alert& alert : planner.plan(health, executor_.now())) queue_.add(message_of(std::move(alert), report));
    if (!unnoted_.empty() && noting_.empty()) noting_.spawn(note_told());
  }
}

void AlertService::inherit(AlertPlanner& planner) const {
  const Instant known =
      executor_.now() + settings_.settling + kSettlingPerChunk * static_cast<std::int64_t>(state_.chunks().size());
  for (const auto& [key, entry] : state_.alerts().all()) {
    const std::chrono::milliseconds ago(journal_.now() - entry.told);
    if (entry.told != 0) planner.inherit(AlertSubject::parse(key), executor_.now() - ago, known);
  }
}

// Afterwards the log has exactly the subjects of this alert, or the code alone if it cannot hold the machines.
void AlertService::note_delivered(const Alert& alert) {
  for (const auto& [key, entry] : state_.alerts().all()) {
    if (entry.told != 0 && AlertSubject::parse(key).code == alert.code) unnoted_[key] = 0;
  }
  for (auto& [key, told] : unnoted_) {
    if (AlertSubject::parse(key).code == alert.code) told = 0;
  }
  const bool by_machine = !alert.machines.empty() && state_.has_level(kLevelOfMachineAlerts) &&
                          state_.alerts().all().size() + unnoted_.size() + alert.machines.size() <= kMachinesNotedMax;
  if (by_machine) {
    for (const std::string& machine : alert.machines)
      unnoted_[AlertSubject{alert.code, machine}.key()] = journal_.now();
  } else if (alert.firing) {
    unnoted_[alert.code] = journal_.now();
  }
  if (noting_.empty()) noting_.spawn(note_told());
}

// Ends at the first refusal; run() tries again.
Task<> AlertService::note_told() {
  while (!unnoted_.empty()) {
    const NoteAlertOp op{.code = unnoted_.begin()->first, .told = unnoted_.begin()->second};
    (void)co_await journal_.commit(op);
    if (unnoted_.at(op.code) == op.told) unnoted_.erase(op.code);
  }
}

AlertMessage AlertService::message_of(Alert alert, const HealthService::Report& report) const {
  const bus::ClusterStatus::Reply& status = report.facts.status;
  AlertMessage message{std::move(alert), status.cluster, status.address, executor_.wall_now()};
  message.page = health_.page();
  if (message.alert.code == kTestAlert) return message;
  std::vector<std::string> away;
  for (const bus::Machine& one : report.machines) {
    if (one.server && one.server->state != "up" && away.size() < kServersInAlert)
      away.push_back(fmt::format("{}: {}", one.name, one.server->state));
  }
  message.servers = fmt::format("{}", fmt::join(away, ", "));
  message.summary = report.diagnosis.summary;
  message.advice = report.diagnosis.advice;
  for (const Diagnosis::Finding& one : report.diagnosis.findings) {
    if (one.code == message.alert.code) message.findings.push_back(one.text);
  }
  return message;
}

Task<> AlertService::check_mutable(AlertSubject subject) {
  if ((!subject.code.empty() || subject.machine.empty()) && bus::meaning_of(subject.code).empty())
    co_await fail(Code::invalid_argument, "there is no health code {}", subject.code.substr(0, Alerts::kCodeMax));
  // The mute of a machine that has been removed can still be ended.
  if (subject.machine.empty() || state_.alerts().all().contains(subject.key())) co_return;
  const HealthService::Report report = co_await health_.report();
  std::set<std::string> names;
  for (const bus::Machine& one : report.machines) names.insert(alert_name_of(one.name));
  if (!names.contains(subject.machine)) {
    co_await fail(Code::invalid_argument, "there is no {}machine {}. The machines are {}",
                  subject.code.empty() ? "health code or " : "", subject.machine,
                  list_of_names({names.begin(), names.end()}));
  }
  if (!state_.has_level(kLevelOfMachineAlerts))
    co_await fail(Code::refused, "a machine can be muted only after `gfs-cli upgrade finalize`");
}

Task<bus::Done> AlertService::mute(bus::MuteAlert ask, bus::Caller caller) {
  const AlertSubject subject = AlertSubject::parse(ask.code);
  co_await check_mutable(subject);
  if (ask.for_ms > static_cast<std::uint64_t>(to_ms(kMuteMax)))
    co_await fail(Code::invalid_argument, "a mute lasts at most 365 days");
  // The digest covers what was asked for, not the clock.
  NoteAlertOp op{.code = subject.key(), .muted_until = static_cast<WallMs>(ask.for_ms)};
  const std::uint32_t digest = digest_of(op);
  if (ask.for_ms > 0) op.muted_until += journal_.now();
  (void)co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
  log::info("alert_muted", {{"code", subject.key()}, {"for_ms", ask.for_ms}});
  co_return bus::Done{};
}

Task<bus::ListMutes::Reply> AlertService::list_mutes(bus::ListMutes, bus::Caller) {
  bus::ListMutes::Reply reply;
  for (const auto& [code, entry] : state_.alerts().all()) {
    if (const WallMs left = entry.muted_until - journal_.now(); left > 0) reply.mutes.push_back({code, left});
  }
  co_return reply;
}

Task<bus::TestAlert::Reply> AlertService::test(bus::TestAlert, bus::Caller) {
  if (!settings_.send) co_await fail(Code::conflict, "the leader's settings have no `alert`");
  const HealthService::Report report = co_await health_.report();
  AlertMessage message = message_of({std::string(kTestAlert)}, report);
  const Result<> sent = co_await settings_.send(std::move(message)).outcome();
  co_return bus::TestAlert::Reply{sent ? "" : sent.error().text()};
}

Task<> watch_for_leader(Executor& executor, AlertService::Settings settings, std::function<AlertMessage()> look) {
  AlertPlanner planner(settings.planner);
  AlertQueue queue(executor, settings.send);
  while (true) {
    co_await sleep_for_chore(executor, kHealthEvery);
    AlertMessage message = look();
    AlertPlanner::Health health;
    if (message.alert.firing) health.holding.insert({message.alert.code});
    for (Alert& alert : planner.plan(health, executor.now())) {
      message.alert = std::move(alert);
      queue.add(message);
    }
  }
}

}  // namespace gfs::master
