// Operations on files that have several names (further_names.h). A name is live if it is not in the trash.
//
// Pure.
#pragma once

#include <string>
#include <string_view>

#include "master/state/namespace/namespace.h"

namespace gfs::master {

// Gives a file a further name. already_exists, quota_exceeded, too_large; not_found: the file has no live name.
Result<> link_entry(Namespace& names, InodeId file, const Namespace::Place& to, WallMs now);

// Prepares the deletion of a name, which is an entry or an item of the trash. If it is the inode of a file with further
// names, it changes places with one of them, preferably a live one. Returns the inode that is in its place afterwards.
InodeId vacate_name(Namespace& names, InodeId name);

std::size_t count_live_names(const Namespace& names, InodeId id);
// A path in `directory` that the inode has, or had before it went into the trash. Empty: there is none.
std::string path_inside(const Namespace& names, InodeId id, std::string_view directory);

}  // namespace gfs::master
