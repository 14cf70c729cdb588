// The thread that waits for a request, as /proc shows it.
#pragma once

#include <sys/types.h>

#include <cstdint>

#include "base/disk/mount_table.h"

namespace gfs::mount::fuse {

enum class CallerState : std::uint8_t {
  waiting,
  dying,   // a signal is ending the thread, but it cannot end before its request is answered
  hidden,  // it is outside the mount's PID namespace, or /proc does not show it
};

CallerState state_of_caller(pid_t thread);
// Whether the thread is neither a member of the group nor has CAP_FSETID. False if it is hidden.
bool is_outside_group(pid_t thread, gid_t group);
// The mounts below its root directory. Empty if the thread is hidden.
MountTable mounts_of_caller(pid_t thread);
// False if this process is in the PID namespace of the host.
bool may_have_hidden_callers();

}  // namespace gfs::mount::fuse
