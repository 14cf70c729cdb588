#include "tests/sim/site/procedures/catalog.h"

#include <algorithm>
#include <iterator>

namespace gfs::sim {

namespace {

const std::vector<Procedure>& all_procedures() {
  static const std::vector<Procedure> kAll = [] {
    std::vector<Procedure> all;
    for (const auto list : {failure_procedures, key_procedures, machine_procedures, recovery_procedures})
      std::ranges::move(list(), std::back_inserter(all));
    return all;
  }();
  return kAll;
}

}  // namespace

std::set<std::string> procedure_names() {
  std::set<std::string> names;
  for (const Procedure& procedure : all_procedures()) names.insert(procedure.name);
  return names;
}

std::vector<const Procedure*> procedures_for(const Plan& plan) {
  std::vector<const Procedure*> chosen;
  for (const Procedure& procedure : all_procedures()) {
    const bool selected = plan.procedures.empty() || plan.procedures.contains(procedure.name);
    if (selected && (plan.keys || !procedure.needs_keys)) chosen.push_back(&procedure);
  }
  return chosen;
}

}  // namespace gfs::sim
