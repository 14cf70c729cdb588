// The metrics of a chunkserver's disks. Pure.
#pragma once

#include <vector>

#include "base/monitoring/sheet.h"
#include "bus/messages/types.h"

namespace gfs::chunkserver {

struct DiskTimes {
  Latencies reads, writes, syncs;
};

void add_disks(Sheet& sheet, const std::vector<bus::DiskInfo>& disks);
void add_disk_times(Sheet& sheet, const std::string& disk, const DiskTimes& times);

}  // namespace gfs::chunkserver
