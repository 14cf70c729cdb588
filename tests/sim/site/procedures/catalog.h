// The catalog of the site simulation: the procedures of docs/operations, the failures that call for them, and the
// mistakes that operators make.
//
// Each procedure starts on a healthy site. Afterwards the operator rebuilds the site to three complete machines.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "base/runtime/task.h"
#include "tests/sim/plan.h"

namespace gfs::sim {

class Operator;

struct Procedure {
  std::string name;
  Task<> (*perform)(Operator&) = nullptr;
  bool interruptible = false;  // a random crash or power failure may happen meanwhile
  bool needs_keys = false;
};

std::set<std::string> procedure_names();
// Returns the procedures that the plan selects and allows.
std::vector<const Procedure*> procedures_for(const Plan& plan);

// One list for each source file.
std::vector<Procedure> failure_procedures();
std::vector<Procedure> key_procedures();
std::vector<Procedure> machine_procedures();
std::vector<Procedure> recovery_procedures();

}  // namespace gfs::sim
