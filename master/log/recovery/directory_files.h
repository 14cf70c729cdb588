// Reads the files of a master's directory for tools, without a master.
#pragma once

#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/id.h"
#include "master/log/checkpoint/checkpoint_format.h"

namespace gfs::master {

Task<Bytes> whole_file(Disk& disk, std::string path);
// Paths, in the order of their indices. Files with other names are left out.
Task<std::vector<std::string>> segment_files(Disk& disk);
// Newest first.
Task<std::vector<std::string>> checkpoint_files(Disk& disk);
// corrupt, wrong_version; wrong_cluster, conflict (another chunk size).
Task<MasterState> load_checkpoint(Disk& disk, std::string path, ClusterId cluster, std::uint64_t chunk_size);

}  // namespace gfs::master
