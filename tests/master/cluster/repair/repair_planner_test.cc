// RepairPlanner: finds chunks that need repair, the most endangered first, a few at a time, and retries less and less
// often.
#include "master/cluster/repair/repair_planner.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace gfs::master {
namespace {

class RepairPlannerTest : public testing::Test {
 protected:
  RepairPlannerTest() {
    Op create{{}, CreateFileOp{"/f", 3}};
    file = state.apply(create).info.inode;
  }

  static ServerId server(int number) {
    ServerId id;
    id.bytes[0] = static_cast<std::uint8_t>(number);
    return id;
  }
  void open(int number, std::uint8_t session = 1) {
    bus::RegisterServer ask;
    ask.server = server(number);
    ask.session.bytes[0] = session;
    servers.open_session(ask, "route", now);
  }
  void report(int number, std::vector<bus::ReportChunks::Held> held) {
    bus::ReportChunks page{server(number), servers.find(server(number))->session, std::move(held), {}, true};
    EXPECT_TRUE(servers.report(page));
  }
  void beat() {
    for (const auto& [id, one] : servers.all()) {
      bus::Heartbeat beat{.server = id, .session = one.session};
      if (!silent.contains(id)) servers.heartbeat(beat, "route", now);
    }
  }
  // A chunk that was active, and that its members hold.
  ChunkHandle chunk(std::vector<int> numbers) {
    const ChunkHandle handle{state.chunks().size() + 1};
    std::vector<ServerId> members;
    for (int number : numbers) members.push_back(server(number));
    const auto index = static_cast<std::uint32_t>(state.chunks().size());
    state.apply({{}, AllocateChunkOp{file, index, handle, members, members.front()}});
    state.apply({{}, ActivateOp{handle, {1}}});
    for (ServerId member : members) servers.note(member, handle, {1}, 0);
    return handle;
  }
  std::string need(ChunkHandle handle) {
    std::optional<RepairPlanner::Need> need = planner.examine(handle, *state.chunks().find(handle), now);
    if (!need) return "nothing";
    return (need->action == RepairPlanner::Action::settle ? "settle " : "copy ") + std::to_string(need->sound);
  }
  std::vector<ChunkHandle> plan() {
    std::vector<ChunkHandle> handles;
    for (const RepairPlanner::Order& order : planner.plan(now, to_ms(now.time_since_epoch())))
      handles.push_back(order.handle);
    return handles;
  }

  Instant now{100s};
  MasterState state;
  InodeId file;
  ServerTable servers{{.suspect_after = 3s, .lost_after = 10s}};
  std::set<ServerId> silent;
  bool restarted = false;
  RepairPlanner planner{state, servers, {.heal_after = 1s, .clock = {0s, 0s, 0s}}, [this](ChunkHandle, const Chunk&) {
                          return restarted;
                        }};
};

TEST_F(RepairPlannerTest, WhatAChunkNeeds) {
  for (int number : {1, 2, 3}) open(number);
  ChunkHandle whole = chunk({1, 2, 3}), pair = chunk({1, 2});
  EXPECT_EQ(need(whole), "nothing");
  EXPECT_EQ(need(pair), "copy 2");
  restarted = true;
  EXPECT_EQ(need(whole), "settle 3");
  restarted = false;
  servers.note_in_doubt(server(2), whole);
  EXPECT_EQ(need(whole), "settle 2");
  servers.note(server(2), whole, {2}, 0);
  EXPECT_EQ(need(whole), "settle 3") << "it holds another version than the others";
  servers.note_missing(server(2), whole);
  report(2, {});
  EXPECT_EQ(need(whole), "settle 2");
}

// All replicas have bad blocks: they are copied as they are, before they are lost as well.
TEST_F(RepairPlannerTest, DamagedReplicasAreCopiedIfNoneIsSound) {
  for (int number : {1, 2, 3}) open(number);
  const ChunkHandle handle = chunk({1, 2});
  const auto damage = [&](int number) {
    bus::ReportDamage report{server(number), servers.find(server(number))->session, handle, 0, "bad"};
    servers.damage(report);
  };
  damage(1);
  EXPECT_EQ(need(handle), "settle 1") << "the other replica replaces it";
  damage(2);
  EXPECT_EQ(need(handle), "copy 0");
  const ChunkHandle full = chunk({1, 2, 3});
  for (int number : {1, 2, 3}) {
    bus::ReportDamage report{server(number), servers.find(server(number))->session, full, 0, "bad"};
    servers.damage(report);
  }
  EXPECT_EQ(need(full), "nothing") << "they repair each other as far as possible";
}

TEST_F(RepairPlannerTest, WithTooFewServersNothingIsNeeded) {
  for (int number : {1, 2}) open(number);
  EXPECT_EQ(need(chunk({1, 2})), "nothing") << "there is no third server";
  open(3);
  EXPECT_EQ(need({1}), "copy 2");
}

TEST_F(RepairPlannerTest, AMemberIsReplacedOnlyWhenItIsLost) {
  for (int number : {1, 2, 3, 4}) open(number);
  ChunkHandle handle = chunk({1, 2, 3});
  silent.insert(server(3));
  now += 5s;
  beat();
  EXPECT_EQ(need(handle), "nothing") << "overdue, but it may come back";
  now += 6s;
  beat();
  EXPECT_EQ(need(handle), "settle 2");
}

TEST_F(RepairPlannerTest, ALostMemberStaysUntilAnotherServerCanReplaceIt) {
  for (int number : {1, 2, 3}) open(number);
  state.apply({{}, AddServerOp{server(3), "tcp://three"}});
  const ChunkHandle handle = chunk({1, 2, 3});
  silent.insert(server(3));
  for (int second = 0; second < 60; ++second) {
    now += 1s;
    beat();
    ASSERT_TRUE(plan().empty());
  }
  EXPECT_EQ(need(handle), "copy 2");
  open(4);
  EXPECT_EQ(need(handle), "settle 2");
}

// A writer went on without a silent server. Repair waits for it, unless the master hears only one member: other silent
// members may be lost as well.
TEST_F(RepairPlannerTest, AChunkWithOneHeardMemberDoesNotWait) {
  RepairPlanner patient_planner{
      state, servers, {.heal_after = 0s, .clock = {}}, [](ChunkHandle, const Chunk&) { return false; }};
  for (int number : {1, 2, 3, 4}) open(number);
  const ChunkHandle handle = chunk({1, 2});
  servers.note(server(3), handle, {1}, 0);
  silent.insert(server(3));
  now += 5s;
  beat();
  EXPECT_TRUE(patient_planner.plan(now, 0).empty());
  EXPECT_TRUE(patient_planner.wait(handle, *patient_planner.examine(handle, *state.chunks().find(handle), now)));
  silent.insert(server(2));
  now += 4s;
  beat();
  EXPECT_EQ(need(handle), "copy 2");
  EXPECT_EQ(patient_planner.plan(now, 0).size(), 1u);
}

// I02: a version was logged, and the master died before it ordered it.
TEST_F(RepairPlannerTest, I02_AVersionThatNobodyHoldsIsMadeActive) {
  for (int number : {1, 2, 3}) open(number);
  ChunkHandle handle = chunk({1, 2, 3});
  std::vector<ServerId> members = state.chunks().find(handle)->configuration.members;
  ASSERT_TRUE(state.apply({{}, ReconfigureOp{handle, {1}, members, members[1]}}).ok());
  EXPECT_EQ(need(handle), "settle 3");
}

TEST_F(RepairPlannerTest, JoiningMembersAreResyncedOrDropped) {
  for (int number : {1, 2, 3}) open(number);
  ChunkHandle handle = chunk({1, 2});
  ASSERT_TRUE(
      state.apply({{}, ReconfigureOp{handle, {1}, {server(1), server(2), server(3)}, server(1), {server(3)}}}).ok());
  EXPECT_EQ(need(handle), "settle 2") << "a joining member does not count";
}

TEST_F(RepairPlannerTest, AnUnwrittenChunkNeedsNoRepair) {
  for (int number : {1, 2, 3}) open(number);
  state.apply({{}, AllocateChunkOp{file, 0, {1}, {server(1)}, server(1)}});
  EXPECT_EQ(need({1}), "nothing");
}

TEST_F(RepairPlannerTest, X06_TheMostEndangeredFirstAndAFewAtATime) {
  for (int number : {1, 2, 3}) open(number);
  for (int i = 0; i < 10; ++i) chunk({1, 2});
  ChunkHandle alone = chunk({3});
  EXPECT_TRUE(plan().empty()) << "not at once";
  now += 1s;
  std::vector<ChunkHandle> first = plan();
  ASSERT_EQ(first.size(), 3 * CopyLimits::kPerServer) << "as many as three servers can take";
  EXPECT_EQ(first.front(), alone);
  EXPECT_TRUE(plan().empty());
  planner.done(first[1], RepairPlanner::Outcome::carried_out, now);
  std::vector<ChunkHandle> next = plan();
  ASSERT_EQ(next.size(), 1u);
  EXPECT_EQ(std::count(first.begin(), first.end(), next.front()), 0);
}

// A chunk whose servers are busy is skipped: a later chunk can be copied now.
TEST_F(RepairPlannerTest, CopiesBeginWhereThereIsRoom) {
  for (int number : {1, 2, 3, 4}) open(number);
  const ChunkHandle first = chunk({1, 2}), second = chunk({2, 3}), third = chunk({3, 4}), fourth = chunk({1, 4});
  plan();
  now += 1s;
  struct Row {
    std::string name;
    CopyRoom room;
    std::vector<ChunkHandle> ordered;
  };
  const std::vector<Row> rows{
      {"no copy may begin", {0, {server(1), server(4)}, {server(3)}}, {}},
      {"no target has room", {4, {}, {server(1), server(2)}}, {}},
      {"no source has room", {4, {server(1), server(2)}, {}}, {}},
      {"from the third to the first", {4, {server(1)}, {server(3)}}, {second, third}},
      {"one copy, from any member", {1, {server(2), server(3)}, {server(1), server(2)}}, {first}},
      {"the only target is a member", {4, {server(1)}, {server(4)}}, {}},
      {"the last one", {4, {server(3)}, {server(4)}}, {fourth}},
  };
  for (const Row& row : rows) {
    std::vector<ChunkHandle> ordered;
    for (const RepairPlanner::Order& order : planner.plan(now, 0, row.room)) ordered.push_back(order.handle);
    EXPECT_EQ(ordered, row.ordered) << row.name;
  }
}

TEST_F(RepairPlannerTest, APostponedCopyIsTriedAsSoonAsAnotherHasEnded) {
  for (int number : {1, 2, 3}) open(number);
  const ChunkHandle running = chunk({1, 2}), postponed = chunk({1, 2});
  plan();
  now += 1s;
  ASSERT_EQ(plan().size(), 2u);
  planner.done(postponed, RepairPlanner::Outcome::postponed, now);
  EXPECT_TRUE(plan().empty());
  planner.done(running, RepairPlanner::Outcome::carried_out, now);
  EXPECT_EQ(plan(), std::vector{postponed});
  planner.done(postponed, RepairPlanner::Outcome::postponed, now);
  EXPECT_TRUE(plan().empty()) << "no other copy has ended since";
}

TEST_F(RepairPlannerTest, APostponedRepairGoesBeforeADrain) {
  for (int number : {1, 2, 3, 4}) open(number);
  state.apply({{}, AddServerOp{server(3), "tcp://127.0.0.1:1", "tcp://127.0.0.1:2", "r"}});
  ASSERT_TRUE(state.apply({{}, MarkServerOp{server(3), bus::ServerMark::drain, 0, {}}}).ok());
  const ChunkHandle running = chunk({1, 2}), postponed = chunk({1, 2});
  plan();
  now += 1s;
  const ChunkHandle drained = chunk({1, 2, 3});
  ASSERT_EQ(plan().size(), 2u);
  now += 1s;
  planner.done(postponed, RepairPlanner::Outcome::postponed, now);
  planner.done(running, RepairPlanner::Outcome::carried_out, now);
  EXPECT_EQ(plan(), (std::vector{postponed, drained}));
}

TEST_F(RepairPlannerTest, ADrainedChunkThatLacksAReplicaIsARepair) {
  for (int number : {1, 2, 3, 4}) open(number);
  state.apply({{}, AddServerOp{server(3), "tcp://127.0.0.1:1", "tcp://127.0.0.1:2", "r"}});
  ASSERT_TRUE(state.apply({{}, MarkServerOp{server(3), bus::ServerMark::drain, 0, {}}}).ok());
  const ChunkHandle whole = chunk({1, 2, 3}), lacking = chunk({1, 3});
  plan();
  EXPECT_TRUE(planner.pending().at(whole).need.only_drains);
  EXPECT_FALSE(planner.pending().at(lacking).need.only_drains);
}

TEST_F(RepairPlannerTest, AFailedRepairIsRetriedLessAndLessOften) {
  for (int number : {1, 2, 3}) open(number);
  ChunkHandle handle = chunk({1, 2});
  std::vector<std::int64_t> tries;
  const Instant begin = now;
  while (now < begin + 200s) {
    beat();
    for (ChunkHandle one : plan()) {
      tries.push_back(to_ms(now - begin) / 1000);
      planner.done(one, RepairPlanner::Outcome::failed, now);
    }
    now += 1s;
  }
  EXPECT_EQ(tries, (std::vector<std::int64_t>{1, 3, 7, 15, 31, 63, 127, 191}));
  servers.note(server(3), handle, {1}, 0);
}

// Orders that succeed without an effect leave the slots to chunks that they help.
TEST_F(RepairPlannerTest, ARepairWithoutEffectIsRetriedLessOften) {
  for (int number : {1, 2, 3}) open(number);
  std::vector<ChunkHandle> hopeless;
  for (std::size_t i = 0; i < CopyLimits::at_once(3); ++i) {
    hopeless.push_back(chunk({1, 2, 3}));
    bus::ReportDamage report{server(1), servers.find(server(1))->session, hopeless.back(), 0, "bad"};
    servers.damage(report);
    servers.note_in_doubt(server(2), hopeless.back());
  }
  ChunkHandle other = chunk({1, 2, 3});
  servers.note_in_doubt(server(2), other);
  std::size_t useless = 0;
  bool helped = false;
  const Instant begin = now;
  while (now < begin + 60s) {
    beat();
    for (ChunkHandle one : plan()) {
      if (one == other) helped = true, servers.note(server(2), one, {2}, 0);
      if (one != other) ++useless;
      planner.done(one, RepairPlanner::Outcome::carried_out, now);
    }
    now += 250ms;
  }
  EXPECT_TRUE(helped);
  EXPECT_LE(useless, 6 * hopeless.size());
}

TEST_F(RepairPlannerTest, TheListIsBoundedButHasRoomForTheEndangered) {
  for (int number : {1, 2, 3}) open(number);
  for (std::size_t i = 0; i < RepairPlanner::kPendingMax; ++i) chunk({1, 2});
  ChunkHandle alone = chunk({3});
  now += 1s;
  for (std::size_t i = 0; i <= RepairPlanner::kPendingMax / RepairPlanner::kPiece; ++i) (void)planner.plan(now, 0);
  EXPECT_EQ(planner.pending().size(), RepairPlanner::kPendingMax);
  now += 1s;
  beat();
  std::vector<ChunkHandle> begun;
  for (int i = 0; i < 10; ++i) {
    for (ChunkHandle one : plan()) {
      begun.push_back(one);
      planner.done(one, RepairPlanner::Outcome::failed, now);
    }
  }
  EXPECT_EQ(std::count(begun.begin(), begun.end(), alone), 1);
}

TEST_F(RepairPlannerTest, RemovedChunksAreForgotten) {
  for (int number : {1, 2, 3}) open(number);
  chunk({1, 2});
  EXPECT_TRUE(plan().empty());
  EXPECT_EQ(planner.pending().size(), 1u);
  ASSERT_TRUE(state.apply({{}, RemoveOp{"/f", false}}).ok());
  now += 2s;
  EXPECT_TRUE(plan().empty());
  EXPECT_EQ(planner.pending().size(), 0u);
}

// Chunks that wait for a server in maintenance do not keep others from repair.
TEST_F(RepairPlannerTest, AWaitingChunkGivesItsPlaceToOthers) {
  for (int number : {1, 2, 3, 4, 5}) {
    state.apply({{}, AddServerOp{server(number), "tcp://" + std::to_string(number), "", "r"}});
    open(number);
    report(number, {});
  }
  const WallMs wall = 1'000'000;
  for (std::size_t i = 0; i < RepairPlanner::kPendingMax; ++i) servers.note(server(5), chunk({1, 2}), {1}, 0);
  ASSERT_TRUE(state.apply({{}, MarkServerOp{server(5), bus::ServerMark::maint, wall + 3600'000, {}}}).ok());
  silent.insert(server(5));
  now += 11s;
  beat();
  for (int i = 0; i < 8; ++i) EXPECT_TRUE(planner.plan(now, wall).empty()) << "all wait for the server in maintenance";
  const ChunkHandle other = chunk({3, 4});
  std::vector<ChunkHandle> ordered;
  for (int i = 0; i < 16; ++i) {
    now += 1s;
    beat();
    for (const RepairPlanner::Order& order : planner.plan(now, wall)) ordered.push_back(order.handle);
  }
  EXPECT_EQ(ordered, std::vector<ChunkHandle>{other});
}

// After one complete walk the planner knows what the loss means for each chunk.
TEST_F(RepairPlannerTest, ALossMakesTheNextWalkFaster) {
  for (int number : {1, 2, 3}) open(number);
  for (std::size_t i = 0; i < 2 * RepairPlanner::kPiece; ++i) chunk({1, 2, 3});
  EXPECT_FALSE(planner.hurries());
  plan();
  silent.insert(server(3));
  now += 11s;
  beat();
  plan();
  EXPECT_TRUE(planner.hurries()) << "it has seen only the second half";
  plan();
  EXPECT_FALSE(planner.hurries()) << "now it has seen the first half, too";
  EXPECT_EQ(planner.pending().size(), 2 * RepairPlanner::kPiece);
}

TEST_F(RepairPlannerTest, AServerIsDrainedAfterAWalkWithoutItsChunks) {
  for (int number : {1, 2, 3, 4}) open(number);
  const ChunkHandle early = chunk({1, 2, 3});
  for (std::size_t i = 0; i < RepairPlanner::kPiece; ++i) chunk({1, 2, 3});
  plan();  // half a walk
  state.apply({{}, AddServerOp{server(3), "tcp://127.0.0.1:1", "tcp://127.0.0.1:2", "r"}});
  state.apply({{}, AddServerOp{server(4), "tcp://127.0.0.1:3", "tcp://127.0.0.1:4", "r"}});
  ASSERT_TRUE(state.apply({{}, MarkServerOp{server(4), bus::ServerMark::drain, 0, {}}}).ok());
  ASSERT_TRUE(state.apply({{}, MarkServerOp{server(3), bus::ServerMark::drain, 0, {}}}).ok());
  plan();
  EXPECT_EQ(planner.drained(server(4)), std::nullopt) << "that walk began before the drain";
  plan();
  plan();
  EXPECT_EQ(planner.drained(server(4)), true);
  EXPECT_EQ(planner.drained(server(3)), std::nullopt);
  state.apply({{}, MarkServerOp{server(4), bus::ServerMark::none, 0, {}}});
  EXPECT_EQ(planner.drained(server(4)), false);
  state.apply({{}, MarkServerOp{server(4), bus::ServerMark::drain, 0, {}}});
  EXPECT_EQ(planner.drained(server(4)), true) << "the walk has not gone on meanwhile";
  state.apply({{}, MarkServerOp{server(4), bus::ServerMark::none, 0, {}}});
  plan();
  state.apply({{}, MarkServerOp{server(4), bus::ServerMark::drain, 0, {}}});
  EXPECT_EQ(planner.drained(server(4)), std::nullopt) << "it may have got chunks";
  EXPECT_TRUE(state.chunks().has(early));
}

}  // namespace
}  // namespace gfs::master
