// Limits the run time of a child process that leads its own process group.
//
// The first two functions do not reap the child, so its id cannot be reused before the caller does. Any thread may call them.
#pragma once

#include <sys/types.h>

#include "base/time.h"

namespace gfs::cli {

// Waits for the child to exit. The terminal does not send Ctrl-C to the child's group, so this function forwards it.
bool exits_within(pid_t leader, Duration timeout);

// Sends SIGTERM to the child's process group and to the groups that its descendants have created, as timeout(1) and
// setsid(1) do. Sends SIGKILL to the processes that are still running after a grace period.
void kill_process_tree(pid_t leader);

// Process 1, as in a container, inherits all orphans. Call this on the main thread; it spares the children of others.
void reap_orphans();

}  // namespace gfs::cli
