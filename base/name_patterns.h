// Compares a file name with the shell patterns of consumer groups and watchers. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace gfs {

// Compares byte by byte, so that all processes decide alike, whatever their locale is.
bool matches_any(const std::vector<std::string>& patterns, std::string_view name, bool ignore_case);

}  // namespace gfs
