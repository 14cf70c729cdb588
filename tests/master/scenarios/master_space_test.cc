// When disks fill up, health warns before writes fail, deleted data is purged early, and full members are dropped.
#include <string>

#include "bus/messages/client/mount.h"
#include "bus/messages/monitoring.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::HasSubstr;
using testing::Not;

constexpr std::uint64_t kMiB = 1 << 20, kGiB = 1 << 30;

class SpaceTest : public ChunksTest {
 protected:
  void start_servers(int count) {
    add_servers(count);
    for (const auto& one : servers) one->capacity = 1000 * kGiB;
    set_free(500 * kGiB);
  }
  void set_free(std::uint64_t bytes) {
    for (const auto& one : servers) one->free = bytes;
    world.clock.run_for(2s);  // until the next heartbeat
  }
  void set_free(int server, std::uint64_t bytes) {
    servers[server]->free = bytes;
    world.clock.run_for(2s);
  }
  std::vector<std::string> codes() { return call(bus::ClusterStatus{}).value().codes; }
  std::size_t trash() { return call(bus::ListTrash{}).value().items.size(); }
};

TEST_F(SpaceTest, HealthTellsBeforeAndWhenDisksAreFull) {
  start_servers(3);
  EXPECT_THAT(codes(), Not(Contains(HasSubstr("FULL"))));
  set_free(0, 40 * kGiB);
  EXPECT_THAT(codes(), AllOf(Contains("GFS_SERVERS_NEARLY_FULL"), Not(Contains(HasSubstr("CLUSTER")))));
  set_free(1, 40 * kGiB);
  EXPECT_THAT(codes(), Contains("GFS_CLUSTER_NEARLY_FULL")) << "soon only one of three has room";
  EXPECT_TRUE(locate(make_file("/a")));
  set_free(0, 10 * kMiB);
  EXPECT_THAT(codes(), AllOf(Contains("GFS_SERVERS_FULL"), Not(Contains("GFS_CLUSTER_FULL"))));
  EXPECT_TRUE(locate(make_file("/b")));
  set_free(1, 10 * kMiB);
  EXPECT_THAT(codes(), Contains("GFS_CLUSTER_FULL"));
  EXPECT_EQ(call(bus::ClusterStatus{}).value().health, "ERROR");
  const Result<bus::ChunkLayout> refused = locate(make_file("/c"));
  ASSERT_EQ(refused.error().code, Code::not_enough_servers) << "a client tries again: deleted data may give way";
  EXPECT_THAT(refused.error().message, HasSubstr("2 are full"));
  ASSERT_EQ(refused.error().why.size(), 2u);
  EXPECT_EQ(refused.error().why[0].code, Code::no_space);
}

TEST_F(SpaceTest, CodesDoNotFlickerWhileADiskHoversAtTheLimit) {
  start_servers(3);
  set_free(0, 63 * kMiB);
  for (int i = 0; i < 5; ++i) {
    set_free(0, 65 * kMiB);
    EXPECT_THAT(codes(), Contains("GFS_SERVERS_FULL"));
    set_free(0, 63 * kMiB);
  }
  set_free(0, 500 * kGiB);
  EXPECT_THAT(codes(), Not(Contains(HasSubstr("FULL"))));
}

// A disk that takes no writes is bad, not full.
TEST_F(SpaceTest, ABadDiskIsNotAFullOne) {
  start_servers(3);
  servers[0]->disks = {{.name = "/a", .state = bus::DiskState::read_only, .capacity = kGiB},
                       {.name = "/b", .capacity = 1000 * kGiB, .free = 500 * kGiB}};
  world.clock.run_for(2s);
  EXPECT_THAT(codes(), AllOf(Contains("GFS_DISKS_BAD"), Not(Contains(HasSubstr("FULL")))));
  servers[0]->disks[0] = {.name = "/a", .full = true, .capacity = kGiB};
  world.clock.run_for(2s);
  EXPECT_THAT(codes(), Contains("GFS_SERVERS_FULL"));
}

TEST_F(SpaceTest, TheRemainsOfTwoDisksDoNotAddUp) {
  start_servers(3);
  const InodeId file = make_file("/f");
  for (const auto& one : servers)
    one->disks = {{.name = "/a", .capacity = kGiB, .free = 40 * kMiB},
                  {.name = "/b", .capacity = kGiB, .free = 40 * kMiB}};
  set_free(80 * kMiB);
  EXPECT_FALSE(locate(file));
  EXPECT_EQ(call(bus::MountLook{.inode = file}).value().record.room, 0U);
  EXPECT_THAT(codes(), Contains("GFS_CLUSTER_FULL"));
}

TEST_F(SpaceTest, TheMastersDiskIsWatchedToo) {
  world.platter.set_capacity(world.platter.used() + 20 * kMiB);
  ASSERT_TRUE(wait([&] { return std::ranges::count(codes(), "GFS_MASTER_DISK_NEARLY_FULL") == 1; }, 20s));
  EXPECT_TRUE(call(bus::MakeDirectory{"/d"})) << "before changes fail";
  world.platter.set_capacity(std::uint64_t{1} << 40);
  EXPECT_TRUE(wait([&] { return std::ranges::count(codes(), "GFS_MASTER_DISK_NEARLY_FULL") == 0; }, 20s));
}

TEST_F(SpaceTest, TheOldestOfTheTrashGivesWayAsFarAsNeeded) {
  start_servers(3);
  for (int i = 0; i < 6; ++i) {
    const std::string path = "/" + std::to_string(i);
    const InodeId file = make_file(path);
    if (i > 0) ASSERT_TRUE(locate(file));
    if (i > 0) ASSERT_TRUE(call(bus::SetSize{file, 60 * kMiB}));
    ASSERT_TRUE(call(bus::Remove{path}));
    world.clock.run_for(1s);
  }
  world.clock.run_for(1min);
  EXPECT_EQ(trash(), 6u) << "there is room";
  set_free(80 * kGiB - 100 * kMiB);
  ASSERT_TRUE(wait([&] { return trash() == 4; }, 5s));
  world.clock.run_for(5s);
  const bus::ListTrash::Reply left = call(bus::ListTrash{}).value();
  ASSERT_EQ(left.items.size(), 4u) << "what it freed is not back yet";
  EXPECT_EQ(left.items[0].path, "/0") << "it has no chunks, so it frees nothing";
  EXPECT_EQ(left.items[1].path, "/3") << "the oldest went first";
  set_free(90 * kGiB);
  world.clock.run_for(1min);
  EXPECT_EQ(trash(), 4u);
}

TEST_F(SpaceTest, ThePurgeStaysAheadOfTheWriters) {
  start_servers(3);
  const auto store = [this](const std::string& path) {
    const InodeId file = make_file(path);
    EXPECT_TRUE(locate(file) && call(bus::SetSize{file, 60 * kMiB}));
  };
  for (const std::string path : {"/1", "/2"}) {
    store(path);
    ASSERT_TRUE(call(bus::Remove{path}));
  }
  world.clock.run_for(1min);
  set_free(0, 80 * kGiB + 10 * kMiB);
  world.clock.run_for(1min);
  EXPECT_EQ(trash(), 2U);
  store("/new");
  world.clock.run_for(1min);
  EXPECT_EQ(trash(), 1U);
}

TEST_F(SpaceTest, OnlyTrashThatGainsAReplicaGivesWayForOneFullServer) {
  start_servers(3);
  const auto make_trash = [&](const std::string& path) {
    const InodeId file = make_file(path);
    EXPECT_TRUE(locate(file));
    EXPECT_TRUE(call(bus::SetSize{file, 60 * kMiB}));
    EXPECT_TRUE(call(bus::Remove{path}));
  };
  make_trash("/everywhere");
  set_free(0, 0);
  world.clock.run_for(1min);
  EXPECT_EQ(trash(), 1U) << "no chunk would fit there afterwards";
  make_trash("/elsewhere");
  world.clock.run_for(1min);
  const bus::ListTrash::Reply left = call(bus::ListTrash{}).value();
  ASSERT_EQ(left.items.size(), 1U);
  EXPECT_EQ(left.items[0].path, "/elsewhere");
}

TEST_F(SpaceTest, StatusSaysWhereTheSpaceIs) {
  start_servers(3);
  for (const std::string path : {"/live", "/trashed", "/old"}) {
    const InodeId file = make_file(path);
    ASSERT_TRUE(locate(file));
    ASSERT_TRUE(call(bus::SetSize{file, path.size() * kMiB}));
  }
  ASSERT_TRUE(call(bus::SetSize{make_file("/sparse"), 50 * kMiB}));
  ASSERT_TRUE(call(bus::CreateSnapshot{"/live", "/clone"}));
  ASSERT_TRUE(call(bus::CreateSnapshot{"/old", "/kept"}));
  for (const std::string path : {"/trashed", "/sparse", "/clone", "/old"}) ASSERT_TRUE(call(bus::Remove{path}));
  for (const auto& one : servers) one->capacity = 500 * kGiB + 100 * kMiB;
  set_free(500 * kGiB);
  const bus::ClusterStatus::Space space = call(bus::ClusterStatus{}).value().space;
  EXPECT_EQ(space.files + space.trash + space.other, 300 * kMiB);
  EXPECT_EQ(space.files, 27 * kMiB);
  EXPECT_EQ(space.trash, 24 * kMiB) << "holes and shared chunks free nothing";
  set_free(kMiB);
  EXPECT_THAT(call(bus::Diagnose{}).value().advice, HasSubstr("Other data"));
}

// After a long outage, a server has more stale replicas than it may quarantine at once. The others must not fill up.
TEST_F(SpaceTest, TheTrashGivesWayWhileOneServerOfThreeRefusesGarbage) {
  settings.collect_after = 10s;
  restart_master();
  start_servers(3);
  const auto make = [&](const std::string& path) {
    const InodeId file = make_file(path);
    EXPECT_TRUE(locate(file));
    EXPECT_TRUE(call(bus::SetSize{file, 60 * kMiB}));
    for (const auto& one : servers) one->held.back().length = 60 * kMiB;
  };
  const auto all_asked = [&] {
    return std::ranges::none_of(servers, [](const auto& one) { return one->collected.empty(); });
  };
  servers[0]->collect_answer = bus::CollectChunks::Done::refused;
  make("/gone");
  ASSERT_TRUE(call(bus::Remove{"/gone", false, true}));
  ASSERT_TRUE(wait(all_asked, 60s));
  make("/old");
  ASSERT_TRUE(call(bus::Remove{"/old"}));
  set_free(80 * kGiB - 100 * kMiB);
  EXPECT_TRUE(wait([&] { return trash() == 0; }, 10s));

  for (const auto& one : servers) {
    one->collect_answer = bus::CollectChunks::Done::refused;
    one->collected.clear();
  }
  ASSERT_TRUE(wait(all_asked, 2min));
  make("/kept");
  ASSERT_TRUE(call(bus::Remove{"/kept"}));
  world.clock.run_for(1min);
  EXPECT_EQ(trash(), 1u) << "it would free nothing";
}

TEST_F(SpaceTest, ANewLeaderKeepsTheTrashIfGarbageCoversTheShortage) {
  start_servers(3);
  for (const std::string path : {"/trashed", "/gone"}) {
    const InodeId file = make_file(path);
    ASSERT_TRUE(locate(file) && call(bus::SetSize{file, 60 * kMiB}));
    for (const auto& one : servers) one->held.back().length = 60 * kMiB;
    ASSERT_TRUE(call(bus::Remove{path, false, path == "/gone"}));
  }
  world.clock.run_for(1min);
  for (const auto& one : servers) one->free = 80 * kGiB - 10 * kMiB;
  restart_master();
  world.clock.run_for(20s);
  EXPECT_EQ(trash(), 1U);
  set_free(40 * kGiB);
  EXPECT_TRUE(wait([&] { return trash() == 0; }, 30s));
}

TEST_F(SpaceTest, RefusedTinyGarbageDoesNotStopThePurgeOfTheTrash) {
  settings.collect_after = 10s;
  restart_master();
  start_servers(3);
  for (const auto& one : servers) one->collect_answer = bus::CollectChunks::Done::refused;
  ASSERT_TRUE(locate(make_file("/status")));
  for (const auto& one : servers) one->held.back().length = 9;
  ASSERT_TRUE(call(bus::Remove{"/status", false, true}));
  world.clock.run_for(30s);
  ASSERT_THAT(call(bus::ClusterStatus{}).value().codes, testing::Contains("GFS_COLLECTION_REFUSED"));
  const InodeId clip = make_file("/clip");
  ASSERT_TRUE(locate(clip) && call(bus::SetSize{clip, 60 * kMiB}) && call(bus::Remove{"/clip"}));
  set_free(80 * kGiB - 100 * kMiB);
  EXPECT_TRUE(wait([&] { return trash() == 0; }, 10s));
}

// With one full disk of three, the others continue, and the full server's membership does not flap.
TEST_F(SpaceTest, AFullMemberLeavesAndStaysAwayWhileItHovers) {
  start_servers(3);
  const InodeId file = make_file("/f");
  const bus::ChunkLayout layout = locate(file).value();
  FakeServer& full = server(layout.primary);
  full.free = 0;
  world.clock.run_for(2s);
  EXPECT_EQ(report_failure(layout, full.id, true, Code::no_space), Version{2});
  EXPECT_NE(locate(file).value().primary, full.id);
  for (int i = 0; i < 60; ++i) {
    full.free = i % 2 == 0 ? 70 * kMiB : 0;
    world.clock.run_for(5s);
  }
  EXPECT_EQ(found(layout.handle).chunk.version, Version{2});
  EXPECT_EQ(members(layout.handle).size(), 2u);
  full.free = 500 * kGiB;
  EXPECT_TRUE(settled(layout.handle, 3, 5min)) << "it has room again";
}

TEST_F(SpaceTest, AFullMemberIsReplacedWhereAnotherServerHasRoom) {
  start_servers(4);
  const bus::ChunkLayout layout = locate(make_file("/f")).value();
  server(layout.primary).free = 0;
  world.clock.run_for(2s);
  EXPECT_EQ(report_failure(layout, layout.primary, true, Code::no_space), Version{2});
  ASSERT_TRUE(settled(layout.handle, 3, 2min));
  EXPECT_THAT(members(layout.handle), Not(Contains(layout.primary)));
}

// All disks are equally full, so dropping members would not help.
TEST_F(SpaceTest, AFullMemberStaysWhereNoOtherHasRoom) {
  start_servers(3);
  const bus::ChunkLayout layout = locate(make_file("/f")).value();
  set_free(kMiB);
  EXPECT_EQ(report_failure(layout, layout.primary, true, Code::no_space), Version{});
  EXPECT_EQ(members(layout.handle).size(), 3u);
}

}  // namespace
}  // namespace gfs::master
