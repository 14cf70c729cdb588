#include "master/health/report/health_service.h"

#include "master/cluster/servers/maintenance.h"
#include "master/state/namespace/path.h"

namespace gfs::master {
namespace {

constexpr Duration kSignOfLifeValid = 30s;

constexpr std::size_t kFindingsOfCodeMax = 100;  // so that the reply fits into a message

// A key that is limited to `directory` sees only the names of its own cursors, groups, gateways and directories.
void hide_outside(std::string_view directory, const Cursors& cursors, HealthFacts& facts) {
  const auto hidden = [&](const std::string& name) {
    const Cursor* cursor = cursors.find(name);
    return cursor == nullptr || !in_scope(*cursor, directory);
  };
  std::erase_if(facts.overdue, [&](const HealthFacts::OverdueCursor& one) { return hidden(one.name); });
  std::erase_if(facts.warning_cursors, hidden);
  facts.groups.clear();
  facts.deletions.clear();
  facts.refused.clear();
  std::erase_if(facts.stoppages, [&](const Stoppage& one) {
    if (is_in(directory, one.path)) return false;
    if (!one.subject.empty()) facts.hidden_codes.emplace(one.code());
    return true;
  });
}

std::vector<Diagnosis::Finding> first_findings(std::vector<Diagnosis::Finding> all) {
  std::map<std::string, std::size_t> counts;
  std::erase_if(all, [&counts](const Diagnosis::Finding& one) {
    return !one.subject.empty() && ++counts[one.code] > kFindingsOfCodeMax;
  });
  for (const auto& [code, count] : counts) {
    if (count > kFindingsOfCodeMax) all.push_back({code, {}, fmt::format("and {} more", count - kFindingsOfCodeMax)});
  }
  return all;
}

}  // namespace

Task<HealthService::Report> HealthService::report() {
  Report report;
  HealthFacts& facts = report.facts;
  facts.status = co_await from_.admin.status({}, {});
  const bus::ListServers::Reply all = co_await from_.admin.list_servers({}, {});
  bus::ListMasters::Reply group = co_await from_.masters.list({}, {});
  for (bus::ListMasters::Master& one : group.masters) {
    if (one.role == "leader") one.address = facts.status.address;  // also known if it listens on a wildcard
  }
  report.machines = bus::machines_of(group.masters, all.servers);
  const std::map<ServerId, std::int64_t> clocks = from_.servers.strange_clocks(executor_.now());
  const auto clock_of = [&clocks](ServerId id) {
    return clocks.contains(id) ? std::optional(clocks.at(id)) : std::nullopt;
  };
  for (const auto& [name, master, server] : report.machines) {
    if (server) facts.servers.emplace_back(facts_of(name, *server)).clock_ahead_ms = clock_of(server->server);
    if (master) facts.masters.push_back(facts_of(name, *master));
    if (master && master->role == "leader") facts.masters.back().clock_ahead_ms = clock_of({});
  }
  const ChunkCounts& chunks = from_.census.counts(executor_.now());
  facts.needed_for_writing = from_.admin.needed_for_writing();
  facts.fewest_replicas = chunks.fewest_servers;
  facts.last_replicas = chunks.lacking_by_sound[1];
  facts.only_in_doubt = chunks.only_in_doubt;
  facts.withheld = chunks.withheld;
  const WallMs now = from_.state.time_at(executor_.now());
  for (const auto& [name, cursor] : from_.state.cursors().all()) {
    if (cursor.status.overdue(now))
      facts.overdue.push_back({name, std::chrono::milliseconds(cursor.status.behind(now))});
    if (!cursor.status.warning().empty()) facts.warning_cursors.push_back(name);
    if (!cursor.status.scope.empty() && (cursor.status.overdue(now) || !cursor.status.warning().empty()))
      facts.cursor_scopes[name] = cursor.status.scope;
  }
  facts.refused = from_.admin.versions().programs();
  facts.groups = from_.groups.list();
  facts.stoppages = from_.work.stoppages();
  facts.deletions = from_.admin.deletions();
  if (facts.status.room.missing > 0) facts.short_of_space = from_.admin.short_of_space();
  report.diagnosis = diagnose(facts);
  co_return report;
}

Task<bus::Diagnose::Reply> HealthService::explain(bus::Diagnose, bus::Caller caller) {
  HealthFacts facts = (co_await report()).facts;
  const bool is_limited = caller.sender && !caller.sender->path.empty();
  if (is_limited) hide_outside(caller.sender->path, from_.state.cursors(), facts);
  std::vector<std::string> older;
  for (const RefusedProgram& one : facts.refused) {
    if (one.role == "client") older.push_back(one.name());
  }
  Diagnosis found = diagnose(facts);
  co_return bus::Diagnose::Reply{std::move(found.summary), std::move(found.advice),
                                 first_findings(std::move(found.findings)), from_.page(), std::move(older)};
}

HealthFacts::Chunkserver HealthService::facts_of(const std::string& machine, const bus::ServerInfo& info) const {
  const Instant now = executor_.now();
  HealthFacts::Chunkserver facts{.machine = machine,
                                 .address = info.address,
                                 .state = std::string(from_.servers.state(info.server, now)),
                                 .silence = {now - since_, false},
                                 .maint = in_maintenance(from_.state, from_.servers, info.server, now),
                                 .drain = from_.state.directives().drains(info.server),
                                 .disks = info.disks,
                                 .id = info.server};
  const Server* server = from_.servers.find(info.server);
  if (server == nullptr) return facts;
  facts.other_version = from_.admin.versions().of_server(info.server);
  facts.awaits_upgrade = awaits_upgrade(from_.state, from_.servers, info.server, now);
  if (facts.state == "up" && info.version != GFS_VERSION) facts.compatible_version = info.version;
  if (info.last_seen_ms >= 0) facts.silence = {std::chrono::milliseconds(info.last_seen_ms)};
  facts.why_down = from_.faults.why_down(info.server.text(), facts.silence.time);
  facts.damage = from_.faults.damage_of(info.server.text());
  facts.unreachable = from_.servers.unreachable(info.server, now);
  // A new leader cannot date the last gossip of a server that failed before the election, and takes it for recent.
  const bool is_missed = server->doubted || server->believed_dead;
  const Instant alive = is_missed ? server->answered : std::max(server->answered, server->lived);
  facts.runs =
      alive > std::max(server->heard, since_) + from_.servers.clocks().suspect_after && now < alive + kSignOfLifeValid;
  const auto& blocked = from_.servers.impaired().blocked();
  if (const auto found = blocked.find(info.server); found != blocked.end()) {
    facts.blocked_port = found->second.what;
    facts.port_advice = found->second.advice;
  }
  facts.full = facts.state == "up" && server->space.full();
  facts.nearly_full = facts.state == "up" && !facts.full && server->space.nearly_full();
  facts.slow = from_.servers.too_slow(info.server, now);
  facts.stalled = facts.state == "up" && server->disks_stalled;
  facts.flapping = server->flaps(now);
  return facts;
}

HealthFacts::Master HealthService::facts_of(const std::string& machine, const bus::ListMasters::Master& info) const {
  const bool leads = info.role == "leader";
  HealthFacts::Master facts{.machine = machine,
                            .address = info.address,
                            .leads = leads,
                            .votes = info.role != "learner",
                            .answers = leads || from_.group.followers().answers(info.id),
                            .keeps_up = leads || from_.group.followers().keeps_up(info.id),
                            .silence = info.heard_ms < 0
                                           ? HealthFacts::Silence{executor_.now() - since_, false}
                                           : HealthFacts::Silence{std::chrono::milliseconds(info.heard_ms)}};
  facts.full = from_.group.followers().fill_of(info.id) == DiskFill::full;
  facts.nearly_full = from_.group.followers().fill_of(info.id) == DiskFill::nearly_full;
  facts.why_down = from_.faults.why_down(hex(info.id), facts.silence.time);
  facts.damage = from_.faults.damage_of(hex(info.id));
  facts.other_version = from_.admin.versions().of_master(info.id);
  facts.other_address = from_.group.other_address_of(info.id);
  if (leads) facts.upgrade_fault = from_.faults.upgrade_fault();
  facts.backup_fault = from_.faults.backup_fault_of(hex(info.id));
  return facts;
}

}  // namespace gfs::master
