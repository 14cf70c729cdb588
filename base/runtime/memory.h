// The memory of this process as the kernel sees it.
#pragma once

#include <cstdint>

namespace gfs {

// The least of the machine's memory and the limits of this process's control groups.
std::uint64_t memory_limit();

// The allocator gives back what it keeps for later.
void release_free_memory();

// For main(), before any thread starts. tcmalloc fills 3 MiB of tables with zeros, and uses a few pages of them. This
// gives the other pages back: they read as zeros afterwards, too. Does nothing with another allocator.
void release_zero_pages();

// Unmaps the code and constants of the program and its libraries. Most of these pages were needed only to link and start
// them, and a kernel that is short of memory spares mapped code before cached chunks. Those in use come back from the
// page cache.
void release_start_pages();

}  // namespace gfs
