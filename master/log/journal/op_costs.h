// Which ops a master still accepts when its disk or its memory is full.
//
// Pure.
#pragma once

#include <cstdint>

#include "master/state/state.h"

namespace gfs::master {

// At once or later, on the master or on the chunkservers.
bool frees_space(const OpBody& body);
// Roughly the memory that the op adds for names, chunks or attributes. 0 for an op that adds none, and for the later
// steps of work that has been accepted.
std::uint64_t memory_growth(const MasterState& state, const OpBody& body);

}  // namespace gfs::master
