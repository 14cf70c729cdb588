#include "tests/sim/faults/file_versions.h"

namespace gfs::sim {

std::optional<std::string> FileVersions::damage(SimDisk& disk, const std::string& path, FileFault fault,
                                                Random& random) const {
  if (fault != FileFault::older) return damage_file(disk, {path, fault}, random);
  const std::optional<std::string> present = disk.read_now(path);
  std::optional<std::string> chosen;
  std::string previous;
  std::uint64_t versions = 0;
  for (const SimPlatter::Image& image : images_) {
    const auto found = image.find(path);
    if (found == image.end()) continue;
    std::string content = found->second.read(0, found->second.size());
    if (content == previous || content == present) continue;
    if (random.below(++versions) == 0) chosen = content;
    previous = std::move(content);
  }
  return damage_file(disk, {path, fault, std::move(chosen)}, random);
}

}  // namespace gfs::sim
