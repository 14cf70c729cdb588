// Membership changes: learners, voters, leaders that leave, and the second member of a former single master.
#include <gtest/gtest.h>

#include "tests/master/log/consensus/raft/group_fixture.h"

namespace gfs::master::raft {
namespace {

void settle(Group& group, std::uint64_t leader) {
  group.deliver();
  group.beat(leader);
  group.deliver();
}

void elect(Group& group, std::uint64_t id) {
  for (int i = 0; i < 5 && !group.raft(id).leads(); ++i) {
    group.campaign(id);
    group.deliver();
  }
  ASSERT_TRUE(group.raft(id).leads());
}

TEST(RaftMembers, MasterAloneLeadsWithoutAnElection) {
  SoundGroup group(1);
  EXPECT_TRUE(group.raft(1).leads());
  EXPECT_TRUE(group.raft(1).has_lease(group.local(1)));
  group.propose(1, 10);
  EXPECT_EQ(group.raft(1).commit(), 0U);  // not before it is on the disk
  group.run(10ms);
  EXPECT_EQ(group.raft(1).commit(), 1U);
  group.crash(1);
  group.start(1);
  EXPECT_TRUE(group.raft(1).leads());
  EXPECT_EQ(group.raft(1).commit(), 1U);
}

TEST(RaftMembers, GroupGrowsFromOneAndShrinksToOne) {
  SoundGroup group(1);
  group.create(2);
  group.create(3);
  for (const Members& members : {members_of({1}, {2}), members_of({1, 2}, {3}), members_of({1, 2, 3})}) {
    ASSERT_NE(group.propose(1, members), 0U);
    group.run(100ms);
    EXPECT_TRUE(group.raft(1).leads());
    EXPECT_EQ(group.raft(1).commit(), group.raft(1).last());
  }
  EXPECT_EQ(group.raft(3).members(), members_of({1, 2, 3}));
  for (const Members& members : {members_of({1, 2}), members_of({1})}) {
    ASSERT_NE(group.propose(1, members), 0U);
    group.run(100ms);
  }
  EXPECT_NE(group.propose(1, 10), 0U);
  group.run(100ms);
  EXPECT_EQ(group.raft(1).commit(), group.raft(1).last());
  group.crash(1);
  group.start(1, 4);
  group.run(1s);
  EXPECT_TRUE(group.raft(1).leads());
  EXPECT_EQ(group.values(1), "10");
}

// If the change is lost, the master continues alone in the same term, so it must not have sent any entries.
TEST(RaftMembers, FirstCompanionHearsNothingThatAPowerCutUndoes) {
  for (std::size_t parts = 0; parts <= 3; ++parts) {
    SoundGroup group(1);
    group.create(2);
    group.stick(1);
    group.propose(1, 10);
    group.propose(1, members_of({1}, {2}));
    group.run(100ms);
    EXPECT_EQ(group.raft(2).last(), 0U);
    group.crash(1, parts);
    group.stick(1, false);
    group.start(1);
    group.run(1s);
    EXPECT_TRUE(group.raft(1).leads());
    group.propose(1, 20);
    if (group.raft(1).alone()) group.propose(1, members_of({1}, {2}));
    group.run(1s);
    EXPECT_EQ(group.values(2), group.values(1));
  }
}

TEST(RaftMembers, OneVoterAtATimeAfterTheChangeBeforeIsCommitted) {
  SoundGroup group(3, kNoClocks);
  group.create(4);
  group.create(5);
  elect(group, 1);
  EXPECT_EQ(group.propose(1, members_of({1, 2, 3, 4, 5})), 0U);
  EXPECT_EQ(group.propose(1, members_of({})), 0U);
  ASSERT_NE(group.propose(1, members_of({1, 2, 3, 4})), 0U);
  EXPECT_EQ(group.propose(1, members_of({1, 2, 3, 4, 5})), 0U);
  settle(group, 1);
  EXPECT_NE(group.propose(1, members_of({1, 2, 3, 4, 5})), 0U);
}

TEST(RaftMembers, NewLeaderChangesNobodyBeforeItsFirstEntryIsCommitted) {
  SoundGroup group(3, kNoClocks);
  group.loses = [](const Message& message) { return message.count > 0; };
  elect(group, 1);
  EXPECT_EQ(group.propose(1, members_of({1, 2})), 0U);
  group.loses = nullptr;
  settle(group, 1);
  EXPECT_NE(group.propose(1, members_of({1, 2})), 0U);
}

TEST(RaftMembers, UncommittedChangeIsRolledBackWithItsEntry) {
  SoundGroup group(3, kNoClocks);
  elect(group, 1);
  group.isolate(1);
  ASSERT_NE(group.propose(1, members_of({1, 2})), 0U);
  EXPECT_EQ(group.raft(1).members(), members_of({1, 2}));
  elect(group, 3);
  group.connect();
  settle(group, 3);
  EXPECT_EQ(group.raft(1).members(), members_of({1, 2, 3}));
}

// The candidate may know of a change that promotes the learner before the learner does.
TEST(RaftMembers, LearnerVotesIfItIsAsked) {
  SoundGroup group(3, kNoClocks);
  group.create(4);
  elect(group, 1);
  group.propose(1, members_of({1, 2, 3}, {4}));
  settle(group, 1);
  group.loses = [](const Message& message) { return message.to.value == 4 && message.kind == Message::Kind::append; };
  group.propose(1, members_of({1, 2, 3, 4}));
  settle(group, 1);
  group.crash(1);
  EXPECT_TRUE(group.raft(4).members().learns({4}));
  elect(group, 2);  // needs three of four
  group.campaign(4);
  EXPECT_NE(group.raft(4).role(), Role::candidate);
}

TEST(RaftMembers, LeaderThatRemovesItselfLeadsUntilThatIsCommitted) {
  SoundGroup group(3);
  group.run(1s);
  const std::uint64_t leader = group.leader();
  Members others = group.raft(leader).members();
  std::erase(others.voters, MasterId{leader});
  const std::uint64_t index = group.propose(leader, others);
  ASSERT_NE(index, 0U);
  EXPECT_TRUE(group.raft(leader).leads());
  group.run(100ms);
  EXPECT_FALSE(group.raft(leader).leads());
  EXPECT_GE(group.raft(leader).commit(), index);
  group.run(1s);
  EXPECT_NE(group.leader(), leader);
  EXPECT_NE(group.propose(group.leader(), 10), 0U);
  group.run(100ms);
  EXPECT_EQ(group.values(others.voters.front().value), "10");
}

// The change is in the log of the leaving leader alone. No other master can win an election against that log.
TEST(RaftMembers, LeavingLeaderStandsAgainIfItsLeaveIsNotCommitted) {
  SoundGroup group(2);
  group.run(1s);
  const std::uint64_t leader = group.leader(), other = 3 - leader;
  group.isolate(leader);
  ASSERT_NE(group.propose(leader, members_of({other})), 0U);
  group.run(1s);
  EXPECT_FALSE(group.raft(leader).leads());
  group.connect();
  group.run(2s);
  EXPECT_EQ(group.leader(), other);
  EXPECT_EQ(group.raft(other).members(), members_of({other}));
}

// The removed master never learns of its removal, and keeps campaigning.
TEST(RaftMembers, RemovedMasterDisturbsNobody) {
  SoundGroup group(3);
  group.run(1s);
  const std::uint64_t leader = group.leader(), removed = leader % 3 + 1;
  Members others = group.raft(leader).members();
  std::erase(others.voters, MasterId{removed});
  group.isolate(removed);
  ASSERT_NE(group.propose(leader, others), 0U);
  group.run(1s);
  group.connect();
  const std::uint64_t term = group.raft(leader).term();
  group.campaign(removed);
  group.run(3s);
  EXPECT_EQ(group.leader(), leader);
  EXPECT_EQ(group.raft(leader).term(), term);
  Message answer;
  answer.kind = Message::Kind::appended;
  answer.from = {removed};
  answer.to = {leader};
  answer.term = term + 5;
  group.inject(answer);
  EXPECT_TRUE(group.raft(leader).leads());
}

}  // namespace
}  // namespace gfs::master::raft
