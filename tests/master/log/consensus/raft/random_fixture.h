// random_run(seed): subjects a group to faults of every kind, followed by a calm period in which it must recover.
#pragma once

#include <cstdint>
#include <string>

namespace gfs::master::raft {

struct RandomRun {
  std::string wrong;  // the failure, if any
  std::string group;  // the final state
  std::uint64_t committed = 0, terms = 0;
};

RandomRun random_run(std::uint64_t seed);

}  // namespace gfs::master::raft
