// Writes the copy of a replica so that it takes the same space as its source: holes stay holes, and zeros that a
// program has written stay allocated.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/disk/disk.h"

namespace gfs::chunkserver {

// Whether block `number` of these bytes has only zeros.
bool is_zero_block(const Bytes& bytes, std::uint32_t number);

// The bytes of a replica that lie outside its holes, which are given for each block.
std::uint64_t without_holes(std::uint64_t length, const std::vector<bool>& holes);
// The same for a data file of this length. A small or unreadable one counts fully.
Task<std::uint64_t> stored_size(Disk* disk, std::string path, std::uint64_t length);

// Writes at most 1 MiB from a block on, but leaves out the blocks of zeros whose bits are not set in `written_zeros`.
// Returns the number of bytes that it has written.
Task<std::uint64_t> write_sparsely(std::shared_ptr<File> file, std::uint64_t offset, Bytes bytes,
                                   std::uint32_t written_zeros);

}  // namespace gfs::chunkserver
