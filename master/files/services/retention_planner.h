// Decides which chunks at the start of an appended file may be deleted under its retention policy. Pure.
//
//   kept            chunk 3        4        5        6         the last one
//                   sealed      sealed   sealed   sealed       takes appends
//   deletable       if old, or before the last bytes to keep
//                                          never: it has the append records of earlier chunks
//
// Only whole chunks are deleted, in order. A chunk's age is that of the first mark after it (Retention::Mark), so
// existing data is kept for the full period after a policy is set.
#pragma once

#include <optional>

#include "master/state/state.h"

namespace gfs::master {

// The most chunks that one op deletes.
inline constexpr std::uint32_t kLetGoAtOnce = 1024;

// Returns the op that deletes chunks, adds a mark, or both. Returns nullopt if there is nothing to do.
std::optional<TrimHeadOp> plan_retention(const MasterState& state, InodeId file, WallMs now);

}  // namespace gfs::master
