// `mount -o remount`: changes the flags of a running mount, in the kernel alone.
#pragma once

#include "base/result.h"
#include "client_cli/mount/fuse/options.h"

namespace gfs::mount::fuse {

// Sets ro or rw, and the flags for set-user-ID, devices and execution. A flag that `options` do not name stays.
//   not_found: no gfs mount is there · read_only: the mount was started read-only
//   conflict: a file is open for writing · not_allowed: the caller is not root, or would remove nosuid or nodev
Result<> remount(const Options& options);

}  // namespace gfs::mount::fuse
