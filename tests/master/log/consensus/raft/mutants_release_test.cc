// Each deliberate bug in master/log/consensus/raft breaks an invariant, and the tests find it: under random faults, in the search
// through all states, or in a situation of its own.
#include <gtest/gtest.h>

#include "base/mutant.h"
#include "tests/master/log/consensus/raft/random_fixture.h"
#include "tests/master/log/consensus/raft/situations.h"
#include "tests/raft_check/search.h"

namespace gfs::master::raft {
namespace {

#ifdef GFS_MUTANTS

// Returns the failure of the first seed that fails.
std::string first_failure(std::uint64_t seeds) {
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    if (std::string wrong = random_run(seed).wrong; !wrong.empty()) return wrong;
  }
  return {};
}

class RaftRandomMutants : public testing::TestWithParam<std::string> {};

TEST_P(RaftRandomMutants, AreFoundByRandomRuns) {
  const ScopedMutant mutant(GetParam());
  EXPECT_NE(first_failure(2000), "");
}

INSTANTIATE_TEST_SUITE_P(Raft, RaftRandomMutants,
                         testing::Values("raft_answers_before_sync", "raft_any_log_wins", "raft_cuts_what_fits",
                                         "raft_first_companion_early", "raft_gaps_accepted", "raft_hasty_members",
                                         "raft_lease_after_handover", "raft_leader_counts_early", "raft_long_lease",
                                         "raft_sends_compacted", "raft_trusts_replaced_write", "raft_vote_not_durable",
                                         "raft_votes_twice"),
                         [](const auto& one) { return one.param; });

class RaftSearchMutants : public testing::TestWithParam<std::string> {};

TEST_P(RaftSearchMutants, AreFoundByTheSearchThroughAllStates) {
  const ScopedMutant mutant(GetParam());
  const Found found =
      search({.terms = 2, .entries = 1, .crashes = 0, .slow_disks = GetParam() == "raft_leader_counts_early"});
  EXPECT_NE(found.wrong, "");
  EXPECT_FALSE(found.trace.empty());
  EXPECT_LE(found.trace.size(), 12U);
}

INSTANTIATE_TEST_SUITE_P(Raft, RaftSearchMutants,
                         testing::Values("raft_any_log_wins", "raft_gaps_accepted", "raft_leader_counts_early",
                                         "raft_votes_twice"),
                         [](const auto& one) { return one.param; });

TEST(RaftMutants, CommitOfAnOldTermIsFoundInFigureEight) {
  const ScopedMutant mutant("raft_commits_old_terms");
  Group group(5, kNoClocks);
  play_figure_eight(group);
  EXPECT_NE(group.wrong(), "");
}

TEST(RaftMutants, ForgottenLeaderIsFoundByRestarts) {
  const ScopedMutant mutant("raft_restart_forgets_leader");
  Group group(3);
  EXPECT_FALSE(play_forgetful_voter(group) && group.wrong().empty());
}

TEST(RaftMutants, DisloyalVoteInALaterTermIsFound) {
  const ScopedMutant mutant("raft_loyal_in_one_term_only");
  Group group(3);
  group.run(1s);
  const std::uint64_t leader = group.leader(), voter = leader % 3 + 1;
  play_early_vote(group, voter, voter % 3 + 1);
  EXPECT_NE(group.wrong(), "");
}

TEST(RaftMutants, ElectionWithoutATrialIsFoundByAMasterThatReturns) {
  const ScopedMutant mutant("raft_no_trial");
  Group group(3);
  EXPECT_FALSE(play_return(group));
}

// Each seed starts the group from the same disks, as a restore from images does.
TEST(RaftMutants, ReusedTermIsFoundAfterARestoreFromImages) {
  const auto terms_in_log = [](std::uint64_t seed) {
    Group group(3, {.term_skip = 1000}, seed);
    group.run(2s);
    return group.terms(group.leader());
  };
  const auto distinct_logs = [&] {
    std::set<std::string> logs;
    for (std::uint64_t seed = 1; seed <= 10; ++seed) logs.insert(terms_in_log(seed));
    return logs.size();
  };
  EXPECT_GE(distinct_logs(), 8U);
  const ScopedMutant mutant("forgotten_term_reused");
  EXPECT_LE(distinct_logs(), 3U);
}

#endif

}  // namespace
}  // namespace gfs::master::raft
