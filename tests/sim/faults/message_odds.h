// MessageOdds: loses, repeats or delays some messages far more often than others: those that change a configuration,
// and the clients' writes.
//
// If all messages are lost at the same rate, one grant in a thousand is. The bugs appear where only the answer to a
// grant is lost, or where it arrives twice, and where a write arrives long after its client has given it up.
//
// SimNetwork asks it about every message. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>

#include "tests/sim/environment/sim_bus.h"
#include "tests/sim/plan.h"

namespace gfs::sim {

class MessageOdds {
 public:
  explicit MessageOdds(const Plan& plan) : plan_(plan) {}

  bus::SimNetwork::Odds odds_of(const std::string& from, const std::string& to, const bus::Frames& frames);

 private:
  const Plan& plan_;
  std::map<std::tuple<std::string, std::string, std::uint64_t>, bool> asked_;  // by answering host, asking host, id
};

}  // namespace gfs::sim
