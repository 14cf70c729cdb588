// Ends the state of doubt after a restore. Until then, reading an old chunk needs a report from each of its members, so
// every later outage of one machine would hide it.
#pragma once

#include "master/cluster/layout/layout.h"
#include "master/files/backup/restored_sizes.h"

namespace gfs::master {

// Waits for the reports of all servers, restores the chunks of which they hold newer versions, and logs ConfirmEpochOp.
// The sizes are updated first, because no later leader would do that. The pointers outlive the task.
Task<> confirm_epoch(const MasterState* state, Journal* journal, Layout* layout, Executor* executor,
                     RestoredSizes sizes);

}  // namespace gfs::master
