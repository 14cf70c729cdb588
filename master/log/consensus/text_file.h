// Small text files in a master's directory.
#pragma once

#include <string>
#include <vector>

#include "base/disk/disk.h"

namespace gfs::master {

// Replaces the file atomically and durably.
Task<> save_lines(Disk& disk, std::string path, std::vector<std::string> lines);
// Returns no lines if the file is missing.
Task<std::vector<std::string>> load_lines(Disk& disk, std::string path);
// For lines that can be rebuilt: returns none if the file cannot be read, either.
Task<std::vector<std::string>> load_hints(Disk& disk, std::string path);

}  // namespace gfs::master
