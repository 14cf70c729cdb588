// Extended attributes of any name, including those that gfs itself uses (bus/messages/client/object.h).
#pragma once

#include "client_cli/client/filesystem.h"

namespace gfs::client {

// Asks the leader for the record and all attributes of an entry. A link at the end of the path is not followed.
Task<bus::MountLook::Reply> look_at_xattrs(Filesystem& filesystem, std::string path);
// Sets an attribute of `file.inode`, or removes it if there is no value. Returns the inode's record after the change.
Task<bus::InodeRecord> set_inode_xattr(Filesystem& filesystem, FileInfo file, std::string name,
                                       std::optional<std::string> value);

}  // namespace gfs::client
