// Fetches the block checksums of a file from its chunkservers, so that two files can be compared without reading them.
#pragma once

#include <cstdint>
#include <vector>

#include "client_cli/client/file.h"

namespace gfs::client {

struct BlockSums {
  std::uint64_t length = 0;  // of the chunk; 0 for a hole
  bool sealed = false;
  bool packed = false;                   // the file shares its chunk with other files, and has no sums of its own
  std::vector<std::uint32_t> checksums;  // crc32c() of each 64 KiB block; the last block may be shorter
  std::vector<std::uint64_t> hashes;     // hash64() of each block, if requested
};

// Returns the sums of one chunk, from a healthy replica. With `hashes` the server reads the whole chunk. If the chunk is
// being written to, the sums may include bytes that are not committed yet. `file` is from Filesystem::open().
Task<BlockSums> block_sums(File& file, std::uint32_t index, bool hashes);

}  // namespace gfs::client
