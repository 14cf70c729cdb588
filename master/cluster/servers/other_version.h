// What the leader knows of a program that it refuses, because the two have different protocol numbers. Pure.
#pragma once

#include <string_view>

#include "base/time.h"

namespace gfs::master {

struct OtherVersion {
  // A refused program retries more often than this.
  static constexpr Duration kRunsFor = 30s;

  bool is_newer = false;  // than this master
  Instant seen{};         // the last refusal

  // Whether the program is probably still running.
  bool runs(Instant now) const { return now < seen + kRunsFor; }
  std::string_view text() const { return is_newer ? "runs a newer version of gfs" : "runs an older version of gfs"; }
};

}  // namespace gfs::master
