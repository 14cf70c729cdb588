// Group checker: there is at most one leader per term, all masters have the same committed entries, and each directory
// holds the state that results from the whole log.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "tests/sim/cluster/master_log.h"
#include "tests/sim/history/history.h"

namespace gfs::sim {

class TermChecker {
 public:
  explicit TermChecker(History& history) : history_(history) {}
  void leads(const std::string& machine, std::uint64_t term);
  std::uint64_t last() const { return leaders_.empty() ? 0 : leaders_.rbegin()->first; }

 private:
  History& history_;
  std::map<std::uint64_t, std::string> leaders_;  // by term
};

// The last entry with an op that some member knows to be committed.
std::uint64_t committed_index(const MasterLogs& logs);
// Every member must have the entries up to `reached`. Returns the first fault; empty: none.
std::string check_group(const MasterLogs& logs, std::uint64_t chunk_size, std::uint64_t reached);

}  // namespace gfs::sim
