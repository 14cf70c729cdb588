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
  // Whether `id` is the only member.
  bool lone(MasterId id) const { return learners.empty() && voters.size() == 1 && voters.front() == id; }

  // Returns the highest value that a majority of the voters has reached. `value_of` returns the value of one voter.
  template <class ValueOf>
  auto reached(ValueOf value_of) const {
    std::vector<decltype(value_of(MasterId()))> values;
    values.reserve(voters.size());
    for (MasterId voter : voters) values.push_back(value_of(voter));
    std::ranges::sort(values, std::greater());
    return values[majority() - 1];
  }
};

// Counts the voters in which two configurations differ. If it is at most one, their majorities always overlap.
inline std::size_t voters_changed(const Members& before, const Members& after) {
  std::vector<MasterId> changed;
  std::ranges::set_symmetric_difference(before.voters, after.voters, std::back_inserter(changed));
  return changed.size();
}

// A membership, and the index of the entry that set it.
struct MembersAt {
  std::uint64_t index = 0;
  Members members;
  bool operator==(const MembersAt&) const = default;
};

}  // namespace gfs::master::raft
