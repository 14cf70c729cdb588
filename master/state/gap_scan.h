// Derives Namespace::gaps() from the chunks.
//
// Pure.
#pragma once

#include "master/state/chunks/chunk_table.h"
#include "master/state/namespace/namespace.h"

namespace gfs::master {

// Call this when sealed chunks at the indexes [first, end) of a file have come, gone or changed their length. It also
// updates the usage of the file's directories. The file need not exist any more.
void scan_gaps(Namespace& names, const ChunkTable& chunks, std::uint64_t chunk_size, InodeId file,
               std::uint32_t first = 0, std::uint32_t end = UINT32_MAX);

}  // namespace gfs::master
