// The calls on snapshots that Filesystem does not have.
#pragma once

#include "client_cli/client/filesystem.h"

namespace gfs::client {

// Sets `wait_ms`, and repeats the request while the master reports progress.
Task<bus::CreateSnapshot::Reply> create_snapshot(Filesystem& filesystem, bus::CreateSnapshot ask);

Task<> lock_snapshots(Filesystem& filesystem, bus::LockSnapshots ask);

}  // namespace gfs::client
