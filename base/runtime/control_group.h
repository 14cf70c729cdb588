// The memory limits that control groups of version 1 and 2 put on a process.
#pragma once

#include <cstdint>
#include <string>

namespace gfs {

// Returns the lowest limit of the process's group and its ancestors, or UINT64_MAX. memory.high counts as a limit,
// because the kernel nearly stops a process that stays above it. Version 2 hides the ancestors outside a cgroup
// namespace. `process` is a directory of /proc.
std::uint64_t control_group_memory_limit(const std::string& process = "/proc/self");

}  // namespace gfs
