// Whether the trash keeps what was removed as long as it should, and no longer, whatever happens to the clocks.
//
// One thread.
#pragma once

#include "base/runtime/executor.h"
#include "client_cli/client/filesystem.h"
#include "tests/sim/history/history.h"
#include "tests/sim/plan.h"

namespace gfs::sim {

// Before any fault: removes a file.
Task<> throw_away(client::Filesystem& filesystem);
// Checks that the file can still be restored at the end of the run, which is shorter than the longest trash period.
Task<> check_trash_kept(History& history, const Plan& plan, client::Filesystem& filesystem);
// Checks, some time after the last removal, that the trash is empty if its period is at most a minute.
Task<> check_trash_purged(History& history, const Plan& plan, Executor& executor, client::Filesystem& filesystem);

}  // namespace gfs::sim
