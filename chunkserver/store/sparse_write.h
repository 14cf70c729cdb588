// Writes the copy of a replica so that it takes the same space as its source: holes stay holes, and zeros that a
// program has written stay allocated.
#pragma once

#include <cstdint>
#include <memory>

#include "base/disk/disk.h"

namespace gfs::chunkserver {

// Whether block `number` of these bytes has only zeros.
bool is_zero_block(const Bytes& bytes, std::uint32_t number);

// Writes at most 1 MiB from a block on, but leaves out the blocks of zeros whose bits are not set in `written_zeros`.
// Returns the number of bytes that it has written.
Task<std::uint64_t> write_sparsely(std::shared_ptr<File> file, std::uint64_t offset, Bytes bytes,
                                   std::uint32_t written_zeros);

}  // namespace gfs::chunkserver
