// What a master does when it cannot open its directory. Missing, unreadable and wrong bytes are all treated alike.
#pragma once

#include "base/runtime/task.h"

namespace gfs::master {

struct LogPart;

// Reports `why`, the error of opening it, to the other masters. If the directory is damaged and they have the
// complete state, moves it aside (consensus/mending.h) and returns true. Returns false if they have no leader yet, and
// fails with `why` if they cannot help.
Task<bool> handle_failed_start(LogPart* part, Error why);

}  // namespace gfs::master
