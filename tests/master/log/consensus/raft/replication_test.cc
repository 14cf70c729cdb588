// How entries and checkpoints get to the followers, and what counts as committed.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/master/log/consensus/raft/situations.h"

namespace gfs::master::raft {
namespace {

// The leader is 1.
class RaftReplication : public testing::Test {
 protected:
  void SetUp() override { lead(1); }

  void lead(std::uint64_t id) {
    group.campaign(id);
    group.deliver();
    ASSERT_EQ(group.leader(), id);
  }
  void propose(std::uint64_t id, std::uint64_t first, std::uint64_t last) {
    for (std::uint64_t value = first; value <= last; ++value) ASSERT_NE(group.propose(id, value), 0U);
    group.deliver();
  }
  void beat(std::uint64_t id) {
    group.beat(id);
    group.deliver();
  }

  SoundGroup group{3, kNoClocks};
};

TEST(RaftCommit, EntryOfAnEarlierTermIsNotCommittedByCounting) {
  SoundGroup group(5, kNoClocks);
  play_figure_eight(group);
  EXPECT_EQ(group.leader(), 5U);
  EXPECT_EQ(group.values(3), "");
}

TEST_F(RaftReplication, LeaderCountsItselfWhenItsWriteIsOver) {
  group.stick(1);
  group.crash(3);
  propose(1, 10, 10);
  EXPECT_EQ(group.raft(2).last(), 2U);
  EXPECT_EQ(group.raft(1).commit(), 1U);
  group.stick(1, false);
  group.deliver();
  EXPECT_EQ(group.raft(1).commit(), 2U);
}

// The disk finishes the write of entries that another leader has replaced meanwhile (A-B-A).
TEST(RaftWrites, FinishedWriteOfReplacedEntriesCountsForNothing) {
  SoundGroup group(5, kNoClocks);
  group.campaign(1);
  group.deliver();
  group.stick(3);
  group.loses = [](const Message& message) { return message.count > 0 && message.to.value != 3; };
  group.propose(1, 10);  // being written on master 3
  group.deliver();
  group.crash(1);
  group.loses = nullptr;
  group.stick(4);
  group.campaign(2);
  group.deliver();
  group.finish_write(3);  // now the new term is being written
  group.stick(4, false);
  group.deliver();
  ASSERT_EQ(group.leader(), 2U);
  EXPECT_EQ(group.terms(3), "1 2");
  group.finish_write(3);
  group.deliver();
  EXPECT_LE(group.raft(2).progress().at({3}).match, 1U);
  group.crash(3);
  group.start(3);
  EXPECT_EQ(group.values(3), "10");
  group.stick(3, false);
  group.beat(2);
  group.deliver();
  EXPECT_EQ(group.terms(3), "1 2");
  EXPECT_EQ(group.raft(2).progress().at({3}).match, 2U);
}

TEST_F(RaftReplication, LeaderFindsTheCommonPartInAFewSteps) {
  group.isolate(1);
  propose(1, 100, 200);  // entries of one term that no other master has
  lead(2);
  propose(2, 300, 400);
  int refusals = 0;
  group.loses = [&](const Message& message) {
    refusals += message.kind == Message::Kind::appended && !message.granted ? 1 : 0;
    return false;
  };
  group.connect();
  beat(2);
  EXPECT_EQ(group.values(1), group.values(2));
  EXPECT_LE(refusals, 4);
}

TEST_F(RaftReplication, LostEntriesAreSentAgainAfterAHeartbeat) {
  group.loses = [](const Message& message) { return message.count > 0; };
  propose(1, 10, 30);
  EXPECT_EQ(group.values(2), "");
  group.loses = nullptr;
  beat(1);
  EXPECT_EQ(group.values(2), group.values(1));
  EXPECT_EQ(group.raft(1).commit(), group.raft(1).last());
}

TEST_F(RaftReplication, MessagesInTheWrongOrderDoNoHarm) {
  for (std::uint64_t value = 10; value < 13; ++value) group.propose(1, value);
  std::vector<Packet> packets = group.take_packets(2);
  ASSERT_EQ(packets.size(), 3U);
  for (std::size_t at : {2, 0, 1, 0}) {
    group.put_packet(packets[at]);
    group.deliver();
  }
  EXPECT_EQ(group.values(2), "10 11 12");
}

TEST_F(RaftReplication, OldMessageRemovesNoLaterEntries) {
  group.propose(1, 10);
  const std::vector<Packet> old = group.take_packets(2);
  beat(1);
  propose(1, 11, 12);
  for (const Packet& packet : old) group.put_packet(packet);
  EXPECT_EQ(group.values(2), "10 11 12");
}

TEST_F(RaftReplication, SlowFollowerGetsACheckpointAfterCompaction) {
  group.isolate(3);
  propose(1, 10, 20);
  group.compact(1, 2);
  group.connect();
  beat(1);
  EXPECT_EQ(group.values(3), group.values(1));
  EXPECT_GT(group.raft(3).log().base(), 0U);
  propose(1, 21, 21);
  beat(1);
  EXPECT_EQ(group.raft(3).commit(), group.raft(1).last());
}

// The follower sends no rejection. The leader itself must notice that the next entries were compacted.
TEST_F(RaftReplication, CompactionTakesEntriesFromAFollowerThatWasGettingThem) {
  group.loses = [](const Message& message) { return message.to.value == 3; };
  propose(1, 10, 20);
  group.compact(1);
  EXPECT_TRUE(group.raft(1).due({3}).empty());
  group.loses = nullptr;
  beat(1);
  EXPECT_EQ(group.values(3), group.values(1));
}

TEST_F(RaftReplication, CheckpointOlderThanTheCommittedEntriesIsNotFetched) {
  propose(1, 10, 12);
  beat(1);
  Message old;
  old.kind = Message::Kind::install;
  old.from = {1};
  old.to = {2};
  old.term = 1;
  old.index = 2;
  old.log_term = 1;
  old.members = {{0, members_of({1, 2, 3})}};
  group.inject(old);
  EXPECT_FALSE(group.raft(2).wanted());
  EXPECT_EQ(group.values(2), "10 11 12");
}

TEST_F(RaftReplication, EntriesThatDoNotFitACheckpointGo) {
  group.isolate(1);
  propose(1, 100, 110);
  lead(2);
  propose(2, 20, 22);
  group.compact(2);
  group.connect();
  beat(2);
  EXPECT_EQ(group.values(1), "20 21 22");
  beat(2);
  EXPECT_EQ(group.raft(1).commit(), group.raft(2).commit());
}

TEST_F(RaftReplication, CheckpointOfAnEntryThatIsHereIsNotFetched) {
  group.loses = [](const Message& message) { return message.kind == Message::Kind::append && message.count == 0; };
  propose(1, 10, 12);
  ASSERT_LT(group.raft(2).commit(), 4U);
  Message install;
  install.kind = Message::Kind::install;
  install.from = {1};
  install.to = {2};
  install.term = install.log_term = 1;
  install.index = 4;
  install.members = {{0, members_of({1, 2, 3})}};
  group.inject(install);
  EXPECT_FALSE(group.raft(2).wanted());
  EXPECT_EQ(group.raft(2).commit(), 4U);
}

// Only a faulty leader would send this. Committed entries must survive anyway.
TEST_F(RaftReplication, ACheckpointBehindTheLastCommittedEntryIsNotFetched) {
  Raft::Kept kept;
  kept.members = {{0, members_of({1, 2, 3})}};
  const Instant now{1h};
  Raft raft({1}, std::move(kept), {}, 1, now);
  Message append;
  append.kind = Message::Kind::append;
  append.from = {2};
  append.to = {1};
  append.term = append.entries_term = 1;
  append.count = 3;
  raft.receive(append, now);
  Message install;
  install.kind = Message::Kind::install;
  install.from = {3};
  install.to = {1};
  install.term = install.index = install.log_term = 2;
  install.members = {{2, members_of({1, 2, 3})}};
  raft.receive(install, now);
  ASSERT_TRUE(raft.wanted());
  install.index = 3;
  install.log_term = 1;
  raft.receive(install, now);
  EXPECT_EQ(raft.commit(), 3U);
  EXPECT_FALSE(raft.wanted());
}

}  // namespace
}  // namespace gfs::master::raft
