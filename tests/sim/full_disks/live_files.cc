#include "tests/sim/full_disks/live_files.h"

#include <fmt/format.h>

#include <algorithm>

namespace gfs::sim::full_disks {

std::uint64_t LiveFiles::bytes() const {
  std::uint64_t sum = 0;
  for (const auto& [path, file] : files_) sum += file.content.size();
  return sum;
}

std::string LiveFiles::check(const std::string& path, std::string_view read) const {
  const File& file = files_.at(path);
  if (file.may_be_longer ? read.starts_with(file.content) : read == file.content) return {};
  return fmt::format("{} has {} bytes instead of {}, and differs at byte {}", path, read.size(), file.content.size(),
                     std::ranges::mismatch(read, file.content).in1 - read.begin());
}

}  // namespace gfs::sim::full_disks
