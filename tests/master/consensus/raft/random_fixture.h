// random_run(seed): a group lives through faults of every kind, and then through a time without any, in which it has to
// work again.
#pragma once

#include <cstdint>
#include <string>

namespace gfs::master::raft {

struct RandomRun {
  std::string wrong;  // what broke, or nothing
  std::string group;  // how it was at the end
  std::uint64_t committed = 0, terms = 0;
};

RandomRun random_run(std::uint64_t seed);

}  // namespace gfs::master::raft
