#include "master/web/overview_service.h"

#include <limits>

#include "bus/monitoring/health_codes.h"
#include "bus/monitoring/status_json.h"
#include "master/monitoring/cluster_metrics.h"

namespace gfs::master {

namespace {

using PageJson = nlohmann::ordered_json;

constexpr std::size_t kServerEventsShown = 6, kOtherEventsShown = 12;
constexpr std::size_t kServersShown = 256;

PageJson or_null(std::optional<double> value) { return value ? PageJson(*value) : PageJson(); }

// Those that are not up come first.
PageJson servers_json(std::vector<bus::ServerInfo> servers, Duration late_after) {
  std::ranges::sort(servers, {}, [](const auto& one) { return std::tuple(one.state == "up", one.name, one.address); });
  servers.resize(std::min(servers.size(), kServersShown));
  PageJson json = PageJson::array();
  for (const bus::ServerInfo& one : servers) {
    json.push_back({{"server", one.server.text()},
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
  return json;
}

PageJson masters_json(const bus::ListMasters::Reply& group) {
  PageJson json = PageJson::array();
  for (const bus::ListMasters::Master& one : group.masters)
    json.push_back({{"address", one.address}, {"role", one.role}, {"lag", one.lag}, {"heard_ms", one.heard_ms}});
  return json;
}

// The newest first.
PageJson events_json(std::deque<bus::Event> events, const std::deque<bus::Event>& more) {
  events.insert(events.end(), more.begin(), more.end());
  std::ranges::sort(events, std::greater(), &bus::Event::position);
  PageJson json = PageJson::array();
  for (const bus::Event& one : events) {
    json.push_back({{"time_ms", one.time_ms},
                    {"kind", one.kind},
                    {"path", one.path},
                    {"target", one.target},
                    {"server", one.server.nil() ? "" : one.server.text()},
                    {"reason", one.reason}});
  }
  return json;
}

// Chunks without a sound replica cannot be copied.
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

}  // namespace

Task<> OverviewService::run() {
  while (true) {
    const Instant next = now() + LoadHistory::kStep;
    const bus::ListServers those_up{.all = false};
    bus::ListServers::Reply up = co_await from_.admin.list_servers(those_up, {});
    const bus::ListRepairs::Reply repair = co_await repairs();
    trends_.note_repair(repair.copied_chunks, repair.running > 0, now());
    trends_.note_space(up.servers, now());
    co_await history_.sample(std::move(up.servers));
    co_await endpoint_.executor().sleep_until(next);
  }
}

void OverviewService::note(const std::vector<bus::Event>& events) {
  for (std::size_t i = 0; i < events.size(); ++i) {
    const bool of_server = events[i].kind.starts_with("server.");
    if (!of_server && events.size() - i > kOtherEventsShown) continue;
    std::deque<bus::Event>& kept = of_server ? server_events_ : other_events_;
    if (kept.size() == (of_server ? kServerEventsShown : kOtherEventsShown)) kept.pop_front();
    kept.push_back(events[i]);
  }
}

Task<bus::ListRepairs::Reply> OverviewService::repairs() { return from_.operations.list_repairs({.limit = 1}, {}); }

Task<bus::AskOverview::Reply> OverviewService::overview(bus::AskOverview ask, bus::Caller) {
  if (ask.history) co_return bus::AskOverview::Reply{{}, Bytes::of(history_.json())};
  std::string json = co_await present();
  co_return bus::AskOverview::Reply{{}, Bytes::of(std::move(json))};
}

Task<std::string> OverviewService::present() {
  const bus::ClusterStatus::Reply status = co_await from_.admin.status({}, {});
  bus::ListServers::Reply all = co_await from_.admin.list_servers({}, {});
  const bus::ListMasters::Reply group = co_await from_.masters.list({}, {});
  const bus::ListRepairs::Reply repair = co_await repairs();
  PageJson health = PageJson::array();
  for (const std::string& code : status.codes) {
    health.push_back({{"code", code},
                      {"severity", bus::severity_of(code)},
                      {"advice", bus::meaning_of(code)},
                      {"muted_ms", from_.state.alerts().muted(code, from_.state.time_at(now()))}});
  }
  std::uint64_t free = 0;
  for (const bus::ServerInfo& one : all.servers) free += one.state == "up" || one.state == "suspect" ? one.free : 0;
  const PageJson space{{"free", free},
                       {"growth_per_day", or_null(trends_.growth_per_day())},
                       {"measured_ms", to_ms(trends_.growth_measured())},
                       {"days_until_full", or_null(trends_.days_until_full(free))}};
  co_return bus::json_line({{"v", 1},
                            {"status", bus::json_of(status)},
                            {"health", std::move(health)},
                            {"masters", masters_json(group)},
                            {"servers", servers_json(std::move(all.servers), 2 * heartbeat_)},
                            {"replicas", status.by_sound},
                            {"space", space},
                            {"repair", repair_json(repair, trends_)},
                            {"events", events_json(server_events_, other_events_)}});
}

Task<> OverviewService::observe(Sheet& sheet) {
  add_status(sheet, co_await from_.admin.status({}, {}));
  add_servers(sheet, co_await from_.admin.list_servers({}, {}));
  const bus::ListRepairs::Reply repair = co_await repairs();
  add_repairs(sheet, repair);
  sheet.gauge("gfs_repair_eta_seconds", "Until repair ends, at the pace of the last minutes. +Inf: it does not move.",
              seconds_left(repair, trends_).value_or(std::numeric_limits<double>::infinity()));
  const bus::ShowBalance::Reply balance = co_await from_.operations.show_balance({}, {});
  sheet.counters("gfs_rebalance_moves_total", "Replicas that were to be moved for balance.", "result",
                 {{"ok", balance.moved}, {"failed", balance.failed}});
  sheet.gauge("gfs_namespace_objects", {}, from_.state.names().snapshots().size(), {{"type", "snapshot"}});
  for (const bus::HealthCode& one : bus::kHealthCodes) {
    sheet.gauge("gfs_health_muted", "1 while an operator has muted the health code.",
                from_.state.alerts().muted(one.code, from_.state.time_at(now())) > 0,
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
