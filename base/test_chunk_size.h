// Small chunks for tests with real processes, so that a file of a few hundred KiB has several.
//
// GFS_TEST_CHUNK_SIZE must be the same for all daemons throughout the life of a cluster, and nothing checks that. It is
// therefore not a setting. Backups and log repair do not support such a cluster.
#pragma once

#include <cstdint>

#include "base/result.h"

namespace gfs {

// Returns the size in GFS_TEST_CHUNK_SIZE, or `usual` if the variable is not set. invalid_argument: the size is not a
// power of two from 64 KiB to `usual`.
Result<std::uint64_t> test_chunk_size_or(std::uint64_t usual);

}  // namespace gfs
