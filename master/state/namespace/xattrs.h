// The extended attributes of inodes. Those of one inode are one text in Namespace::xattrs():
//
//   text := (size varint  name  size varint  value)...      ordered by name
//
// Pure.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "master/state/namespace/namespace.h"

namespace gfs::master {

using Xattrs = std::map<std::string, std::string, std::less<>>;

// malformed: only for a text from a damaged checkpoint.
Result<Xattrs> read_xattrs(const Namespace& names, InodeId id);
// Replaces all attributes of the inode. no_space: they are too large.
Result<> write_xattrs(Namespace& names, InodeId id, const Xattrs& xattrs);
// Empty: the inode has no such attribute.
std::string find_xattr(const Namespace& names, InodeId id, std::string_view name);
// Sets one attribute, or removes it if the value is empty. The errors are those of write_xattrs().
Result<> change_xattr(Namespace& names, InodeId id, std::string_view name, std::string_view value);

}  // namespace gfs::master
