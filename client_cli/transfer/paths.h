// Paths of files, on this machine and in the cluster. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace gfs::transfer {

// "/a/b" -> "b"; "/" -> "". Ignores trailing slashes.
std::string_view base_name(std::string_view path);
// "/a/b" -> "/a"; "/a" -> "/"; "b" -> ".".
std::string parent_of(std::string_view path);
std::string join(std::string_view directory, std::string_view name);

// Fails with too_large if the path is too long for a request. A mount can create entries that have such paths.
Result<> check_length(std::string_view path);

// A unique hidden name next to `path`: ".b.gfs-0123456789abcdef".
std::string temporary_beside(std::string_view path);

// The part of `path` below `root` ("/a/b/c" below "/a" is "b/c"); "" for the root itself.
std::string_view below(std::string_view root, std::string_view path);
// Whether a relative path from the cluster stays below its target directory: no "", ".", "..", no leading slash.
bool stays_below(std::string_view relative);

}  // namespace gfs::transfer
