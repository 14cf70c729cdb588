// Every state that a small group can reach keeps the invariants. raft_check visits larger ones.
#include "tests/raft_check/search.h"

#include <gtest/gtest.h>

#include "tests/sanitized.h"

namespace gfs::master::raft {
namespace {

void expect_sound(const Scope& scope, std::uint64_t states_min) {
  const Found found = search(scope);
  EXPECT_EQ(found.wrong, "");
  EXPECT_TRUE(found.complete);
  EXPECT_GE(found.states, states_min);
}

TEST(RaftSearch, TwoMastersWithSlowDisksAndPowerCuts) {
  expect_sound({.masters = 2, .terms = 2, .entries = 1, .crashes = 1}, 1000);
}

TEST(RaftSearch, ThreeMastersElectAndReplicate) {
  expect_sound({.terms = kSanitized ? 1U : 2U, .entries = 1, .crashes = 0, .slow_disks = false}, 500);
}

TEST(RaftSearch, GroupThatBeginsWithOneMaster) {
  expect_sound({.masters = 2, .terms = 2, .entries = 2, .crashes = 1, .changes = 1}, 100);
}

TEST(RaftSearch, StopsAfterSoManyStates) {
  const Found found = search({.states = 500});
  EXPECT_EQ(found.states, 500U);
  EXPECT_FALSE(found.complete);
}

}  // namespace
}  // namespace gfs::master::raft
