// How a copy carries the attributes of S3 objects (bus/messages/client/object.h).
//
// A description has the ETag of one content, and must never label another. A cluster drops it when the file changes, but
// a local disk does not. In Xattrs, and thus on a disk, its value therefore has a prefix: "SIZE MTIME_MS:DESCRIPTION".
#pragma once

#include "bus/messages/client/object.h"
#include "client_cli/transfer/target/target.h"

namespace gfs::transfer {

inline const std::string kDescription(bus::kObjectXattr);

// Returns the attributes that a mirror copies.
Xattrs copied_xattrs(const bus::MountLook::Reply& reply);
// Returns the start of a description that is valid for this entry.
std::string description_prefix(const Node& node);
std::string without_prefix(std::string_view description);

// Call this after reading the bytes of `version`. Returns their description, or "" if the file has none or has changed.
Task<std::string> description_of(Filesystem& filesystem, std::string path, Entry version);
// Gives a new file or directory the extended attributes of the one that it was copied from.
Task<> copy_xattrs(Filesystem& filesystem, bus::FileInfo source, bus::FileInfo copy);

}  // namespace gfs::transfer
