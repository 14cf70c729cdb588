// Describes inodes as mounts see them (bus::InodeRecord).
//
// Pure.
#pragma once

#include <optional>
#include <string_view>

#include "bus/messages/client/mount.h"
#include "master/state/state.h"

namespace gfs::master {

// Checks that a mount may refer to an inode. `limit` is the directory to which its key is limited, or empty.
//   not_found: the inode does not exist, or is internal (a pack, an upload, a further name) · not_allowed
Result<> check_visible(const Namespace& names, InodeId id, std::string_view limit);

bus::InodeRecord record_of(const MasterState& state, InodeId id);
// The part of a pack that is the whole content of a file.
std::optional<ChunkPart> packed_content(const MasterState& state, InodeId file);

}  // namespace gfs::master
