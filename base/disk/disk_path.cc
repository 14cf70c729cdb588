#include "base/disk/disk_path.h"

#include <fmt/format.h>

#include "base/check.h"
#include "base/text.h"

namespace gfs {

std::vector<std::string> disk_path_parts(std::string_view path) {
  CHECK(path.find('\0') == std::string_view::npos, "a path has no NUL");
  CHECK(path.empty() || path.front() != '/', "paths are relative to the disk's root");
  std::vector<std::string> parts;
  for (const std::string_view part : split_at(path, '/')) {
    CHECK(part != "..", "a path never leaves the disk's root");
    if (!part.empty() && part != ".") parts.emplace_back(part);
  }
  return parts;
}

std::string disk_path(std::string_view path) {
  std::vector<std::string> parts = disk_path_parts(path);
  return fmt::format("{}", fmt::join(parts, "/"));
}

}  // namespace gfs
