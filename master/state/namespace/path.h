// Paths as clients send them: absolute ("/a/b"), at most 4096 bytes, components at most 255, no ".", "..", empty
// components or NUL. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gfs::master {

inline constexpr std::size_t kPathMax = 4096;
// A mount names entries by their directory, so it can create paths that no request can contain.
inline constexpr std::size_t kDeepPathMax = 16 << 10;
inline constexpr std::size_t kComponentMax = 255;

// The components of a valid path, as views into it ("/" has none). invalid_argument says what is wrong.
Result<std::vector<std::string_view>> split_path(std::string_view path);

// True if the path is `top`, or below it. `top` is not "/".
inline bool is_in(std::string_view top, std::string_view path) {
  return path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/');
}

// "/a" + "b" -> "/a/b"; "/" + "b" -> "/b".
std::string join_path(std::string_view directory, std::string_view name);

// Shortens a path that exceeds kPathMax, by replacing its deepest directories with one component "...".
std::string shorten_path(std::string_view path);
// Checks one component. invalid_argument, too_large.
Result<> check_component(std::string_view name);

}  // namespace gfs::master
