// Groups of masters under random faults: invariants hold at every moment, and the group works again when the faults end.
// GFS_RAFT_SEEDS=N runs more seeds.
#include <gtest/gtest.h>

#include <cstdlib>

#include "tests/master/log/consensus/raft/random_fixture.h"
#include "tests/sanitized.h"

namespace gfs::master::raft {
namespace {

TEST(RaftRandomRuns, InvariantsHoldUnderEveryFault) {
  const char* wanted = std::getenv("GFS_RAFT_SEEDS");
  const std::uint64_t seeds = wanted ? std::strtoull(wanted, nullptr, 10) : kSanitized ? 150 : 2000;
  std::uint64_t committed = 0, terms = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    const RandomRun run = random_run(seed);
    ASSERT_EQ(run.wrong, "") << "seed " << seed << "\n" << run.group;
    committed += run.committed;
    terms += run.terms;
  }
  // Make sure that the runs were not trivial.
  EXPECT_GT(committed, seeds * 10);
  EXPECT_GT(terms, seeds * 2);
}

}  // namespace
}  // namespace gfs::master::raft
