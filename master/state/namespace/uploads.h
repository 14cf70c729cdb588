// Operations on files that are written before they get a name, alone or in a pack (nameless_files.h).
//
// Pure.
#pragma once

#include <string_view>
#include <vector>

#include "master/state/namespace/naming.h"

namespace gfs::master {

// The path up to its first missing component. A file there has the rules that one at `path` will have.
std::string_view stand_in_path(const Namespace& names, std::string_view path);

// Begins a file for a path that it may get later. The errors are those of create_inode(), except already_exists.
Result<InodeId> begin_file(Namespace& names, std::string_view path, Inode inode, TrashPeriod kept, WallMs now);
Result<NamedInode> finish_file(Namespace& names, InodeId file, std::string_view path, std::uint64_t size,
                               Replacement replace, WallMs now, std::uint64_t holes = 0);
// Returns the files whose chunks must be dropped. not_found: the file was finished or dropped before.
Result<std::vector<InodeId>> drop_unfinished(Namespace& names, InodeId file, WallMs now);

// Gives a name to one file of a pack.
Result<NamedInode> add_packed(Namespace& names, std::string_view path, Inode file, Replacement replace, WallMs now,
                              std::uint64_t holes = 0);
// Turns an unfinished file into a pack of that many files, or adds them to a pack.
void note_packed(Namespace& names, InodeId pack, std::uint64_t files);
void drop_pack(Namespace& names, InodeId pack);
// Creates the inode of a pack that the master fills itself.
InodeId add_pack(Namespace& names, std::string path, std::size_t files, WallMs now);

}  // namespace gfs::master
