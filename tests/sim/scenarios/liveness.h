// Liveness: does the master notice in time that a server is gone, and does it ever give up one that is alive?
//
// A cluster without files, on real nodes in virtual time. For some minutes there is one kind of fault, and no server
// dies: each server that the master calls lost then is a violation. After that, and once more after a calm phase, one
// server's process is killed (its machine refuses connections), and another server's machine goes dark (it sends
// nothing any more). The run measures how long the master takes to suspect them, and to call them lost.
#pragma once

#include <map>
#include <set>
#include <string>

#include "base/id.h"
#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/plan.h"
#include "tests/sim/seeds.h"

namespace gfs::sim {

// Each seed has one of them, in turn:
//   loss    30 % of the messages are lost, as datagrams would be
//   tcp     30 % of the packets are sent again after 200 ms, 400 ms ...; later packets wait for them
//   stall   every 20 s up to three processes stop for 5 s, maybe the master's, too
//   oneway  one direction of a link is blocked: for 50 s between servers, for 12 s between a server and the master
//   slow    messages to and from one server take 400 ms or 1 s
inline const std::set<std::string> kLivenessFaults = {"loss", "oneway", "slow", "stall", "tcp"};

struct LivenessPlan {
  int servers = 50;
  double minutes = 3;                              // virtual time with the fault
  std::set<std::string> faults = kLivenessFaults;  // empty: only the crashes after the calm phase
};

// The plan of such a cluster: no random faults, and the daemons' default settings.
Plan plan_liveness(std::uint64_t seed, int servers);
// The number of each server by its id, from the master's list. Empty: the master does not answer.
std::map<ServerId, int> number_servers(SimExecutor& world, bus::SimNetwork& network, const Plan& plan);

// Violations are: a live server called lost, an undetected crash, a server called lost after fewer than two rounds.
SeedResult run_liveness(const LivenessPlan& plan, std::uint64_t seed);

// Prints the measurements of all seeds, and returns the missed goals (empty: none). The goals: in the calm phase the
// median time to suspect a killed process is at most 2 s; the 99th percentile of the time to call a crashed server lost
// is at most 15 s.
std::string print_liveness(const std::map<std::string, std::vector<std::int64_t>>& samples);

}  // namespace gfs::sim
