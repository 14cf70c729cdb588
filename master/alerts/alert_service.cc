#include "master/alerts/alert_service.h"

#include "base/log.h"
#include "bus/monitoring/health_codes.h"

namespace gfs::master {

namespace {

constexpr Duration kHealthEvery = 1s;
// For the servers' reports, and a whole census after them.
constexpr Duration kSettlingPerChunk = 250us;
constexpr Duration kMuteMax = 365 * 24h;
constexpr std::size_t kServersInAlert = 10;

}  // namespace

AlertService::AlertService(Executor& executor, const MasterState& state, Journal& journal, AdminService& admin,
                           Settings settings)
    : executor_(executor),
      state_(state),
      journal_(journal),
      admin_(admin),
      settings_(std::move(settings)),
      queue_(executor, settings_.send, [this](const Alert& alert) {
        unnoted_[alert.code] = alert.firing ? journal_.now() : 0;
        if (noting_.empty()) noting_.spawn(note_told());
      }) {}

void AlertService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&AlertService::mute>(*this);
  endpoint.serve<&AlertService::list_mutes>(*this);
  endpoint.serve<&AlertService::test>(*this);
}

// After a restart the master's time goes on from the last op, which must not be before the end of a mute that is over.
Task<> AlertService::end_mutes() {
  while (true) {
    co_await executor_.sleep(kHealthEvery);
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
  const Instant known =
      executor_.now() + settings_.settling + kSettlingPerChunk * static_cast<std::int64_t>(state_.chunks().size());
  for (const auto& [code, entry] : state_.alerts().all()) {
    const std::chrono::milliseconds ago(journal_.now() - entry.told);
    if (entry.told != 0) planner.inherit(code, executor_.now() - ago, known);
  }
  while (true) {
    co_await executor_.sleep(kHealthEvery);
    const bus::ClusterStatus::Reply status = co_await admin_.status({}, {});
    AlertPlanner::Health health{.holding = {status.codes.begin(), status.codes.end()}};
    for (const auto& [code, entry] : state_.alerts().all()) {
      if (entry.muted_until > journal_.now()) health.muted.insert(code);
    }
    for (Alert& alert : planner.plan(health, executor_.now())) queue_.add(co_await message_of(std::move(alert)));
    if (!unnoted_.empty() && noting_.empty()) noting_.spawn(note_told());
  }
}

// Ends at the first refusal; run() tries again.
Task<> AlertService::note_told() {
  while (!unnoted_.empty()) {
    const NoteAlertOp op{.code = unnoted_.begin()->first, .told = unnoted_.begin()->second};
    (void)co_await journal_.commit(op);
    if (unnoted_.at(op.code) == op.told) unnoted_.erase(op.code);
  }
}

Task<AlertMessage> AlertService::message_of(Alert alert) {
  const bus::ClusterStatus::Reply status = co_await admin_.status({}, {});
  const bus::ListServers::Reply all = co_await admin_.list_servers({}, {});
  std::vector<std::string> away;
  for (const bus::ServerInfo& one : all.servers) {
    if (one.state != "up" && away.size() < kServersInAlert)
      away.push_back(fmt::format("{}: {}", one.name.empty() ? one.address : one.name, one.state));
  }
  co_return AlertMessage{std::move(alert), status.cluster, status.address, executor_.wall_now(),
                         fmt::format("{}", fmt::join(away, ", "))};
}

Task<bus::Done> AlertService::mute(bus::MuteAlert ask, bus::Caller caller) {
  if (bus::meaning_of(ask.code).empty())
    co_await fail(Code::invalid_argument, "there is no health code {}", ask.code.substr(0, Alerts::kCodeMax));
  if (ask.for_ms > static_cast<std::uint64_t>(to_ms(kMuteMax)))
    co_await fail(Code::invalid_argument, "a health code is muted for at most 365 days");
  // The digest covers what was asked for, not the clock.
  NoteAlertOp op{.code = ask.code, .muted_until = static_cast<WallMs>(ask.for_ms)};
  const std::uint32_t digest = digest_of(op);
  if (ask.for_ms > 0) op.muted_until += journal_.now();
  (void)co_await journal_.commit(std::move(op), caller.request, digest, caller.index);
  log::info("alert_muted", {{"code", ask.code}, {"for_ms", ask.for_ms}});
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
  if (!settings_.send) co_await fail(Code::conflict, "the settings of the master that leads have no `alert`");
  Alert alert{std::string(kTestAlert)};
  AlertMessage message = co_await message_of(std::move(alert));
  const Result<> sent = co_await settings_.send(std::move(message)).outcome();
  co_return bus::TestAlert::Reply{sent ? "" : sent.error().text()};
}

Task<> watch_for_leader(Executor& executor, AlertService::Settings settings, std::function<AlertMessage()> look) {
  AlertPlanner planner(settings.planner);
  AlertQueue queue(executor, settings.send);
  while (true) {
    co_await executor.sleep(kHealthEvery);
    AlertMessage message = look();
    AlertPlanner::Health health;
    if (message.alert.firing) health.holding = {message.alert.code};
    for (Alert& alert : planner.plan(health, executor.now())) {
      message.alert = std::move(alert);
      queue.add(message);
    }
  }
}

}  // namespace gfs::master
