// Members: the masters of a group. Voters elect the leader, and decide with it what is committed; learners only follow.
//
// Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "base/id.h"

namespace gfs::master::raft {

struct Members {
  std::vector<MasterId> voters, learners;  // sorted

  bool operator==(const Members&) const = default;
  bool votes(MasterId id) const { return std::ranges::binary_search(voters, id); }
  bool learns(MasterId id) const { return std::ranges::binary_search(learners, id); }
  bool has(MasterId id) const { return votes(id) || learns(id); }
  std::size_t size() const { return voters.size() + learners.size(); }
  std::size_t majority() const { return voters.size() / 2 + 1; }
  // Nobody else has ever to be asked.
  bool lone(MasterId id) const { return learners.empty() && voters.size() == 1 && voters.front() == id; }

  // The highest value that a majority of the voters reaches. `value_of`: of one voter.
  template <class ValueOf>
  auto reached(ValueOf value_of) const {
    std::vector<decltype(value_of(MasterId()))> values;
    values.reserve(voters.size());
    for (MasterId voter : voters) values.push_back(value_of(voter));
    std::ranges::sort(values, std::greater());
    return values[majority() - 1];
  }
};

// How many voters two consecutive configurations differ by. With one or none each majority of one has a member in each
// majority of the other.
inline std::size_t voters_changed(const Members& before, const Members& after) {
  std::vector<MasterId> changed;
  std::ranges::set_symmetric_difference(before.voters, after.voters, std::back_inserter(changed));
  return changed.size();
}

// The entry that set the members.
struct MembersAt {
  std::uint64_t index = 0;
  Members members;
  bool operator==(const MembersAt&) const = default;
};

}  // namespace gfs::master::raft
