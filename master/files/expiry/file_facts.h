// What the leader considers when it plans expiry, beyond what the op checks again (state/expirable.h).
//
// Pure.
#pragma once

#include <vector>

#include "master/state/state.h"

namespace gfs::master {

// Returns the names of a database and its companions, with the main file first. Any other file is alone.
std::vector<InodeId> family_of(const Namespace& names, InodeId name);

struct FileTimes {
  WallMs ages_from = 0;  // for the limit on age
  WallMs order = 0;      // for the limit on size (state/write_order.h)
};
// Returns the times of the newest of these names.
FileTimes times_of(const Namespace& names, const std::vector<InodeId>& family, const ExpiryRule& rule);

// Returns a file's length without its holes.
std::uint64_t stored_bytes(const MasterState& state, InodeId name);

// Whether the file exceeds the size limit by itself.
bool is_oversized(const MasterState& state, InodeId name, const ExpiryRule& rule);

}  // namespace gfs::master
