// Translates each request of the kernel into a call of the Volume, and the result into the reply.
#pragma once

#include <set>

#include "client_cli/mount/fuse/libfuse.h"
#include "client_cli/mount/fuse/pending_requests.h"
#include "client_cli/mount/fuse/privilege_guard.h"
#include "client_cli/mount/volume.h"

namespace gfs::mount::fuse {

// The most that one request reads or writes.
inline constexpr unsigned kTransferMax = 1U << 20;

// The user data of the libfuse session.
struct Target {
  Volume& volume;
  PrivilegeGuard privileges;
  PendingRequests requests;
  std::set<HandleId> direct = {};   // the handles that bypass the page cache
  std::set<HandleId> syncing = {};  // those that were opened with O_SYNC or O_DSYNC
};

// Without `xattr` the kernel is told that there are no extended attributes, and stops asking before each write.
fuse_lowlevel_ops operations(bool xattr);

}  // namespace gfs::mount::fuse
