// Computes the target paths of commands such as `put A B DIR`, `get PATH LOCAL` and `cp -r SOURCE TARGET`. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gfs::cli {

// The last argument.
struct Destination {
  enum class Is : std::uint8_t { missing, directory, other };
  std::string path;
  Is is = Is::missing;
  bool slash = false;  // it was given with a slash at its end, which means a directory
};

// A source argument.
struct Named {
  std::string name;  // its last path component
  bool directory = false;
  bool contents = false;  // "." or "DIR/.": what is in the directory, not the directory itself
};

// Returns the path of the copy. `several`: there is more than one source.
Result<std::string> path_in(const Destination& destination, const Named& source, bool several);

// Whether path_in() would give the same path if another client created a directory there first.
bool may_merge(const Destination& destination, const Named& source);

// Whether two of these sources may have entries with the same target.
bool may_overlap(std::span<const std::string> sources);

// Strips the final dot from "DIR/." or ".", and sets `contents` in that case.
std::string without_dot(std::string_view text, bool& contents);

}  // namespace gfs::cli
