// How the members of a chunk change, over the bus: after failure reports, losses, power cuts and joins. A good replica
// is never dropped. The fake servers obey orders.
#include <algorithm>
#include <string>

#include "base/mutant.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::Not;

class MembersTest : public ChunksTest {};

// I01: the version in an order is always in the log, even after a power cut of the master.
TEST_F(MembersTest, I01_NoServerHearsOfAVersionBeforeItIsDurable) {
  add_servers(4);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  for (int life = 0; life < 20; ++life) {
    FakeServer& primary = server(found(layout.handle).chunk.primary);
    bus::AccuseMember ask{primary.id,    primary.session_now,
                          layout.handle, found(layout.handle).chunk.version,
                          primary.id,    static_cast<std::uint16_t>(Code::no_space),
                          true,          "full"};
    TaskGroup group;
    group.spawn(primary.endpoint().call(bus::Peer::at(kMasterAddress), std::move(ask)));
    // An early order would arrive before a slow sync ends, and a power cut loses only some unsynced entries.
    world.platter.set_faults({.sync_max = life % 2 == 0 ? 100ms : 0ms});
    const Version before = found(layout.handle).chunk.version;
    const auto last_ordered = [this] {
      Version last;
      for (const auto& one : servers) {
        for (const bus::Configure& order : one->configured) last = std::max(last, order.version);
      }
      return last;
    };
    if (life % 2 == 0) {
      ASSERT_TRUE(wait([&] { return last_ordered() > before; }));
    } else {
      world.clock.run_for(std::chrono::microseconds(200 + world.random.below(2000)));
    }
    kill_master(true);
    group.cancel();
    const Version ordered = last_ordered();
    ASSERT_TRUE(start_master());
    ASSERT_TRUE(call_until_ok(bus::Exists{"/"}));
    EXPECT_LE(ordered, found(layout.handle).chunk.version);
    for (const auto& one : servers) ASSERT_TRUE(wait([&] { return state_of(one->id) == "up"; }));
    ASSERT_TRUE(call_until_ok(bus::LocateForWrite{file, 0, {}}));
  }
}

TEST_F(MembersTest, I01_TheMutantOrdersBeforeItLogs) {
  ScopedMutant bug("tell_before_log");
  kill_master();
  ASSERT_TRUE(start_master());
  add_servers(3);
  bus::ChunkLayout layout = locate(make_file("/f")).value();
  FakeServer& primary = server(layout.primary);
  bus::AccuseMember ask{primary.id,
                        primary.session_now,
                        layout.handle,
                        layout.version,
                        secondary(layout).id,
                        static_cast<std::uint16_t>(Code::no_space),
                        true,
                        "full"};
  TaskGroup group;
  group.spawn(primary.endpoint().call(bus::Peer::at(kMasterAddress), std::move(ask)));
  ASSERT_TRUE(wait([&] { return primary.configured.back().version == Version{2}; }));
  kill_master(true);
  ASSERT_TRUE(start_master());
  EXPECT_EQ(found(layout.handle).chunk.version, Version{1});
}

// I02: the next version is in the log, but its order never arrived: all members report the version before, and are
// good.
TEST_F(MembersTest, I02_NoMemberIsStaleIfAllMissedTheOrder) {
  add_servers(3);
  bus::ChunkLayout layout = locate(make_file("/f")).value();
  for (const auto& one : servers) one->configure_replies_lost = 1;
  ASSERT_TRUE(call(bus::RevokeLease{layout.handle}));
  world.clock.run_for(100ms);  // as if the order had been lost, not the answer
  for (const auto& one : servers) one->hold(layout.handle, {1});
  for (const auto& one : servers) one->configured.clear();
  restart_master();
  EXPECT_EQ(found(layout.handle).chunk.version, Version{2});
  ASSERT_TRUE(settled(layout.handle, 3)) << "without any writer";
  EXPECT_EQ(found(layout.handle).chunk.version, Version{2});
}

TEST_F(MembersTest, I03_NoMemberIsDroppedBeforeItHadTimeToReport) {
  add_servers(3);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  for (const auto& one : servers) one->die();
  kill_master(true);
  ASSERT_TRUE(start_master());
  restart(server(layout.primary));
  server(layout.primary).configure_answers = {Code::conflict, Code::replica_failed};
  EXPECT_FALSE(locate(file)) << "the master restarted, and one server has registered";
  EXPECT_EQ(found(layout.handle).chunk.members.size(), 3u) << "the others are away, but still members";
  restart(secondary(layout, 0));
  restart(secondary(layout, 1));
  EXPECT_EQ(call_until_ok(bus::LocateForWrite{file, 0, {}}).value().members.size(), 3u);
}

TEST_F(MembersTest, I03_TheMutantDropsMembersAtOnce) {
  add_servers(3);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  secondary(layout).die();
  ScopedMutant bug("shrink_before_reports");
  kill_master();
  ASSERT_TRUE(start_master());
  bus::ChunkLayout after = call_until_ok(bus::LocateForWrite{file, 0, {}}, 2s).value();
  EXPECT_EQ(after.members.size(), 2u);
}

TEST_F(MembersTest, I18_ADroppedMemberIsInNoLayout) {
  add_servers(3);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  ServerId dropped = secondary(layout).id;
  EXPECT_EQ(report_failure(layout, dropped, true, Code::no_space), Version{2});
  for (const bus::Member& member : call(bus::LocateForRead{file}).value().layout[0].members)
    EXPECT_NE(member.server, dropped);
  EXPECT_EQ(call(bus::LocateForRead{file}).value().layout[0].version, Version{2})
      << "the dropped member does not hold it";
}

// I21: A cannot send any more, and reports first B, then C. It is no longer primary, and no member is dropped.
TEST_F(MembersTest, I21_ABadNetworkCardDropsNoOtherMember) {
  add_servers(3);
  bus::ChunkLayout layout = locate(make_file("/f")).value();
  ServerId b = secondary(layout, 0).id, c = secondary(layout, 1).id;
  EXPECT_EQ(report_failure(layout, b), Version{2});
  EXPECT_EQ(found(layout.handle).chunk.primary, c) << "neither the reporter nor the reported member";
  EXPECT_EQ(report_failure(layout, c), Version{2}) << "A is no longer primary";
  ASSERT_TRUE(settled(layout.handle, 3));
  // The next primary cannot reach A, and neither can the third member.
  EXPECT_EQ(report_failure(server(c), layout.handle, {2}, layout.primary), Version{3});
  EXPECT_EQ(found(layout.handle).chunk.primary, b);
  ASSERT_TRUE(settled(layout.handle, 3));
  EXPECT_EQ(report_failure(server(b), layout.handle, {3}, layout.primary), Version{4});
  EXPECT_THAT(members(layout.handle), Not(Contains(layout.primary)));
  EXPECT_EQ(members(layout.handle).size(), 2u);
}

TEST_F(MembersTest, I21_NeverBelowTheMinimum) {
  add_servers(3);
  bus::ChunkLayout layout = locate(make_file("/f")).value();
  EXPECT_EQ(report_failure(layout, secondary(layout, 0).id, true, Code::no_space), Version{2});
  secondary(layout, 0).die();
  world.clock.run_for(4s);
  EXPECT_EQ(report_failure(server(layout.primary), layout.handle, {2}, secondary(layout, 1).id, true, Code::no_space),
            Version{})
      << "it may not go on alone";
  EXPECT_EQ(found(layout.handle).chunk.version, Version{2});
}

TEST_F(MembersTest, AFullMemberGivesWayOnlyToAServerWithRoomForTheWriteToo) {
  add_servers(3);
  const InodeId file = make_file("/f");
  const bus::ChunkLayout layout = locate(file).value();
  ASSERT_TRUE(call(bus::SetSize{file, kChunkSize}));
  FakeServer& other = secondary(layout, 0);
  other.free = kChunkSize + 4096;
  ASSERT_EQ(report_failure(layout, other.id, true, Code::no_space), Version{2});
  const auto report_second = [&] {
    world.clock.run_for(2s);
    return report_failure(server(layout.primary), layout.handle, {2}, secondary(layout, 1).id, true, Code::no_space);
  };
  EXPECT_EQ(report_second(), Version{});
  other.free = kChunkSize + (1 << 20);
  EXPECT_EQ(report_second(), Version{3});
}

TEST_F(MembersTest, MembersThatWereFullAreTriedAgainAsSoonAsTheyHaveRoom) {
  add_servers(3);
  const InodeId file = make_file("/f");
  const bus::ChunkLayout layout = locate(file).value();
  auto& primary = server(layout.primary);
  for (const int i : {0, 1})
    primary.configure_why.push_back({secondary(layout, i).id.text(), "disk full", Code::no_space});
  primary.configure_answers = {Code::replica_failed};
  const bus::LocateForWrite again{file, 0, layout.version};
  EXPECT_FALSE(call_until_ok(again, 1ms));
  world.clock.run_for(4s);
  EXPECT_EQ(call_until_ok(again, 1s).value().members.size(), 3u);
}

// I22: two members report each other. This must end.
TEST_F(MembersTest, I22_TwoMembersReportingEachOtherComeToAnEnd) {
  add_servers(2);
  bus::ChunkLayout layout = locate(make_file("/f")).value();
  ServerId a = layout.primary, b = secondary(layout).id;
  EXPECT_EQ(report_failure(layout, b), Version{2});
  EXPECT_EQ(found(layout.handle).chunk.primary, b);
  EXPECT_EQ(report_failure(server(b), layout.handle, {2}, a), Version{3});
  EXPECT_EQ(found(layout.handle).chunk.primary, a);
  EXPECT_EQ(report_failure(server(a), layout.handle, {3}, b), Version{4});
  EXPECT_THAT(members(layout.handle), testing::ElementsAre(a));
}

TEST_F(MembersTest, AReportedMemberTheMasterCannotReachGoesAtOnce) {
  add_servers(3);
  bus::ChunkLayout layout = locate(make_file("/f")).value();
  FakeServer& dead = secondary(layout);
  dead.die();
  const Instant before = world.clock.now();
  EXPECT_EQ(report_failure(layout, dead.id), Version{2});
  EXPECT_LT(world.clock.now() - before, 500ms) << "its heartbeat is not overdue yet";
  EXPECT_EQ(members(layout.handle).size(), 2u);
}

TEST_F(MembersTest, OnlyThePresentPrimaryCanReportMembers) {
  add_servers(3);
  bus::ChunkLayout layout = locate(make_file("/f")).value();
  FakeServer& other = secondary(layout, 0);
  ServerId third = secondary(layout, 1).id;
  EXPECT_EQ(report_failure(other, layout.handle, {1}, third, true), Version{1});
  EXPECT_EQ(report_failure(server(layout.primary), layout.handle, {0}, third, true), Version{1});
  server(layout.primary).session_now.bytes[0] ^= 1;
  EXPECT_EQ(report_failure(layout, third, true), Version{1}) << "another session of it";
}

TEST_F(MembersTest, AServerThatAClientCannotReachIsDialledAtOnce) {
  add_servers(3);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  FakeServer& primary = server(layout.primary);
  EXPECT_EQ(call(bus::LocateForWrite{file, 0, {}, primary.id}).value().version, Version{1}) << "it answers";
  primary.die();
  world.clock.run_for(100ms);
  const Instant before = world.clock.now();
  bus::ChunkLayout next = call(bus::LocateForWrite{file, 0, {}, primary.id}).value();
  EXPECT_LT(world.clock.now() - before, 1s);
  EXPECT_EQ(next.version, Version{2});
  EXPECT_NE(next.primary, primary.id);
  EXPECT_EQ(next.members.size(), 2u);
}

TEST_F(MembersTest, AMemberInDoubtStaysAndIsResynced) {
  add_servers(3);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  put_in_doubt(server(layout.primary), layout.handle);
  restart(server(layout.primary));
  EXPECT_EQ(call(bus::LocateForRead{file}).value().layout[0].members.size(), 2u) << "clients do not read it";
  EXPECT_THAT(call(bus::ClusterStatus{}).value().codes, Contains("GFS_CHUNKS_SUSPECT"));
  ASSERT_TRUE(settled(layout.handle, 3)) << "without any writer";
  EXPECT_EQ(found(layout.handle).chunk.version, Version{2});
  EXPECT_NE(found(layout.handle).chunk.primary, layout.primary) << "a sound member is a better primary";
  EXPECT_FALSE(last_order(found(layout.handle).chunk.primary).salvage);
  EXPECT_EQ(call(bus::ClusterStatus{}).value().health, "OK");
}

// The master ended before it could log that the version was active. Then the disk of a member went back in time, and the
// primary only repeats its first answer.
TEST_F(MembersTest, ARepeatedAnswerEndsNoDoubt) {
  add_servers(3);
  const bus::ChunkLayout layout = locate(make_file("/f")).value();
  FakeServer& older = secondary(layout);
  put_in_doubt(older, layout.handle);
  for (const auto& one : servers) one->configure_replies_lost = 100;
  restart(older);
  ASSERT_TRUE(wait([&] { return older.holding(layout.handle)->version == Version{2}; }));
  kill_master(true);
  for (const auto& one : servers) one->configure_replies_lost = 0;
  older.hold(layout.handle, Version{1});
  put_in_doubt(older, layout.handle);
  ASSERT_TRUE(start_master());
  ASSERT_TRUE(wait([&] { return state_of(older.id) == "up"; }));
  ASSERT_TRUE(settled(layout.handle, 3));
  world.clock.run_for(20s);
  EXPECT_EQ(found(layout.handle).chunk.version, Version{3});
}

// I24: the whole cluster lost power. The most advanced replica counts, but only when all members are back.
TEST_F(MembersTest, I24_WithAllMembersInDoubtTheyAreSalvaged) {
  add_servers(3);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  for (const auto& one : servers) put_in_doubt(*one, layout.handle), one->die();
  kill_master(true);
  ASSERT_TRUE(start_master());
  world.clock.run_for(20s);
  restart(server(layout.primary));
  restart(secondary(layout, 0));
  world.clock.run_for(60s);
  EXPECT_EQ(locate(file).error().code, Code::unavailable) << "the third may be sound";
  EXPECT_EQ(found(layout.handle).chunk.version, Version{1});
  restart(secondary(layout, 1));
  ASSERT_TRUE(settled(layout.handle, 3, 120s));
  EXPECT_TRUE(last_order(found(layout.handle).chunk.primary).salvage);
  EXPECT_EQ(found(layout.handle).chunk.version, Version{2});
}

TEST_F(MembersTest, I24_AMissingMemberIsWaitedForTenMinutes) {
  add_servers(3);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  for (const auto& one : servers) put_in_doubt(*one, layout.handle), one->die();
  world.clock.run_for(20s);
  restart(server(layout.primary));
  restart(secondary(layout, 0));
  const Instant before = world.clock.now();
  ASSERT_TRUE(settled(layout.handle, 2, 20min));
  EXPECT_GT(world.clock.now() - before, 9min);
  EXPECT_TRUE(last_order(found(layout.handle).chunk.primary).salvage);
}

TEST_F(MembersTest, I24_ASoundMemberThatReturnsIsTheSource) {
  add_servers(3);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  FakeServer& good = secondary(layout, 1);
  for (const auto& one : servers) {
    if (one.get() != &good) put_in_doubt(*one, layout.handle);
    one->die();
  }
  world.clock.run_for(20s);
  restart(server(layout.primary));
  restart(secondary(layout, 0));
  world.clock.run_for(120s);
  restart(good);
  ASSERT_TRUE(settled(layout.handle, 3, 120s));
  EXPECT_EQ(found(layout.handle).chunk.primary, good.id);
  EXPECT_FALSE(last_order(good.id).salvage);
}

// Two of three members die and a learner replaces them. Before it is a full member, the third is in doubt as well. The
// two dead ones hold everything: nothing was acknowledged since.
class RecallTest : public MembersTest {
 protected:
  // One member stays, and the learner never finishes.
  void given_up() {
    add_servers(4);
    file = make_file("/f");
    layout = locate(file).value();
    stays = &server(layout.primary);
    stays->configure_answers.assign(1000, Code::unavailable);
    secondary(layout, 0).die();
    secondary(layout, 1).die();
    for (int tries = 0; learner == nullptr && tries < 300; ++tries) {
      (void)locate(file);
      const bus::FindChunk::Reply chunk = found(layout.handle);
      for (ServerId joins : chunk.joining) learner = &server(joins);
      world.clock.run_for(100ms);
    }
    ASSERT_NE(learner, nullptr);
    ASSERT_THAT(members(layout.handle), testing::ElementsAre(stays->id));
    ASSERT_EQ(found(layout.handle).joining.size(), 1u);
  }

  InodeId file;
  bus::ChunkLayout layout;
  FakeServer* stays = nullptr;
  FakeServer* learner = nullptr;
};

TEST_F(RecallTest, I24_ADroppedMemberIsBetterThanOneInDoubt) {
  given_up();
  put_in_doubt(*stays, layout.handle);
  stays->die();
  restart(secondary(layout, 0));
  restart(*stays);
  stays->configure_answers.clear();
  ASSERT_TRUE(settled(layout.handle, 3, 120s));
  EXPECT_EQ(found(layout.handle).chunk.primary, secondary(layout, 0).id);
  for (const auto& one : servers) {
    for (const bus::Configure& order : one->configured) EXPECT_FALSE(order.salvage);
  }
}

TEST_F(RecallTest, ADroppedMemberInDoubtIsBetterThanADiskImage) {
  given_up();
  stays->holding(layout.handle)->version = {};
  for (FakeServer* one : {stays, &secondary(layout, 0), &secondary(layout, 1)}) put_in_doubt(*one, layout.handle);
  for (FakeServer* one : {stays, &secondary(layout, 0), &secondary(layout, 1)}) restart(*one);
  stays->configure_answers.clear();
  ASSERT_TRUE(settled(layout.handle, 3, 120s));
  EXPECT_NE(found(layout.handle).chunk.primary, stays->id);
}

TEST_F(RecallTest, I24_DroppedMembersGoOnWithoutTheThird) {
  given_up();
  stays->die();
  world.clock.run_for(10s);
  restart(secondary(layout, 0));
  ASSERT_TRUE(call_until_ok(bus::LocateForWrite{file, 0, {}}));
  EXPECT_EQ(found(layout.handle).chunk.primary, secondary(layout, 0).id);
  EXPECT_THAT(members(layout.handle), Not(Contains(stays->id)));
}

// A server with a version older than the last settled one lacks what was acknowledged in that one.
TEST_F(RecallTest, I24_AStaleServerIsNotRecalled) {
  given_up();
  secondary(layout, 0).hold(layout.handle, {0});
  put_in_doubt(*stays, layout.handle);
  stays->die();
  restart(secondary(layout, 0));
  restart(*stays);
  stays->configure_answers.clear();
  world.clock.run_for(60s);
  EXPECT_FALSE(locate(file)) << "the other one may still return";
  EXPECT_THAT(members(layout.handle), Not(Contains(secondary(layout, 0).id)));
  restart(secondary(layout, 1));
  ASSERT_TRUE(call_until_ok(bus::LocateForWrite{file, 0, {}}));
  EXPECT_EQ(found(layout.handle).chunk.primary, secondary(layout, 1).id);
}

TEST_F(MembersTest, I24_TheMutantSalvagesAtOnce) {
  add_servers(3);
  ScopedMutant bug("salvage_at_once");
  kill_master();
  ASSERT_TRUE(start_master());
  restart_master();
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  for (const auto& one : servers) put_in_doubt(*one, layout.handle), one->die();
  world.clock.run_for(20s);
  restart(server(layout.primary));
  restart(secondary(layout, 0));
  EXPECT_TRUE(settled(layout.handle, 2, 60s));
}

// Two members lost power. The third has one bad block, but everything else that was acknowledged.
TEST_F(MembersTest, I24_ABadBlockIsBetterThanMembersInDoubt) {
  add_servers(3);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  FakeServer& damaged = server(layout.primary);
  for (const auto& one : servers) {
    if (one.get() != &damaged) put_in_doubt(*one, layout.handle);
    one->die();
  }
  damaged.holding(layout.handle)->damaged = true;
  world.clock.run_for(20s);
  restart(secondary(layout, 0));
  restart(secondary(layout, 1));
  restart(damaged);
  ASSERT_TRUE(call_until_ok(bus::LocateForWrite{file, 0, {}}));
  EXPECT_THAT(members(layout.handle), Contains(damaged.id));
  EXPECT_EQ(found(layout.handle).chunk.primary, damaged.id);
  for (const auto& one : servers) {
    for (const bus::Configure& order : one->configured) EXPECT_FALSE(order.salvage);
  }
  EXPECT_THAT(call(bus::ClusterStatus{}).value().codes, Contains("GFS_CHUNKS_CORRUPT"))
      << "the bad block was not repaired";
}

// Two members have bad blocks. The third has none and is away for a moment: only it may have what both lack.
TEST_F(MembersTest, C08TheMemberWithoutBadBlocksIsWaitedFor) {
  add_servers(3);
  InodeId file = make_file("/f");
  const bus::ChunkLayout layout = locate(file).value();
  FakeServer& sound = secondary(layout, 0);
  for (const auto& one : servers) {
    if (one.get() != &sound) one->holding(layout.handle)->damaged = true;
    one->die();
  }
  world.clock.run_for(20s);
  for (const auto& one : servers) {
    if (one.get() != &sound) restart(*one);
  }
  EXPECT_EQ(locate(file).error().code, Code::unavailable);
  restart(sound);
  ASSERT_TRUE(call_until_ok(bus::LocateForWrite{file, 0, {}}));
  EXPECT_THAT(members(layout.handle), Contains(sound.id));
}

// The answers of all members to the primary are newer than their reports.
TEST_F(MembersTest, I24_APrimaryThatFindsOnlyDoubtMaySalvage) {
  add_servers(3);
  bus::ChunkLayout layout = locate(make_file("/f")).value();
  for (const auto& one : servers) one->configure_answers = {Code::suspect};
  ASSERT_TRUE(call(bus::RevokeLease{layout.handle}));
  ASSERT_TRUE(settled(layout.handle, 3));
  EXPECT_TRUE(last_order(found(layout.handle).chunk.primary).salvage);
}

// I25: the first version is logged, and its primary dies before it creates the chunk.
TEST_F(MembersTest, I25_AnUnwrittenChunkGetsOtherServers) {
  add_servers(4);
  InodeId file = make_file("/f");
  for (const auto& one : servers) one->configure_replies_lost = 1;
  EXPECT_FALSE(locate(file));
  EXPECT_TRUE(call(bus::LocateForRead{file}).value().layout.empty()) << "it reads as zeros";
  ChunkHandle handle;
  for (const auto& one : servers) {
    if (!one->configured.empty()) handle = one->configured.back().handle;
  }
  bus::FindChunk::Reply chunk = found(handle);
  ASSERT_TRUE(chunk.virgin);
  server(chunk.chunk.primary).die();
  world.clock.run_for(4s);
  bus::ChunkLayout layout = call_until_ok(bus::LocateForWrite{file, 0, {}}).value();
  EXPECT_EQ(layout.members.size(), 3u);
  EXPECT_TRUE(last_order(layout.primary).virgin);
  EXPECT_TRUE(last_order(layout.primary).joining.empty()) << "there is nothing to copy";
  EXPECT_FALSE(found(layout.handle).virgin);
}

// I27: the log is an old copy, and a server that is no member holds a newer version.
TEST_F(MembersTest, I27_AnOldLogDoesNotLetOldBytesWin) {
  add_servers(4);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  auto outside = std::find_if(servers.begin(), servers.end(), [](const auto& one) { return one->held.empty(); });
  ASSERT_NE(outside, servers.end());
  (*outside)->hold(layout.handle, {9});
  restart(**outside);
  restart(server(layout.primary));
  Result<bus::ChunkLayout> refused = locate(file);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::refused);
  EXPECT_THAT(refused.error().message, HasSubstr((*outside)->id.text()));
}

// I33: goal 3, minimum 2, one of two is dead. The learner comes in and the dead one goes, in one change.
TEST_F(MembersTest, I33_LearnerInDeadOutIsOneChange) {
  add_servers(3);
  InodeId file = make_file("/f");
  bus::ChunkLayout layout = locate(file).value();
  secondary(layout, 0).die();
  world.clock.run_for(4s);
  ASSERT_EQ(locate(file).value().members.size(), 2u);
  secondary(layout, 1).die();
  world.clock.run_for(4s);
  EXPECT_EQ(locate(file).error().code, Code::not_enough_servers);
  add_servers(1);
  bus::ChunkLayout next = call_until_ok(bus::LocateForWrite{file, 0, {}}).value();
  EXPECT_EQ(next.version, Version{3});
  EXPECT_EQ(next.members.size(), 2u);
  EXPECT_EQ(next.primary, layout.primary);
  EXPECT_THAT(last_order(next.primary).joining, testing::ElementsAre(servers.back()->id));
  EXPECT_TRUE(found(layout.handle).joining.empty()) << "it is active";
}

TEST_F(MembersTest, E1_E2_LostAndRepeatedRepliesNeverDropAReplica) {
  add_servers(3);
  InodeId file = make_file("/f");
  world.network.set_faults({.loss = 0.1, .repeat = 0.3});
  bus::ChunkLayout layout = call_until_ok(bus::LocateForWrite{file, 0, {}}).value();
  for (int i = 0; i < 20; ++i) {
    for (const auto& one : servers) one->configure_replies_lost = static_cast<int>(world.random.below(2));
    (void)call(bus::RevokeLease{layout.handle});
    (void)locate(file, 0, layout.version);
  }
  world.network.clear_faults();
  ASSERT_TRUE(settled(layout.handle, 3, 120s));
  EXPECT_EQ(members(layout.handle).size(), 3u);
}

}  // namespace
}  // namespace gfs::master
