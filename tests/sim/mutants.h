// The mutants: deliberate bugs, each of which a checker must find. Each breaks one rule that the protocol's safety
// depends on, so that a rule without a checker is noticed.
//
// The code of a mutant stands where its rule is: MUTANT(name), base/mutant.h.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "tests/sim/plan.h"

namespace gfs::sim {

struct Mutant {
  std::string name;
  std::string part;  // master, chunkserver or client
  std::string breaks;
  std::string failure;            // its code in the failure catalogue, or "-"
  std::set<std::string> faults;   // those that trigger it soonest; --faults overrides them
  void (*tune)(Plan&) = nullptr;  // changes the seed's settings to those that trigger it soonest
};

const std::vector<Mutant>& mutants();
// Null if no mutant has this name.
const Mutant* find_mutant(const std::string& name);

}  // namespace gfs::sim
