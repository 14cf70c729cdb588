// The procedure `late_restore`: a backup is restored long after it was made, in a directory with a snapshot schedule.
//
// The operator takes up to hours for each step, while programs keep writing. The checker `backup` reads every file of the
// backup. A file that was overwritten, shortened or appended to has its newest synced bytes, a file that was emptied has
// its old bytes, and a snapshot that its schedule has deleted shows what it showed before.
#pragma once

#include "tests/sim/guarantees/feature.h"
#include "tests/sim/guarantees/stage.h"

namespace gfs::sim::guarantees {

// Returns the number of files that it has checked.
// `lose_masters` ends all masters. Its argument is a time before the backup.
Task<std::uint64_t> restore_late(Stage& stage, std::function<Task<>(Instant)> lose_masters);

// Starts one master from the backup, on the machine of a lost master, and waits for the chunkservers.
Task<> restore_on(Stage& stage, Machine& machine, std::shared_ptr<const master::Backup> backup);

}  // namespace gfs::sim::guarantees
