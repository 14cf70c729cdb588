#include "master/log/monitoring/cluster_metrics.h"

#include <algorithm>

#include "bus/monitoring/health_codes.h"

namespace gfs::master {

namespace {

constexpr std::size_t kServersMax = 60;  // with series of their own

}  // namespace

void add_status(Sheet& sheet, const bus::ClusterStatus::Reply& status) {
  sheet.gauge("gfs_health_status", "0: OK, 1: WARN, 2: ERROR.",
              status.health == "OK"     ? 0
              : status.health == "WARN" ? 1
                                        : 2);
  for (const bus::HealthCode& one : bus::kHealthCodes) {
    const bool now = std::ranges::find(status.codes, one.code) != status.codes.end();
    sheet.gauge("gfs_health_check", "1 while the health code holds.", now ? 1 : 0, {{"code", std::string(one.code)}});
  }
  constexpr std::string_view kServers = "gfs_servers";
  sheet.gauge(kServers, "Chunkservers by state.", status.up, {{"state", "up"}});
  sheet.gauge(kServers, {}, status.suspect, {{"state", "suspect"}});
  sheet.gauge(kServers, {}, status.lost, {{"state", "lost"}});
  sheet.gauge(kServers, {}, status.maint, {{"state", "maint"}});
  sheet.gauge(kServers, {}, status.drain, {{"state", "drain"}});
  constexpr std::string_view kObjects = "gfs_namespace_objects";
  sheet.gauge(kObjects, "Names by kind.", status.files, {{"type", "file"}});
  sheet.gauge(kObjects, {}, status.directories, {{"type", "dir"}});
  sheet.gauge(kObjects, {}, status.trash_files, {{"type", "trash"}});
  for (std::size_t i = 0; i < status.by_sound.size(); ++i) {
    const std::string replicas = i + 1 == status.by_sound.size() ? "3_or_more" : std::to_string(i);
    sheet.gauge("gfs_chunks", "Chunks by their number of healthy replicas.", status.by_sound[i],
                {{"replicas", replicas}});
  }
  sheet.gauge("gfs_chunks_goal_missing", "Chunks with fewer replicas than they should have.",
              status.chunks_under + status.chunks_lost);
  sheet.gauge("gfs_chunks_corrupt", "Chunks with a bad replica.", status.chunks_corrupt);
  sheet.gauge("gfs_chunks_quarantined", "Replicas in quarantine.", status.quarantined);
  sheet.gauge("gfs_cluster_capacity_bytes", "Of the disks of servers that are up.", status.capacity);
  sheet.gauge("gfs_cluster_free_bytes", "Of that, not used.", status.capacity - std::min(status.capacity, status.used));
  if (!status.room.known) return;
  sheet.gauge("gfs_repair_missing_bytes", "Free space that repair and drains lack.", status.room.missing);
}

void add_repairs(Sheet& sheet, const bus::ListRepairs::Reply& repairs) {
  for (std::size_t i = 0; i < repairs.by_sound.size(); ++i)
    sheet.gauge("gfs_repair_queue_chunks", "Chunks that need repair, by their number of healthy replicas.",
                repairs.by_sound[i], {{"replicas", std::to_string(i)}});
  sheet.gauge("gfs_repair_inflight", "Copies that run.", repairs.running);
  sheet.counter("gfs_repair_chunks_total", "Replicas that were copied.", repairs.copied_chunks);
  sheet.counter("gfs_repair_bytes_total", "Bytes that were copied.", repairs.copied_bytes);
  sheet.counter("gfs_repair_failures_total", "Copies that failed.", repairs.failed);
}

void add_groups(Sheet& sheet, std::span<const bus::ListGroups::Group> groups) {
  using Group = bus::ListGroups::Group;
  const auto each = [&](std::string_view name, std::string_view help, auto value) {
    std::size_t shown = 0;
    for (const Group& one : groups) {
      if (one.path.empty() || ++shown > kGroupsWithSeries) continue;
      if (const std::optional<double> number = value(one))
        sheet.gauge(name, help, *number, {{"path", one.path}, {"group", one.name}});
    }
  };
  const auto backlog = [](bool of_directory) {
    return [of_directory](const Group& one) {
      return one.of_directory == of_directory ? std::optional(static_cast<double>(one.backlog)) : std::nullopt;
    };
  };
  each("gfs_group_backlog_files", "Files that a group on a directory has not delivered yet.", backlog(true));
  each("gfs_group_backlog_bytes", "Bytes that a group on a file has not delivered yet.", backlog(false));
  each("gfs_group_oldest_job_seconds", "The age of the group's oldest job that is not done.",
       [](const Group& one) { return static_cast<double>(one.oldest_ms) / 1000; });
  each("gfs_group_retries", "Jobs that have failed and wait for their next attempt.",
       [](const Group& one) { return static_cast<double>(one.retries); });
  each("gfs_group_expired_files", "Files that expired before their jobs were done.",
       [](const Group& one) { return static_cast<double>(one.expired); });
  each("gfs_group_dead_letters", "Files whose jobs are dead letters.",
       [](const Group& one) { return static_cast<double>(one.dead); });
  each("gfs_group_consumers", "Consumers of the group.",
       [](const Group& one) { return static_cast<double>(one.consumers); });
}

void add_servers(Sheet& sheet, const bus::ListServers::Reply& reply) {
  const std::size_t count = std::min(reply.servers.size(), kServersMax);
  const auto each = [&](std::string_view name, std::string_view help, auto value) {
    for (std::size_t i = 0; i < count; ++i) {
      const bus::ServerInfo& one = reply.servers[i];
      sheet.gauge(name, help, value(one), {{"server", one.name.empty() ? one.address : one.name}});
    }
  };
  each("gfs_server_up", "1 if the master hears the server.",
       [](const bus::ServerInfo& one) { return one.state == "up" || one.state == "drain" ? 1.0 : 0.0; });
  each("gfs_server_used_bytes", "Of its disks.", [](const bus::ServerInfo& one) { return one.used; });
  each("gfs_server_free_bytes", "On disks that take new chunks.", [](const bus::ServerInfo& one) { return one.free; });
}

}  // namespace gfs::master
