// Directed scenarios on the site of the fault matrix, for damage that does harm only with a certain timing. Mutants select
// them through Plan::procedures.
//
//   lost_log_end       A follower forgets entries that only it and the leader have, and the leader boots last.
//   lost_vote          A master without its file `vote` boots alone.
//   forgotten_writes   A secondary's disk forgets a synced overwrite in a power cut, while the primary stays up.
#pragma once

#include "tests/sim/run.h"

namespace gfs::sim::matrix {

RunResult run_directed(const Plan& plan);

}  // namespace gfs::sim::matrix
