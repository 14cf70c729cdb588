// Small files in a data directory that are read and replaced as a whole.
#pragma once

#include <string>

#include "base/disk/disk.h"

namespace gfs::chunkserver {

// Reads at most `size_max` + 1 bytes. Returns no bytes for a missing file, and fails with corrupt for an empty file.
Task<Bytes> read_small(Disk& disk, std::string path, std::size_t size_max);
// Atomic, and durable when it returns.
Task<> replace_small(Disk& disk, std::string path, std::string content);

}  // namespace gfs::chunkserver
