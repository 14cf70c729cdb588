#include "master/health/web/overview_service.h"

#include <limits>
#include <numeric>

#include "bus/monitoring/health_codes.h"
#include "bus/monitoring/status_json.h"
#include "master/health/alerts/alert_subject.h"
#include "master/log/monitoring/cluster_metrics.h"

namespace gfs::master {

namespace {

using PageJson = nlohmann::ordered_json;

constexpr Duration kWatchEvery = 1s;
constexpr std::size_t kServersShown = 256;

PageJson or_null(std::optional<double> value) { return value ? PageJson(*value) : PageJson(); }

// Lists the servers that are not up first.
PageJson servers_json(const HealthService::Report& report, Duration late_after) {
  PageJson json = PageJson::array();
  for (const bool up : {false, true}) {
    for (const bus::Machine& machine : report.machines) {
      if (!machine.server || (machine.server->state == "up") != up || json.size() == kServersShown) continue;
      const bus::ServerInfo& one = *machine.server;
      json.push_back({{"server", one.server.text()},
                      {"machine", machine.name},
                      {"name", one.name},
                      {"address", one.address},
                      {"rack", one.rack},
                      {"state", one.state},
                      {"late", one.last_seen_ms > to_ms(late_after)},
                      {"last_seen_ms", one.last_seen_ms},
                      {"version", one.version},
                      {"chunks", one.chunks},
                      {"disks", bus::json_of(one.disks)}});
    }
  }
  return json;
}

PageJson masters_json(const HealthService::Report& report, const PageHistory& history, const std::string& own_page) {
  PageJson json = PageJson::array();
  for (const bus::Machine& machine : report.machines) {
    if (!machine.master) continue;
    const bus::ListMasters::Master& one = *machine.master;
    json.push_back({{"machine", machine.name},
                    {"address", one.address},
                    {"role", one.role},
                    {"lag", one.lag},
                    {"heard_ms", one.heard_ms},
                    {"away", bus::is_away(one)},
                    {"page", one.role == "leader" ? own_page : history.page_of(one.id)}});
  }
  return json;
}

PageJson events_json(const std::deque<EventHistory::Event>& events) {
  PageJson json = PageJson::array();
  for (const EventHistory::Event& one : events)
    json.push_back({{"time_ms", one.time_ms}, {"kind", one.kind}, {"text", one.text}});
  return json;
}

PageJson health_json(const HealthService::Report& report, const Alerts& alerts, WallMs now) {
  PageJson json = PageJson::array();
  for (const std::string& code : report.facts.status.codes) {
    PageJson findings = PageJson::array();
    for (const Diagnosis::Finding& one : report.diagnosis.findings) {
      if (one.code == code) findings.push_back(one.text);
    }
    const bool of_work = std::ranges::count(report.facts.stoppages, code, &Stoppage::code) > 0;
    json.push_back({{"code", code},
                    {"severity", bus::severity_of(code)},
                    {"advice", bus::meaning_of(code)},
                    {"findings", std::move(findings)},
                    {"of_work", of_work},
                    {"muted_ms", code_muted_for(alerts, code, report.diagnosis, now)}});
  }
  return json;
}

// Sizes are those of files, except `free`, which is raw. `stored`: the bytes of all files.
PageJson space_json(const HealthService::Report& report, const Trends& trends, std::size_t replicas,
                    std::uint64_t stored) {
  std::vector<std::uint64_t> free;
  for (const bus::Machine& one : report.machines) {
    if (one.server && (one.server->state == "up" || one.server->state == "suspect")) free.push_back(one.server->free);
  }
  replicas = std::clamp<std::size_t>(free.size(), 1, replicas);
  const std::uint64_t room = report.facts.status.room.free;
  const auto per_file = [replicas](double raw) { return raw / static_cast<double>(replicas); };
  return {{"free", std::accumulate(free.begin(), free.end(), std::uint64_t{0})},
          {"room", room},
          {"largest_loss", bus::describe_largest_loss(report.facts.status.room)},
          {"stored", stored},
          {"replicas", replicas},
          {"growth_per_day", or_null(trends.growth_per_day().transform(per_file))},
          {"measured_ms", to_ms(trends.growth_measured())},
          {"days_until_full", or_null(trends.days_until_full(room * replicas))}};
}

// Chunks without a healthy replica cannot be copied.
std::optional<double> seconds_left(const bus::ListRepairs::Reply& repairs, const Trends& trends) {
  const std::uint64_t lost = repairs.by_sound.empty() ? 0 : repairs.by_sound.front();
  if (lost > 0 && lost >= repairs.known) return std::nullopt;
  return trends.repair_seconds(repairs.known - lost);
}

PageJson repair_json(const bus::ListRepairs::Reply& repairs, const Trends& trends) {
  const bool waits = repairs.held_back.empty() && repairs.running == 0 && !repairs.repairs.empty();
  return {{"chunks", repairs.known},
          {"running", repairs.running},
          {"paused", repairs.paused},
          {"why", waits ? repairs.repairs.front().why : repairs.held_back},
          {"copied_chunks", repairs.copied_chunks},
          {"copied_bytes", repairs.copied_bytes},
          {"failed", repairs.failed},
          {"seconds_left", or_null(seconds_left(repairs, trends))}};
}

std::vector<bus::Address> reachable_followers(const bus::ListMasters::Reply& group) {
  std::vector<bus::Address> addresses;
  for (const bus::ListMasters::Master& one : group.masters) {
    if (one.role != "leader" && !bus::is_away(one)) addresses.push_back(one.address);
  }
  return addresses;
}

}  // namespace

void OverviewService::serve() {
  endpoint_.serve<&OverviewService::overview>(*this);
  endpoint_.serve<&OverviewService::copy_history>(*this);
}

Task<> OverviewService::run() {
  while (true) {
    const Instant next = now() + PageHistory::kStep;
    const bus::ListServers those_up{.all = false};
    bus::ListServers::Reply up = co_await from_.admin.list_servers(those_up, {});
    co_await note_repair();
    from_.history.trends().note_space(up.servers, now());
    from_.history.events().note_names(from_.state);
    const bus::ListMasters::Reply group = co_await from_.masters.list({}, {});
    co_await load_.sample(std::move(up.servers), reachable_followers(group));
    co_await endpoint_.executor().sleep_until(next);
  }
}

Task<> OverviewService::watch() {
  MasterEvents events(from_.history.events());
  for (const Instant began = now();;) {
    const bus::ListMasters::Reply group = co_await from_.masters.list({}, {});
    events.look(group.masters, now() - began, endpoint_.executor().wall_now());
    if (repairing_) co_await note_repair();
    co_await endpoint_.executor().sleep(kWatchEvery);
  }
}

Task<> OverviewService::note_repair() {
  const bus::ListRepairs::Reply repair = co_await repairs();
  from_.history.trends().note_repair(repair.copied_chunks, repair.running > 0, now());
  repairing_ = repair.known > 0;
}

Task<bus::ListRepairs::Reply> OverviewService::repairs() { return from_.operations.list_repairs({.limit = 1}, {}); }

Task<bus::AskOverview::Reply> OverviewService::overview(bus::AskOverview ask, bus::Caller) {
  if (ask.history) co_return bus::AskOverview::Reply{{}, Bytes::of(from_.history.load_json(now()))};
  std::string json = co_await present();
  co_return bus::AskOverview::Reply{{}, Bytes::of(std::move(json))};
}

Task<bus::CopyHistory::Reply> OverviewService::copy_history(bus::CopyHistory ask, bus::Caller) {
  co_return from_.history.reply(ask, {from_.self, from_.health.page()}, from_.state, now());
}

Task<std::string> OverviewService::present() {
  const HealthService::Report report = co_await from_.health.report();
  const bus::ListRepairs::Reply repair = co_await repairs();
  const Trends& trends = from_.history.trends();
  const std::uint64_t stored = from_.state.names().usage(Namespace::kRoot).stored();
  co_return bus::json_line({{"v", 1},
                            {"status", bus::json_of(report.facts.status)},
                            {"summary", report.diagnosis.summary},
                            {"advice", report.diagnosis.advice},
                            {"health", health_json(report, from_.state.alerts(), from_.state.time_at(now()))},
                            {"masters", masters_json(report, from_.history, from_.health.page())},
                            {"servers", servers_json(report, 2 * settings_.heartbeat)},
                            {"replicas", report.facts.status.by_sound},
                            {"space", space_json(report, trends, settings_.replicas, stored)},
                            {"repair", repair_json(repair, trends)},
                            {"events", events_json(from_.history.events().of_machines())},
                            {"file_events", events_json(from_.history.events().of_files())}});
}

Task<> OverviewService::observe(Sheet& sheet) {
  const HealthService::Report report = co_await from_.health.report();
  add_status(sheet, report.facts.status);
  add_groups(sheet, report.facts.groups);
  add_servers(sheet, co_await from_.admin.list_servers({}, {}));
  const bus::ListRepairs::Reply repair = co_await repairs();
  add_repairs(sheet, repair);
  sheet.gauge("gfs_repair_eta_seconds", "Until repair ends, at the pace of the latest copies. +Inf: it does not move.",
              seconds_left(repair, from_.history.trends()).value_or(std::numeric_limits<double>::infinity()));
  const bus::ShowBalance::Reply balance = co_await from_.operations.show_balance({}, {});
  sheet.counters("gfs_rebalance_moves_total", "Replicas that were to be moved for balance.", "result",
                 {{"ok", balance.moved}, {"failed", balance.failed}});
  sheet.gauge("gfs_namespace_objects", {}, from_.state.names().snapshots().size(), {{"type", "snapshot"}});
  for (const bus::HealthCode& one : bus::kHealthCodes) {
    sheet.gauge(
        "gfs_health_muted", "1 while an operator has muted the health code.",
        code_muted_for(from_.state.alerts(), std::string(one.code), report.diagnosis, from_.state.time_at(now())) > 0,
        {{"code", std::string(one.code)}});
  }
  const ChunkCounts& chunks = from_.census.counts(now());
  sheet.gauge("gfs_leases_active", "Chunks whose primary is there.", chunks.leased);
  sheet.gauge("gfs_chunks_stale_replicas", "Old or deleted replicas that wait to be collected.",
              from_.collector.counts().garbage);
  sheet.gauge("gfs_chunks_rack_violations", "Chunks with all of several replicas in one of several racks.",
              chunks.in_one_rack);
  sheet.gauges("gfs_durability_margin_failures", "How many may fail before a chunk is lost. -1: one is lost.", "domain",
               {{"server", chunks.fewest_servers - 1}, {"rack", chunks.fewest_racks - 1}});
}

}  // namespace gfs::master
