#include "master/health/alerts/alert_service.h"

#include <fmt/ranges.h>

#include "base/log.h"
#include "base/runtime/chores.h"
#include "bus/monitoring/health_codes.h"
#include "master/health/alerts/alert_budget.h"
#include "master/health/alerts/outage_filter.h"

namespace gfs::master {

namespace {

constexpr Duration kHealthEvery = 1s;
// Long enough for the servers' reports and one census of the chunks.
constexpr Duration kSettlingPerChunk = 250us;
constexpr Duration kMuteMax = 365 * 24h;
constexpr std::size_t kServersInAlert = 10;
// Version 0.7.0 kept a timer in the log as a mute with this key. It has no effect, and is not shown.
constexpr std::string_view kUpgradeTimerKey = "@unfinished-upgrade";

}  // namespace

AlertService::AlertService(Executor& executor, const MasterState& state, Journal& journal, HealthService& health,
                           WorkMonitor& work, Settings settings)
    : executor_(executor),
      state_(state),
      journal_(journal),
      health_(health),
      work_(work),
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
  AlertBudget budget;
  while (true) {
    co_await sleep_for_chore(executor_, kHealthEvery);
    const HealthService::Report report = co_await health_.report();
    AlertPlanner::Health health;
    for (const std::string& code : report.facts.status.codes) {
      for (AlertSubject& one : subjects_of(code, report.diagnosis, true)) health.holding.insert(std::move(one));
    }
    health.muted = [&](const AlertSubject& one) {
      return muted_for(state_.alerts(), one, report.diagnosis, journal_.now()) > 0;
    };
    if (settings_.to_chat) health.held_back = outages.held_back(report.facts, health, planner, executor_.now());
    Fresh fresh = fresh_subjects(health, planner, report.diagnosis);
    std::map<std::string_view, int> wanted;
    for (const auto& [subject, area] : fresh) {
      if (!budget.allows(area, ++wanted[area], executor_.now())) health.held_back.insert(subject);
    }
    std::vector<Alert> alerts = planner.plan(health, executor_.now());
    std::erase_if(fresh, [&planner](const auto& one) { return !planner.is_reported(one.first); });
    for (const auto& [subject, area] : fresh) budget.spend(area, executor_.now());
    for (Alert& alert : alerts) queue_.add(message_of(std::move(alert), report, fresh));
    if (!unnoted_.empty() && noting_.empty()) noting_.spawn(note_told());
  }
}

AlertService::Fresh AlertService::fresh_subjects(const AlertPlanner::Health& health, const AlertPlanner& planner,
                                                 const Diagnosis& diagnosis) const {
  Fresh fresh;
  for (const AlertSubject& one : health.holding) {
    if (is_marked_subject(one.machine) && !planner.is_reported(one))
      fresh[one] = key_area_of(state_, diagnosis.paths.at(one.machine.substr(1)));
  }
  return fresh;
}

// All subjects of a code were last reported together, although only the first one's entry may say so.
void AlertService::inherit(AlertPlanner& planner) const {
  std::map<std::string, WallMs> told;
  for (const auto& [key, entry] : state_.alerts().all()) {
    WallMs& latest = told[AlertSubject::parse(key).code];
    latest = std::max(latest, entry.told);
  }
  const Instant known =
      executor_.now() + settings_.settling + kSettlingPerChunk * static_cast<std::int64_t>(state_.chunks().size());
  for (const auto& [key, entry] : state_.alerts().all()) {
    const AlertSubject subject = AlertSubject::parse(key);
    const std::chrono::milliseconds ago(journal_.now() - told.at(subject.code));
    if (entry.told != 0) planner.inherit(subject, executor_.now() - ago, known);
  }
}

// Afterwards the log has exactly the subjects of this alert, or the code alone if it cannot hold the machines.
void AlertService::note_delivered(const Alert& alert) {
  std::set<std::string> noted;
  for (const auto& [key, entry] : state_.alerts().all()) {
    if (entry.told == 0 || AlertSubject::parse(key).code != alert.code) continue;
    if (unnoted_.insert_or_assign(key, 0).second) noted.insert(key);
  }
  for (auto& [key, told] : unnoted_) {
    if (AlertSubject::parse(key).code == alert.code) told = 0;
  }
  // The rest of the log's table stays free for codes and mutes.
  const std::size_t room = Alerts::kWideCodesMax / 2;
  const bool by_machine =
      !alert.machines.empty() && state_.alerts().all().size() + unnoted_.size() + alert.machines.size() <= room;
  if (by_machine) {
    for (const std::string& machine : alert.machines) {
      const std::string key = AlertSubject{alert.code, machine}.key();
      unnoted_[key] = journal_.now();
      if (is_marked_subject(machine) && machine != alert.machines.front() && noted.contains(key)) unnoted_.erase(key);
    }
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

AlertMessage AlertService::message_of(Alert alert, const HealthService::Report& report, const Fresh& fresh) const {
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
  // A message may be cut short, so it begins with what is new.
  std::vector<std::string> known;
  for (const Diagnosis::Finding& one : report.diagnosis.findings) {
    if (one.code != message.alert.code) continue;
    (fresh.contains({one.code, marked_subject(one.subject)}) ? message.findings : known).push_back(one.text);
  }
  const bool has_new_subject = !message.findings.empty();
  std::ranges::move(known, std::back_inserter(message.findings));
  if (message.findings.empty() || names_in(message.alert.machines, Listed::subjects).empty()) return message;
  if (!message.summary.starts_with(message.findings.front())) {
    message.summary = message.findings.front();
    message.advice = advice_for(report.facts, message.alert.code);
  }
  const std::vector<std::string> recovered = names_in(message.alert.recovered, Listed::subjects);
  if (!has_new_subject && !recovered.empty())
    message.summary = fmt::format("resolved for {}, but {}", list_of_names(recovered), message.summary);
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
}

Task<bus::Done> AlertService::mute(bus::MuteAlert ask, bus::Caller caller) {
  const AlertSubject subject = AlertSubject::parse(ask.code);
  co_await check_mutable(subject);
  if (ask.acknowledge) {
    co_await acknowledge(std::move(ask.code), std::move(caller));
    co_return bus::Done{};
  }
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

// The digest covers only the request, because a repeat finds other alarms.
Task<> AlertService::acknowledge(std::string code, bus::Caller caller) {
  NoteAlertOp dismissal{.code = code, .muted_until = 1};
  const std::uint32_t digest = digest_of(dismissal);
  if (bus::is_reported_loss(code)) {
    // Any mute dismisses the losses. One that has already ended has no other effect.
    if (const WallMs left = state_.alerts().muted(code, journal_.now()); left > 0)
      dismissal.muted_until = journal_.now() + left;
    (void)co_await journal_.commit(std::move(dismissal), caller.request, digest, caller.index);
  } else if (std::optional<NoteWorkOp> op = work_.acknowledge(code)) {
    (void)co_await journal_.commit(*std::move(op), caller.request, digest, caller.index);
  } else {
    co_await fail(Code::invalid_argument,
                  "{} reports a condition, and clears when that ends; use `health mute` to silence its alerts", code);
  }
  log::info("alert_acknowledged", {{"code", code}});
}

Task<bus::ListMutes::Reply> AlertService::list_mutes(bus::ListMutes, bus::Caller) {
  bus::ListMutes::Reply reply;
  for (const auto& [code, entry] : state_.alerts().all()) {
    if (const WallMs left = entry.muted_until - journal_.now(); left > 0 && code != kUpgradeTimerKey)
      reply.mutes.push_back({code, left});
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
