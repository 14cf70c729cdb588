// Expands a pattern to the matching paths, component by component. Pure: the caller lists directories.
//
//   /logs/2026-*/x  ->  lists /logs from "2026-" on, and looks up x in each matching directory
//
// A name that starts with a dot matches only a pattern that starts with a dot. ** matches zero or more directories. A
// trailing slash selects only directories.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace gfs::cli {

struct NameFound {
  std::string name;
  bool directory = false;
};

struct Expansion {
  // Calls `visit` in sorted order for each name with the prefix `start`, until it returns false. `directory` is spelled
  // as in the pattern: "/logs", "../a", or "" for the current directory. not_found and not_a_directory mean no matches.
  std::function<Result<>(const std::string& directory, const std::string& start,
                         const std::function<bool(const NameFound&)>& visit)>
      list;
  std::function<Result<bool>(const std::string& path)> exists;
  std::size_t names_max = 100'000;        // the limit on matches
  std::size_t directories_max = 100'000;  // the limit on directories to list
};

// Returns the sorted matches. Fails with not_found if there are none, and with too_large if a limit is exceeded.
Result<std::vector<std::string>> expand(std::string_view pattern, const Expansion& by);

}  // namespace gfs::cli
