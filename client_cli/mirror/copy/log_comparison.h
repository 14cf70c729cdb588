// Compares a log with its copy.
#pragma once

#include "client_cli/mirror/state/names.h"

namespace gfs::mirror {

using Positions = ClusterFile::Positions;

// Returns how a log must be opened to be copied to this target, or compared with its copy there. A cluster's copy has the
// chunks of its log, so the two have the same addresses even if the copy has missed some bytes.
Positions positions_in(const Target& target);

// Returns the start of the last bytes before `end`, within their chunk.
std::uint64_t tail_start(const ClusterFile& log, std::uint64_t end);
inline constexpr std::uint64_t kLogTail = 4096;

enum class Likeness : std::uint8_t {
  start,      // the file is a beginning of the log
  different,  // it has other bytes, or more
  unknown,    // it ends before the log's retained part, so it may be the copy of any file that has had this name
};
// Compares the target's file `name` with the log. Only both ends are compared, unless `thorough`.
Task<Likeness> compare_with_log(Target& target, std::string name, ClusterFile& log, bool thorough);

}  // namespace gfs::mirror
