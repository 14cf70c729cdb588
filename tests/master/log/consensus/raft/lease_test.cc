// Leader leases and leadership transfer.
#include <gtest/gtest.h>

#include "tests/master/log/consensus/raft/group_fixture.h"

namespace gfs::master::raft {
namespace {

class RaftLease : public testing::Test {
 protected:
  void SetUp() override {
    group.run(1s);
    leader = group.leader();
    ASSERT_NE(leader, 0U);
    heir = leader % 3 + 1;
  }
  bool has_lease(std::uint64_t id) { return group.raft(id).has_lease(group.local(id)); }

  SoundGroup group{3};
  std::uint64_t leader = 0, heir = 0;
};

TEST_F(RaftLease, EndsBeforeAnotherMasterCanLead) {
  EXPECT_TRUE(has_lease(leader));
  for (std::uint64_t id : group.ids()) EXPECT_EQ(has_lease(id), id == leader);
  group.isolate(leader);
  const Duration cut = group.now();
  while (has_lease(leader)) group.run(1ms);
  EXPECT_GT(group.now() - cut, 80ms);
  EXPECT_EQ(group.leader(), leader);
  while (group.leader() == leader && group.now() - cut < 5s) group.run(1ms);
  EXPECT_NE(group.leader(), leader);
}

TEST_F(RaftLease, LeaderThatWasCutOffConfirmsNoLaterTime) {
  group.isolate(leader);
  group.run(5ms);  // deliver the messages in flight
  const Instant confirmed = group.raft(leader).confirmed(group.local(leader));
  group.run(200ms);
  ASSERT_TRUE(group.raft(leader).leads());
  EXPECT_EQ(group.raft(leader).confirmed(group.local(leader)), confirmed);
  group.connect();
}

TEST_F(RaftLease, IsOverWhenTheLeadershipIsHandedOver) {
  ASSERT_TRUE(group.hand_over(leader, heir));
  EXPECT_FALSE(has_lease(leader));
  const Duration began = group.now();
  while (!group.raft(heir).leads() && group.now() - began < 5s) group.run(1ms);
  EXPECT_LT(group.now() - began, 20ms);
  group.run(50ms);
  EXPECT_TRUE(has_lease(heir));
}

TEST_F(RaftLease, SlowHeirTakesOverWhenItHasEverything) {
  group.stick(heir);
  group.propose(leader, 10);
  group.run(20ms);
  ASSERT_TRUE(group.hand_over(leader, heir));
  EXPECT_EQ(group.propose(leader, 11), 0U);
  group.run(100ms);
  EXPECT_TRUE(group.raft(leader).leads());
  group.stick(heir, false);
  group.run(100ms);
  EXPECT_EQ(group.leader(), heir);
  EXPECT_EQ(group.values(heir), "10");
}

// The leader must not remain without a lease forever. It steps down, and a live master is elected.
TEST_F(RaftLease, DeadHeirIsGivenUpAndAnotherTakesOver) {
  group.crash(heir);
  ASSERT_TRUE(group.hand_over(leader, heir));
  group.run(2s);
  const std::uint64_t elected = group.leader();
  ASSERT_NE(elected, 0U);
  EXPECT_TRUE(has_lease(elected));
  const std::uint64_t other = 6 - heir - elected;  // of 1, 2 and 3
  ASSERT_TRUE(group.hand_over(elected, other));
  group.run(100ms);
  EXPECT_EQ(group.leader(), other);
}

TEST_F(RaftLease, LostRequestToTakeOverIsRepeated) {
  int asked = 0;
  group.loses = [&](const Message& message) { return message.kind == Message::Kind::campaign && ++asked == 1; };
  ASSERT_TRUE(group.hand_over(leader, heir));
  group.run(150ms);
  EXPECT_EQ(group.leader(), heir);
}

TEST_F(RaftLease, OnlyAnotherVoterCanTakeOver) {
  EXPECT_FALSE(group.hand_over(leader, leader));
  EXPECT_FALSE(group.hand_over(leader, 9));
  EXPECT_FALSE(group.hand_over(heir, leader));
  Members members = group.raft(leader).members();
  std::erase(members.voters, MasterId{heir});
  members.learners.push_back({heir});
  ASSERT_NE(group.propose(leader, members), 0U);
  group.run(100ms);
  EXPECT_FALSE(group.hand_over(leader, heir));
}

TEST_F(RaftLease, SlowDiskCanGiveTheLeadershipUp) {
  group.step_down(leader);
  EXPECT_FALSE(group.raft(leader).leads());
  group.run(1s);
  EXPECT_NE(group.leader(), 0U);
}

}  // namespace
}  // namespace gfs::master::raft
