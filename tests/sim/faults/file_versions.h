// FileVersions: earlier contents of the files on one disk, from which FileFault::older chooses.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "tests/sim/environment/sim_file_fault.h"

namespace gfs::sim {

class FileVersions {
 public:
  // Remembers the present content of every file.
  void record(const SimDisk& disk) { images_.push_back(disk.image()); }
  // Calls damage_file(), with one of the recorded contents that differ from the present one.
  std::optional<std::string> damage(SimDisk& disk, const std::string& path, FileFault fault, Random& random) const;

 private:
  std::vector<SimPlatter::Image> images_;
};

}  // namespace gfs::sim
