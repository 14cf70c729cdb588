// Entry: an entry of a log as the tests of Raft see it, with its contents, so that logs can be compared.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "master/state/consensus/members.h"

namespace gfs::master::raft {

struct Entry {
  std::uint64_t term = 0;
  std::uint64_t value = 0;                 // stands for its contents; 0: the empty entry of an election
  std::shared_ptr<const Members> members;  // if it sets them
  std::uint64_t chain = 0;                 // a hash of all entries up to here
};

// A whole log, from entry 1 on: also what is only in a checkpoint.
using Entries = std::vector<Entry>;

inline std::uint64_t mix(std::uint64_t hash, std::uint64_t value) {
  hash = (hash + 0x9e3779b97f4a7c15) * 0xbf58476d1ce4e5b9 ^ (value + 0x632be59bd9b4e019) * 0x94d049bb133111eb;
  hash = (hash ^ (hash >> 32)) * 0xd6e8feb86659fd93;
  return hash ^ (hash >> 29);
}

inline std::uint64_t chain_at(const Entries& log, std::uint64_t index) { return index == 0 ? 0 : log[index - 1].chain; }

inline void add(Entries& log, Entry entry) {
  entry.chain = mix(mix(chain_at(log, log.size()) + 1, entry.term), entry.value);
  if (entry.members) {
    for (MasterId id : entry.members->voters) entry.chain = mix(entry.chain, id.value);
    for (MasterId id : entry.members->learners) entry.chain = mix(entry.chain, ~id.value);
  }
  log.push_back(std::move(entry));
}

}  // namespace gfs::master::raft
