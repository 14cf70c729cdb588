// GarbagePlanner: what is garbage, and each single reason why a replica is not.
#include "master/cluster/repair/garbage_planner.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "master/cluster/repair/located_chunks.h"

namespace gfs::master {
namespace {

using Done = bus::CollectChunks::Done;

class GarbagePlannerTest : public testing::Test {
 protected:
  GarbagePlannerTest() {
    Op create{{}, CreateFileOp{"/f", 3}};
    file = state.apply(create).info.inode;
    for (int number : {1, 2, 3, 4}) {
      state.apply({{}, AddServerOp{server(number), "tcp://" + std::to_string(number), "", "r"}});
      open(number);
    }
    now += 2min;
    beat();
  }

  static ServerId server(int number) {
    ServerId id;
    id.bytes[0] = static_cast<std::uint8_t>(number);
    return id;
  }
  void open(int number) {
    bus::RegisterServer ask;
    ask.server = server(number);
    ask.session.bytes[0] = 1;
    servers.open_session(ask, "route", now);
    bus::ReportChunks page{server(number), ask.session, {}, {}, true};
    EXPECT_TRUE(servers.report(page));
  }
  void beat(std::uint64_t free = 900ull << 30) {
    for (const auto& [id, one] : servers.all()) {
      bus::Heartbeat beat{.server = id, .session = one.session, .capacity = 1000ull << 30, .free = free};
      servers.heartbeat(beat, "route", now);
    }
  }
  // A chunk that was active at version 1; these members hold it.
  ChunkHandle chunk(std::vector<int> numbers) {
    const ChunkHandle handle = state.last_handle().next();
    std::vector<ServerId> members;
    for (int number : numbers) members.push_back(server(number));
    const auto index = static_cast<std::uint32_t>(handle.value);
    EXPECT_TRUE(state.apply({{}, AllocateChunkOp{file, index, handle, members, members.front()}}).ok());
    EXPECT_TRUE(state.apply({{}, ActivateOp{handle, {1}}}).ok());
    for (ServerId member : members) servers.note(member, handle, {1}, 0);
    return handle;
  }
  // The next version with these members, settled.
  void move(ChunkHandle handle, std::vector<int> numbers, bool settle = true) {
    const Version from = state.chunks().find(handle)->configuration.version;
    std::vector<ServerId> members;
    for (int number : numbers) members.push_back(server(number));
    EXPECT_TRUE(state.apply({{}, ReconfigureOp{handle, from, members, members.front()}}).ok());
    if (!settle) return;
    EXPECT_TRUE(state.apply({{}, ActivateOp{handle, from.next()}}).ok());
    for (ServerId member : members) servers.note(member, handle, from.next(), 0);
  }
  // A chunk of three, and an old copy of it on server 4.
  ChunkHandle with_old_copy() {
    const ChunkHandle handle = chunk({1, 2, 4});
    move(handle, {1, 2, 3});
    return handle;
  }
  ChunkHandle orphan() {
    const ChunkHandle handle = chunk({1, 2, 3});
    EXPECT_TRUE(state.apply({{}, RemoveOp{"/f", false}}).ok());
    Op create{{}, CreateFileOp{"/f", 3}};
    file = state.apply(create).info.inode;
    return handle;
  }
  std::vector<ChunkHandle> look(int number, std::vector<bus::ListHeld::Held> held, ChunkHandle after = {},
                                bool last = true) {
    const bus::ListHeld::Reply page{std::move(held), last};
    found = planner.look(server(number), {after, 1024}, page, now);
    std::vector<ChunkHandle> due;
    for (const GarbagePlanner::Item& item : found.due) due.push_back(item.handle);
    return due;
  }
  // The replica is collected if it stays like this for long enough.
  bool goes(int number, ChunkHandle handle, std::uint64_t version = 1, std::uint64_t fence = 0) {
    const bus::ListHeld::Held held{handle, {version}, {std::max(version, fence)}};
    const bool early = !look(number, {held}).empty();
    now += 10min;
    beat();
    const bool late = !look(number, {held}).empty();
    EXPECT_FALSE(early);
    return late;
  }

  Instant now{100s};
  MasterState state;
  InodeId file;
  ServerTable servers{{.suspect_after = 3s, .lost_after = 10s}};
  GarbagePlanner planner{state, servers, 10min, now};
  GarbagePlanner::Found found;
};

TEST_F(GarbagePlannerTest, AnOrphanGoesAfterSomeTime) {
  const ChunkHandle handle = orphan();
  EXPECT_TRUE(goes(1, handle, 3, 4));
  EXPECT_EQ(found.due[0].version, Version{3});
  EXPECT_EQ(found.due[0].fence, Version{4});
  EXPECT_EQ(found.due[0].why, bus::Garbage::orphan);
  EXPECT_EQ(planner.held_back(now), "");
}

// The disks fill: the quarantine needs it soon, but readers may still know where it is.
TEST_F(GarbagePlannerTest, GarbageGoesSoonWhenDisksFillButNotFromReaders) {
  const ChunkHandle unread = orphan(), read = orphan();
  planner.spare_readers([&](ChunkHandle handle) { return handle == read; });
  const std::vector<bus::ListHeld::Held> held{{unread, {1}, {1}}, {read, {1}, {1}}};
  beat(50ull << 30);
  EXPECT_TRUE(look(1, held).empty());
  now += GarbagePlanner::kAfterWhenFull;
  beat(50ull << 30);
  EXPECT_EQ(look(1, held), std::vector{unread});
  beat();
  EXPECT_TRUE(look(1, held).empty()) << "there is room again";
  now += LocatedChunks::kKept;
  beat(50ull << 30);
  EXPECT_EQ(look(1, held), (std::vector{unread, read})) << "by now no reader uses it";
}

TEST(LocatedChunksTest, KeepsEachForAtLeastTheTimeThatClientsUseIt) {
  Instant now{100s};
  LocatedChunks located(now, {1});
  EXPECT_TRUE(located.contains({1}, now + 29s)) << "an earlier process may have told a reader";
  EXPECT_FALSE(located.contains({2}, now)) << "it is newer than that process";
  now += LocatedChunks::kKept;
  EXPECT_FALSE(located.contains({1}, now));
  for (const Duration pause : {0s, 1s, 29s, 31s, 100s}) {
    now += pause;
    located.note({1}, now);
    located.note({2}, now + 5s);
    EXPECT_TRUE(located.contains({1}, now + LocatedChunks::kKept - 1ms));
    EXPECT_FALSE(located.contains({3}, now));
  }
  EXPECT_FALSE(located.contains({1}, now + 2 * LocatedChunks::kKept + 5s));
  for (std::uint64_t i = 0; i <= LocatedChunks::kMax; ++i) located.note({1000 + i}, now);
  EXPECT_TRUE(located.contains({3}, now)) << "there is no room to know better";
}

TEST_F(GarbagePlannerTest, AnOldCopyGoesWhenItsChunkIsWhole) {
  const ChunkHandle handle = with_old_copy();
  EXPECT_TRUE(goes(4, handle));
  EXPECT_EQ(found.due[0].why, bus::Garbage::stale);
}

TEST_F(GarbagePlannerTest, MembersStay) {
  const ChunkHandle handle = chunk({1, 2, 3});
  move(handle, {1, 2, 3});
  EXPECT_FALSE(goes(1, handle, 2));
  EXPECT_FALSE(goes(1, handle, 1)) << "it missed a version, but is a member";
}

TEST_F(GarbagePlannerTest, TheTimeStartsAgainAfterAnyChange) {
  const ChunkHandle handle = with_old_copy();
  const auto held = [&](std::uint64_t version, std::uint64_t fence) {
    return bus::ListHeld::Held{handle, {version}, {fence}};
  };
  EXPECT_TRUE(look(4, {held(1, 1)}).empty());
  now += 9min;
  beat();
  EXPECT_TRUE(look(4, {held(1, 2)}).empty());
  now += 9min;
  beat();
  EXPECT_TRUE(look(4, {held(1, 2)}).empty()) << "the server promised another version meanwhile";
  move(handle, {1, 2, 3});
  now += 9min;
  beat();
  EXPECT_TRUE(look(4, {held(1, 2)}).empty()) << "the chunk has another version";
  now += 9min;
  beat();
  EXPECT_TRUE(look(4, {}).empty());
  EXPECT_EQ(planner.counts(server(4)).garbage, 0u);
  EXPECT_TRUE(look(4, {held(1, 2)}).empty()) << "the server did not hold it for a moment";
}

TEST_F(GarbagePlannerTest, OldCopiesStayWhileTheChunkIsNotWhole) {
  const ChunkHandle handle = chunk({1, 2, 4});
  move(handle, {1, 2});
  EXPECT_FALSE(goes(4, handle)) << "fewer members than its goal: it may become a learner";
  move(handle, {1, 2, 3}, false);
  EXPECT_FALSE(goes(4, handle)) << "not settled: it may be recalled";
}

TEST_F(GarbagePlannerTest, OldCopiesStayWhileAMemberIsNotSound) {
  const ChunkHandle handle = with_old_copy();
  servers.note_in_doubt(server(2), handle);
  EXPECT_FALSE(goes(4, handle)) << "in doubt";
  move(handle, {1, 2, 3});
  EXPECT_TRUE(goes(4, handle));
  servers.damage({server(3), servers.find(server(3))->session, handle});
  EXPECT_FALSE(goes(4, handle)) << "damaged";
  move(handle, {1, 2, 3});
  servers.note_missing(server(3), handle);
  EXPECT_FALSE(goes(4, handle)) << "missing";
  move(handle, {1, 2, 3});
  bus::RegisterServer again;
  again.server = server(3);
  again.session.bytes[0] = 2;
  servers.open_session(again, "route", now);
  EXPECT_TRUE(servers.report({server(3), again.session, {{.handle = handle, .version = {2}}}, {}, true}));
  EXPECT_FALSE(goes(4, handle)) << "an older version";
  move(handle, {1, 2, 3});
  servers.note_dead(server(3));
  EXPECT_TRUE(look(4, {{handle, {1}, {1}}}).empty()) << "not heard";
}

// A dropped member may be recalled, as it holds what was acknowledged (MemberHealth).
TEST_F(GarbagePlannerTest, AReplicaOfTheSettledVersionOrANewerOneStays) {
  const ChunkHandle handle = chunk({1, 2, 4});
  move(handle, {1, 2, 3}, false);
  EXPECT_FALSE(goes(4, handle, 1)) << "version 1 is the settled one";
  EXPECT_TRUE(state.apply({{}, ActivateOp{handle, {2}}}).ok());
  for (int number : {1, 2, 3}) servers.note(server(number), handle, {2}, 0);
  EXPECT_FALSE(goes(4, handle, 2)) << "it is newer than the settled one";
  EXPECT_FALSE(goes(4, handle, 1, 3)) << "the server promised a version that the log does not know";
  EXPECT_TRUE(goes(4, handle, 1, 2));
}

TEST_F(GarbagePlannerTest, OldCopiesStayWhileAMemberJoins) {
  const ChunkHandle handle = with_old_copy();
  std::vector<ServerId> members{server(1), server(2), server(3)};
  ASSERT_TRUE(state.apply({{}, ReconfigureOp{handle, {2}, members, server(1), {server(3)}}}).ok());
  for (ServerId member : members) servers.note(member, handle, {3}, 0);
  EXPECT_FALSE(goes(4, handle));
}

// Primaries of this file acknowledge alone: the last writes of one may exist nowhere else.
TEST_F(GarbagePlannerTest, AReplicaOfALoneAcknowledgerStays) {
  ASSERT_TRUE(state.apply({{}, SetPolicyOp{"/f", bus::AckMode::primary}}).ok());
  const ChunkHandle handle = chunk({4, 1, 2});
  const std::vector<ServerId> members{server(1), server(2), server(3)};
  ReconfigureOp without{handle, {1}, members, server(1)};
  without.ack = bus::AckMode::primary;
  ASSERT_TRUE(state.apply({{}, without}).ok());
  ASSERT_TRUE(state.apply({{}, ActivateOp{handle, {2}}}).ok());
  for (ServerId member : members) servers.note(member, handle, {2}, 0);
  EXPECT_FALSE(goes(4, handle));
}

TEST_F(GarbagePlannerTest, TheNextHandleIsSuspiciousUnlessItsChunkIsEmpty) {
  chunk({1, 2, 3});
  const ChunkHandle next = state.last_handle().next();
  look(2, {{next, {1}, {1}, 0}});
  EXPECT_EQ(planner.held_back(now), "");
  look(2, {{next, {1}, {1}, 1}});
  EXPECT_NE(planner.held_back(now), "");
}

// C21: the log of the master is outdated.
TEST_F(GarbagePlannerTest, UnknownHandlesAreNeverGarbageAndStopEverything) {
  const ChunkHandle garbage = orphan();
  const ChunkHandle later{state.last_handle().value + 5};
  EXPECT_TRUE(goes(1, garbage));
  EXPECT_FALSE(goes(2, later));
  EXPECT_EQ(planner.counts(server(2)).unknown, 1u);
  EXPECT_NE(planner.held_back(now).find("out of date"), std::string::npos);
  look(2, {});
  EXPECT_EQ(planner.held_back(now), "") << "it is gone";
  look(2, {{later, {1}, {1}}});
  while (state.last_handle() < later) chunk({1, 2, 3});
  look(2, {{later, {1}, {1}}});
  EXPECT_EQ(planner.held_back(now), "") << "it was given out";
}

TEST_F(GarbagePlannerTest, HandlesOfAnEarlierEpochAreNoGarbage) {
  const ChunkHandle earlier = orphan();
  const std::vector<ServerId> members{server(1), server(2), server(3)};
  ASSERT_TRUE(state.apply({{}, BeginEpochOp{2}}).ok());
  look(2, {{ChunkHandle{12345}, {1}, {1}}});
  EXPECT_EQ(planner.held_back(now), "") << "the lost part of the log gave it out";
  const ChunkHandle next{(std::uint64_t{2} << 48) + 1};
  ASSERT_TRUE(state.apply({{}, AllocateChunkOp{file, 0, next, members, members.front()}}).ok());
  EXPECT_FALSE(goes(1, earlier));
  EXPECT_EQ(planner.held_back(now), "");
}

TEST_F(GarbagePlannerTest, AFullDiskGetsRidOfWhatWasDeletedAfterARestore) {
  const ChunkHandle deleted = orphan(), unexplained = orphan();
  ASSERT_TRUE(state.apply({{}, BeginEpochOp{2}}).ok());
  planner.expect(server(1), deleted, bus::Garbage::orphan, 100);
  const std::vector<bus::ListHeld::Held> held{{deleted, {1}, {1}}, {unexplained, {1}, {1}}};
  EXPECT_TRUE(look(1, held).empty());
  now += 11min;
  beat();
  EXPECT_TRUE(look(1, held).empty()) << "there is room to keep it";
  beat(50ull << 30);
  EXPECT_EQ(look(1, held), std::vector{deleted});
}

TEST_F(GarbagePlannerTest, LargeGarbageGoesFirstWhenDisksFill) {
  std::vector<bus::ListHeld::Held> held;
  for (int i = 0; i < 200; ++i) held.push_back({orphan(), {1}, {1}, 9});
  const ChunkHandle large = orphan();
  held.push_back({large, {1}, {1}, kChunkSize});
  look(1, held);
  now += LocatedChunks::kKept;
  beat(50ull << 30);
  const std::vector<ChunkHandle> due = look(1, held);
  ASSERT_EQ(due.size(), 1 + GarbagePlanner::kSmallPerOrder);
  EXPECT_EQ(due.front(), large);
  planner.done(server(1), found.due.front(), Done::quarantined, now);
  held.pop_back();
  EXPECT_EQ(look(1, held).size(), GarbagePlanner::kOrderMax);
}

TEST_F(GarbagePlannerTest, SmallGarbageLeavesPlacesForLarge) {
  for (std::uint64_t i = 1; i <= GarbagePlanner::kCandidatesMax; ++i)
    planner.expect(server(1), ChunkHandle{(std::uint64_t{1} << 48) + 1000 + i}, bus::Garbage::stale, 9);
  const ChunkHandle large = orphan();
  const std::vector<bus::ListHeld::Held> held{{large, {1}, {1}, kChunkSize}};
  look(1, held, {}, false);
  EXPECT_GE(planner.counts(server(1)).bytes, kChunkSize);
  now += 10min;
  beat();
  EXPECT_EQ(look(1, held, {}, false), std::vector{large});
}

TEST_F(GarbagePlannerTest, ExpectedGarbageCountsAtOnceButWaitsItsTime) {
  const ChunkHandle handle = orphan();
  planner.expect(server(1), handle, bus::Garbage::orphan, 100);
  EXPECT_EQ(planner.counts(server(1)).bytes, 100U);
  now += 1h;
  beat();
  EXPECT_TRUE(goes(1, handle));
}

TEST_F(GarbagePlannerTest, AReplicaWhoseChunkMovesBackStopsCountingAtOnce) {
  const ChunkHandle handle = orphan();
  planner.expect(server(1), handle, bus::Garbage::stale, 100);
  planner.retract(server(1), handle);
  EXPECT_EQ(planner.counts(server(1)).bytes, 0U);
}

TEST_F(GarbagePlannerTest, AMasterThatJustStartedCollectsNothing) {
  GarbagePlanner young(state, servers, 10min, now);
  EXPECT_EQ(young.held_back(now), "") << "all have reported";
  state.apply({{}, AddServerOp{server(5), "tcp://5", "", "r"}});
  EXPECT_NE(young.held_back(now).find("4 of 5"), std::string::npos);
  EXPECT_EQ(young.held_back(now + 61s), "") << "the wait for the last server is over";
  ASSERT_TRUE(state.apply({{}, NoteServerOp{server(5), Presence::lost}}).ok());
  EXPECT_EQ(young.held_back(now), "") << "the last server is known to be down";
}

TEST_F(GarbagePlannerTest, APageAtATimeAndABoundedOrder) {
  std::vector<ChunkHandle> handles;
  for (int i = 0; i < 200; ++i) handles.push_back(chunk({1, 2, 3}));
  ASSERT_TRUE(state.apply({{}, RemoveOp{"/f", false}}).ok());
  std::vector<bus::ListHeld::Held> first, second;
  for (int i = 0; i < 200; ++i) (i < 100 ? first : second).push_back({handles[i], {1}, {1}});
  look(1, first, {}, false);
  look(1, second, handles[99]);
  EXPECT_EQ(planner.counts(server(1)).garbage, 200u) << "a page says nothing about later handles";
  now += 10min;
  beat();
  EXPECT_EQ(look(1, first, {}, false).size(), GarbagePlanner::kOrderMax);
  EXPECT_EQ(found.through, handles[GarbagePlanner::kOrderMax - 1]) << "the rest of the page is asked for again";
  for (const GarbagePlanner::Item& item : found.due) planner.done(server(1), item, Done::quarantined, now);
  EXPECT_EQ(planner.counts(server(1)).garbage, 200u - GarbagePlanner::kOrderMax);
  std::reverse(second.begin(), second.end());
  look(1, second, handles[99]);
  EXPECT_EQ(found.through, second.front().handle) << "an inconsistent page counts up to its first error";
}

// After a server was away its old copies are garbage, perhaps very many of them. Nobody deleted anything.
TEST_F(GarbagePlannerTest, RefusedOldCopiesAreNoDeletedChunks) {
  const ChunkHandle deleted = orphan(), old = with_old_copy();
  ASSERT_TRUE(goes(4, old));
  planner.done(server(4), found.due[0], Done::refused, now);
  EXPECT_EQ(planner.counts(server(4)).refused, 1u);
  EXPECT_EQ(planner.counts(server(4)).deleted, 0u);
  ASSERT_TRUE(goes(1, deleted));
  planner.done(server(1), found.due[0], Done::refused, now);
  EXPECT_EQ(planner.counts(server(1)).deleted, 1u);
  look(1, {});
  EXPECT_EQ(planner.counts(server(1)).deleted, 0u);
}

TEST_F(GarbagePlannerTest, TheAnswerOfTheServerCounts) {
  const ChunkHandle handle = orphan();
  ASSERT_TRUE(goes(1, handle));
  const GarbagePlanner::Item item = found.due[0];
  planner.done(server(1), item, Done::refused, now);
  EXPECT_EQ(planner.counts(server(1)).refused, 1u);
  EXPECT_EQ(look(1, {{handle, {1}, {1}}}).size(), 1u) << "the order is repeated";
  planner.done(server(1), item, Done::busy, now);
  EXPECT_EQ(planner.counts(server(1)).refused, 0u);
  EXPECT_TRUE(look(1, {{handle, {1}, {1}}}).empty()) << "the replica is in use: the time starts again";
  now += 10min;
  beat();
  EXPECT_EQ(look(1, {{handle, {1}, {1}}}).size(), 1u);
  planner.done(server(1), item, Done::refused, now);
  look(1, {});
  EXPECT_EQ(planner.counts(server(1)).refused, 0u);
  EXPECT_EQ(planner.counts(server(1)).garbage, 0u);
}

}  // namespace
}  // namespace gfs::master
