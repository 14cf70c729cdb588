// The arithmetic by which the checkers decide whether data fits. It is independent of the master's account of space.
//
// Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "base/result.h"
#include "tests/sim/site/daemon.h"

namespace gfs::sim::full_disks {

inline constexpr std::uint64_t kChunk = kFullDisksChunkSize;

using DiskSizes = std::vector<std::uint64_t>;  // of one machine

// Returns how many bytes of files the machines can hold with `replicas` replicas. Each disk keeps a margin of 10 % or
// four chunks, whichever is more, which is where purging begins, and one more chunk for its journal.
std::uint64_t bytes_that_fit(const std::vector<DiskSizes>& machines, std::uint64_t replicas);
// The same without any margin.
std::uint64_t raw_bytes_that_fit(const std::vector<DiskSizes>& machines, std::uint64_t replicas);

// Returns the free space that background copies must leave on a server: half of the reserve of 5 % or two chunks.
std::uint64_t floor_for_copies(const DiskSizes& disks);

// Whether a full disk is among the reasons of the error.
bool is_lack_of_space(const Error& error);

}  // namespace gfs::sim::full_disks
