// The areas by which deletions are judged (deletion_records.h).
//
// Pure.
#pragma once

#include "master/state/state.h"

namespace gfs::master {

// Returns the area of a live name. A directory may be its own area.
InodeId area_of(const MasterState& state, InodeId name);
// Returns the area of a path that need not exist.
InodeId area_of(const MasterState& state, std::string_view path);

// Returns the usage without that of the snapshots.
Usage usage_of_area(const Namespace& names, InodeId area);

// Returns the turnover of the area from which an item was removed, or 0 if the item is no part of a turnover.
std::uint64_t turnover_around(const MasterState& state, const TrashItem& item);

}  // namespace gfs::master
