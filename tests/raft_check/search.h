// search(): visits every state that a small group of masters can reach, and checks the invariants in each.
//
// Any event can happen at any moment: an election, a new entry, a heartbeat, the end of a write, a power failure that
// keeps any prefix of a write, or the arrival of any message that was ever sent. This covers lost, delayed and
// duplicated messages. Time is not modelled, so there are no leases, and a live leader does not block votes.
//
// Two states that differ only in the masters' names count as one. What a master does on an event is computed once, and
// looked up afterwards.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace gfs::master::raft {

struct Scope {
  std::uint64_t masters = 3;
  std::uint64_t terms = 3;
  std::uint64_t entries = 3;  // the log length at which proposals stop; elections still add their empty entries
  std::uint64_t crashes = 2;
  std::uint64_t checkpoints = 0;
  std::uint64_t changes = 0;  // membership changes; the group then starts as a single master
  bool late = false;          // also deliver messages that are superseded or redundant
  bool slow_disks = true;     // if false, each write completes before any other event
  std::uint64_t states = 0;   // stop after so many; 0: never
};

struct Found {
  std::uint64_t states = 0;  // visited
  std::uint64_t groups = 0;  // distinct states, ignoring the messages in flight
  std::uint64_t steps = 0;
  bool complete = false;           // there are no other states in the scope
  std::string wrong;               // the first invariant that broke
  std::vector<std::string> trace;  // the shortest sequence of events that breaks it
};

Found search(const Scope& scope);

}  // namespace gfs::master::raft
