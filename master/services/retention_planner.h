// Decides which chunks at the head of an appended file may go, by the rule that holds for it. Pure.
//
//   kept            chunk 3        4        5        6         the last one
//                   sealed      sealed   sealed   sealed       takes appends
//   may go          if old, or before the last bytes to keep
//                                          never: the append records of the ones before are here
//
// Whole chunks go, and only from the head on. A chunk is old when a mark after it is (Retention::Mark). So what a file
// had when it came under a rule stays for the rule's whole time from then on.
#pragma once

#include <optional>

#include "master/state/state.h"

namespace gfs::master {

// At most this many chunks go at a time.
inline constexpr std::uint32_t kLetGoAtOnce = 1024;

// What to log for the file now: chunks that go, or a mark, or both. Nothing: there is nothing to do.
std::optional<TrimHeadOp> plan_retention(const MasterState& state, InodeId file, WallMs now);

}  // namespace gfs::master
