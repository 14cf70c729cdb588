// open() with O_CREAT, for a name that the kernel has just found missing, and that another machine may create first.
//
// ESTALE makes the kernel look again, but only once, which is not enough for a lock file that comes and goes. So the
// other machine's file is opened here if it belongs to the caller. The kernel checks no permission after a create request,
// which is why any other file is left to its retry.
#pragma once

#include <string>

#include "client_cli/mount/volume.h"

namespace gfs::mount::fuse {

// `flags` are those of open().
Task<Created> open_or_create(Volume* volume, NodeId directory, std::string name, NewInode inode, int flags,
                             ThreadId thread);

}  // namespace gfs::mount::fuse
