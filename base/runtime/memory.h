// The memory of this process as the kernel sees it.
#pragma once

#include <cstdint>

namespace gfs {

// Returns the machine's memory or the lowest cgroup limit of this process, whichever is smaller.
std::uint64_t memory_limit();

// Makes the allocator return its cached free memory to the kernel.
void release_free_memory();

// The caches of tcmalloc's threads grow for hours, up to 32 MiB. This lowers that limit. Does nothing with another allocator.
void limit_thread_caches();

// tcmalloc fills 3 MiB of tables with zeros, but uses only a few of their pages. This returns the other pages to the
// kernel; they still read as zeros. Call it in main() before any thread starts. Does nothing with another allocator.
void release_zero_pages();

// Drops the resident code and constant pages of the program and its libraries. Most were needed only during startup,
// yet under memory pressure the kernel would evict cached chunks first. Pages that are still needed are faulted in
// again from the page cache.
void release_start_pages();

}  // namespace gfs
