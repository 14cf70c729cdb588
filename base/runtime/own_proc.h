// Whether /proc numbers processes as this process does. A sandbox may keep the /proc of an outer PID namespace, where
// the same number is another process.
#pragma once

#include <algorithm>
#include <fstream>
#include <string>

namespace gfs {

inline bool has_own_proc() {
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("NSpid:")) return std::ranges::count(line, '\t') == 1;  // one id for each namespace
  }
  return status.is_open();
}

}  // namespace gfs
