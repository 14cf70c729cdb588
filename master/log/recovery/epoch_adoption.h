// Chooses the log epoch of a master's directory at its start, and begins a new one.
//
// The identity is written first. From then on the directory belongs to the new epoch: if a crash interrupts the rest,
// the next start completes it. Before that, nothing has changed.
#pragma once

#include <cstdint>
#include <optional>

#include "base/disk/disk.h"
#include "base/time.h"
#include "master/log/journal/log_store.h"
#include "master/log/recovery/identity.h"
#include "master/state/state.h"

namespace gfs::master {

// `adopt`: the operator's request: 0 for the next epoch, else this one (a repeat has the same effect). refused: the
// epoch is not above the current one, or its numbers may have been given already.
Result<std::uint64_t> choose_epoch(const MasterState& state, const Identity& identity,
                                   std::optional<std::uint64_t> adopt);

// After the log was read and before anything is served. Writes the identity, a new segment, and the op for the state.
Task<> enter_epoch(Disk& disk, LogStore& log, MasterState& state, Identity& identity, std::uint64_t epoch, Instant now,
                   WallMs wall);

// The group's other masters are lost, and this one goes on without them: the log says so.
Task<> leave_group(LogStore& log, MasterState& state, Instant now, WallMs wall);

}  // namespace gfs::master
