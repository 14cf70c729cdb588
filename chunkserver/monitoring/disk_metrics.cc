#include "chunkserver/monitoring/disk_metrics.h"

#include "bus/monitoring/status_json.h"

namespace gfs::chunkserver {

void add_disks(Sheet& sheet, const std::vector<bus::DiskInfo>& disks) {
  constexpr std::string_view kBytes = "gfs_disk_bytes", kState = "gfs_disk_state";
  for (const bus::DiskInfo& one : disks) {
    sheet.gauge(kBytes, "Space by kind.", one.capacity, {{"disk", one.name}, {"kind", "total"}});
    sheet.gauge(kBytes, {}, one.used, {{"disk", one.name}, {"kind", "used"}});
    sheet.gauge(kBytes, {}, one.free, {{"disk", one.name}, {"kind", "free"}});
    sheet.gauge(kBytes, {}, one.capacity - std::min(one.capacity, one.used + one.free),
                {{"disk", one.name}, {"kind", "reserved"}});
  }
  for (const bus::DiskInfo& one : disks) {
    for (const char* state : {"ok", "full", "slow", "read-only", "failed"})
      sheet.gauge(kState, "1 for the state that the disk is in.", bus::state_of(one) == state ? 1 : 0,
                  {{"disk", one.name}, {"state", state}});
  }
  for (const bus::DiskInfo& one : disks)
    sheet.counter("gfs_disk_errors_total", "Reads, writes and syncs that failed.", one.errors, {{"disk", one.name}});
  for (const bus::DiskInfo& one : disks)
    sheet.gauge("gfs_disk_chunks", "Replicas on the disk.", one.chunks, {{"disk", one.name}});
}

void add_disk_times(Sheet& sheet, const std::string& disk, const DiskTimes& times) {
  for (const auto& [op, these] : {std::pair{"read", &times.reads}, {"write", &times.writes}, {"fsync", &times.syncs}})
    sheet.latencies("gfs_disk_io_duration_seconds", "With the wait for a worker.", *these,
                    {{"disk", disk}, {"op", op}});
}

}  // namespace gfs::chunkserver
