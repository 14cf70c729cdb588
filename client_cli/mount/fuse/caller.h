// The thread that waits for a request, as /proc shows it.
#pragma once

#include <sys/types.h>

namespace gfs::mount::fuse {

// Whether a signal is ending the thread. It cannot end before its request is answered. False if that is not known.
bool is_dying(pid_t thread);

}  // namespace gfs::mount::fuse
