// Leader election: pre-votes, durable votes, and masters that return.
#include <gtest/gtest.h>

#include "tests/master/log/consensus/raft/situations.h"

namespace gfs::master::raft {
namespace {

bool has_entries(const Message& message) { return message.kind == Message::Kind::append && message.count > 0; }

TEST(RaftElection, EveryMasterCanLeadInTurn) {
  SoundGroup group(3, kNoClocks);
  std::uint64_t term = 0;
  for (std::uint64_t id : {1, 2, 3, 1, 2, 3}) {
    group.campaign(id);
    group.deliver();
    EXPECT_EQ(group.leader(), id);
    EXPECT_GT(group.raft(id).term(), term);
    EXPECT_TRUE(group.raft(id).settled());
    term = group.raft(id).term();
  }
}

TEST(RaftElection, ElectionOverwritesNewerUncommittedEntries) {
  SoundGroup group(5, kNoClocks);
  group.campaign(1);
  group.deliver();
  group.loses = has_entries;
  group.campaign(3);
  group.deliver();
  ASSERT_NE(group.propose(3, 30), 0U);
  group.deliver();
  group.loses = nullptr;
  group.isolate(3);
  group.campaign(1);
  group.deliver();
  group.propose(1, 10);
  group.deliver();
  EXPECT_EQ(group.values(3), "30");
  group.connect();
  group.beat(1);
  group.deliver();
  EXPECT_EQ(group.values(3), "10");
  EXPECT_EQ(group.terms(3), group.terms(1));
}

TEST(RaftElection, OfTwoCandidatesOneWinsAndTheOtherFollows) {
  SoundGroup group(3, kNoClocks);
  group.cut(1, 3);
  group.campaign(1);
  group.campaign(3);
  group.deliver();
  EXPECT_EQ(group.leader(), 1U);
  EXPECT_NE(group.raft(3).role(), Role::leader);
  group.connect();
  group.beat(1);
  group.deliver();
  EXPECT_EQ(group.raft(3).role(), Role::follower);
  EXPECT_EQ(group.raft(3).leader(), MasterId{1});
}

TEST(RaftElection, CandidateWithALaterTermFindsBackIntoTheGroup) {
  SoundGroup group(3);
  group.run(1s);
  const std::uint64_t stuck = group.leader() % 3 + 1;
  group.isolate(stuck);
  group.run(50ms);
  group.campaign(stuck);
  group.run(50ms);
  group.connect();
  group.run(1s);
  ASSERT_NE(group.leader(), 0U);
  for (std::uint64_t id : group.ids()) EXPECT_EQ(group.raft(id).term(), group.raft(group.leader()).term());
}

TEST(RaftElection, MasterThatWasCutOffDeposesNobodyWhenItReturns) {
  SoundGroup group(3);
  EXPECT_TRUE(play_return(group));
}

TEST(RaftElection, LeaderWithoutAMajorityStepsDown) {
  SoundGroup group(3);
  group.run(1s);
  const std::uint64_t leader = group.leader();
  group.isolate(leader);
  group.run(1s);
  EXPECT_FALSE(group.raft(leader).leads());
  EXPECT_NE(group.leader(), 0U);
  EXPECT_NE(group.leader(), leader);
}

TEST(RaftElection, SplitVoteIsFollowedByALeader) {
  SoundGroup group(3);
  group.run(1s);
  const std::uint64_t dead = group.leader(), first = dead % 3 + 1, second = first % 3 + 1;
  group.crash(dead);
  group.run(200ms);
  group.campaign(first);
  group.campaign(second);
  group.run(1s);
  EXPECT_TRUE(group.leader() == first || group.leader() == second);
}

// Both keep starting pre-votes. The master whose log is behind must yield.
TEST(RaftElection, MasterThatIsBehindLetsTheOtherLead) {
  SoundGroup group(3);
  group.run(1s);
  const std::uint64_t leader = group.leader(), behind = leader == 1 ? 2 : 1, complete = 6 - leader - behind;
  group.isolate(behind);
  ASSERT_NE(group.propose(leader, 10), 0U);
  group.run(1s);
  group.crash(leader);
  group.run(1s);
  group.connect();
  group.run(1s);
  EXPECT_EQ(group.leader(), complete);
}

// Otherwise a leader with a lease would be replaced through voters that restart.
TEST(RaftElection, VoterThatRestartsWaitsBeforeItVotes) {
  SoundGroup group(3);
  EXPECT_TRUE(play_forgetful_voter(group));
}

// A rejection moves the voter to a later term, in which it has not voted. The previous leader's lease is still valid.
TEST(RaftElection, VoterStaysLoyalInALaterTerm) {
  SoundGroup group(3);
  group.run(1s);
  const std::uint64_t leader = group.leader(), voter = leader % 3 + 1, other = voter % 3 + 1;
  const std::uint64_t term = group.raft(leader).term();
  play_early_vote(group, voter, other);
  EXPECT_EQ(group.raft(voter).term(), term + 1);
  EXPECT_FALSE(group.raft(other).leads());
}

TEST(RaftElection, VoteCountsWhenItIsOnTheDisk) {
  SoundGroup group(3, kNoClocks);
  group.crash(3);
  group.stick(2);
  group.campaign(1);
  group.deliver();
  EXPECT_EQ(group.leader(), 0U);
  group.crash(2);  // its vote is lost, but was never sent
  group.start(2);
  EXPECT_EQ(group.raft(2).term(), 0U);
  group.stick(2, false);
  group.campaign(2);
  group.deliver();
  group.campaign(2);
  group.deliver();
  EXPECT_EQ(group.leader(), 2U);
}

TEST(RaftElection, LeaderIsFoundSoonAfterACrash) {
  Duration longest{};
  for (std::uint64_t seed = 1; seed <= 50; ++seed) {
    SoundGroup group(3, {}, seed);
    group.run(1s);
    group.crash(group.leader());
    const Duration crashed = group.now();
    while (group.leader() == 0 && group.now() - crashed < 5s) group.run(1ms);
    longest = std::max(longest, group.now() - crashed);
  }
  EXPECT_LT(longest, 1s);
}

}  // namespace
}  // namespace gfs::master::raft
