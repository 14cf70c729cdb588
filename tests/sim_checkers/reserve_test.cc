// Four servers that are four fifths full: repair and drains leave room for writers, and the operator learns beforehand
// whether a machine's data would fit on the others.
#include <gmock/gmock.h>

#include "client_cli/client/operations/machine_removal.h"
#include "master/cluster/servers/space_account.h"
#include "tests/sim/mount/scene.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::Each;
using testing::Ge;
using testing::HasSubstr;
using testing::Lt;

struct Reserve : testing::Test {
  static constexpr std::uint64_t kMiB = 1 << 20, kDisk = 40 * kMiB;

  Reserve() {
    log::set_level(log::Level::off);
    plan.keys = true;
    plan.masters = 3;
    plan.racks = 4;
    plan.chunk_size = kMiB;
    plan.journal_segment = 64 << 10;
    plan.fragment = plan.window = kMiB;
    plan.disk_capacity = kDisk;
    plan.collect_after = 10min;
    plan.quarantine_time = plan.trash = 72h;
    plan.collect_limit = 100;
    plan.deadline = 30s;
  }

  static std::string clip(int number) { return "/" + std::to_string(number); }
  Result<> put(std::string path, std::string content) {
    return world.run(ClusterTest::write(*filesystem, std::move(path), std::move(content)), 120s);
  }
  bus::Machine last_machine() {
    const std::vector<bus::Machine> all = world.run(client::list_machines(*filesystem)).value();
    return *std::ranges::find_if(
        all, [](const bus::Machine& one) { return one.server && one.server->address.contains("cs3"); });
  }
  void fill(int clips) {
    scene = std::make_unique<mounts::Scene>(world, plan);
    ASSERT_TRUE(world.run(scene->start(), 120s));
    filesystem = &scene->client();
    cluster = &scene->cluster;
    world.run_for(10s);
    for (; written < clips; world.run_for(300ms)) ASSERT_TRUE(put(clip(written++), text));
    world.run_for(2s);
  }
  // Stores files with two replicas, and loses a machine whose replicas do not all fit on the others.
  void leave_single_replicas(std::int64_t minimum) {
    fill(0);
    ASSERT_TRUE(world.run(filesystem->set_directory_policy("/", {.minimum_for_writing = minimum})));
    const auto store_twice = [this](std::string path) -> Task<> {
      const std::shared_ptr<client::File> file = co_await filesystem->open(path, client::Filesystem::Open::create, 2);
      co_await file->write(0, Bytes::of(text));
      co_await file->close();
    };
    for (; written < 128; world.run_for(300ms)) ASSERT_TRUE(world.run(store_twice(clip(written++))));
    cluster->kill_chunkserver(3);
    world.run_for(3min);
    EXPECT_GT(status().by_sound.at(1), 0U);
  }
  std::vector<std::uint64_t> free_of_running_servers() {
    std::vector<std::uint64_t> free;
    for (const bus::ServerInfo& server : world.run(filesystem->servers()).value()) {
      if (server.state == "up") free.push_back(server.free);
    }
    return free;
  }
  bus::ClusterStatus::Reply status() { return world.run(filesystem->status()).value(); }
  void expect_reserves() {
    for (int i = 0; i < 3; ++i) EXPECT_GE(kDisk - cluster->disk(i).used(), 2 * kMiB) << i;
  }
  Result<> remove_last_machine(bool force) {
    const auto progress = [this](const std::string& step) { steps += step + "\n"; };
    client::MachineRemoval removal(*filesystem, filesystem->executor(),
                                   {.name = last_machine().name, .force = force, .progress = progress});
    return world.run(removal.remove(), 5min);
  }

  SimExecutor world;
  Plan plan = plan_liveness(7, 4);
  std::unique_ptr<mounts::Scene> scene;
  client::Filesystem* filesystem = nullptr;
  Cluster* cluster = nullptr;
  std::string text = std::string(kMiB / 2, 'x'), steps;
  int written = 0, removed = 0;
};

TEST_F(Reserve, RepairLeavesItToWritersAndContinuesWhenThereIsRoom) {
  fill(82);
  EXPECT_EQ(status().health, "OK");
  EXPECT_GT(status().room.largest_missing, 0U);
  cluster->kill_chunkserver(3);
  world.run_for(120s);
  expect_reserves();
  EXPECT_THAT(status().codes, Contains("GFS_REPAIR_NEEDS_SPACE"));
  EXPECT_THAT(world.run(filesystem->diagnose())->summary, HasSubstr("MiB more free space on "));
  EXPECT_THAT(world.run(filesystem->repairs(1))->repairs.at(0).why, HasSubstr("space for writers"));
  for (; removed < 170; world.run_for(3s)) {
    ASSERT_TRUE(put(clip(written++), text)) << written;
    ASSERT_TRUE(world.run(filesystem->remove(clip(removed++))));
    ASSERT_EQ(status().by_sound.at(1), 0U);
  }
  while (written - removed > 50) ASSERT_TRUE(world.run(filesystem->remove_now(clip(removed++))));
  world.run_for(120s);
  EXPECT_EQ(status().chunks_under, 0U);
  EXPECT_EQ(status().room.missing, 0U);
}

TEST_F(Reserve, SingleReplicasUseHalfOfIt) {
  plan.chunk_size = plan.fragment = plan.window = kMiB / 8;
  leave_single_replicas(1);
  EXPECT_THAT(free_of_running_servers(), Each(AllOf(Ge(kMiB * 9 / 10), Lt(2 * kMiB))));
}

// Such a chunk gets its second member from its next configuration, and not from a copy in advance.
TEST_F(Reserve, ChunksBelowTheirMinimumUseHalfOfIt) {
  plan.chunk_size = plan.fragment = plan.window = kMiB / 4;
  leave_single_replicas(2);
  EXPECT_THAT(free_of_running_servers(), Each(AllOf(Ge(kMiB * 9 / 10), Lt(2 * kMiB))));
}

TEST(SpaceAccount, UrgentCopiesLeaveFourChunksOrTheWholeReserve) {
  const auto left_on_disk_of = [](std::uint64_t chunks) {
    const master::SpaceAccount account{.now = {.capacity = 100 * chunks, .free = 100 * chunks, .chunk = 100}};
    return (account.now.free - account.spare_when_urgent()) / 100;
  };
  EXPECT_EQ(left_on_disk_of(40), 2U);
  EXPECT_EQ(left_on_disk_of(120), 4U);
  EXPECT_EQ(left_on_disk_of(1000), 25U);
}

TEST_F(Reserve, AWriterGetsAServerThatWasFullAMomentAgo) {
  plan.racks = plan.chunkservers = 3;
  fill(1);
  const auto fill_up = [this](int server) { cluster->disk(server).set_capacity(cluster->disk(server).used()); };
  fill_up(0);
  world.run_for(2s);
  ASSERT_TRUE(put(clip(0), text + "more"));
  cluster->disk(0).set_capacity(kDisk);
  fill_up(1);
  world.run_for(2s);
  const Result<> written_again = put(clip(0), text + text);
  EXPECT_TRUE(written_again) << written_again.error().text();
}

TEST_F(Reserve, ServersThatFailedAsLearnersAreTriedAgain) {
  plan.racks = plan.chunkservers = 3;
  fill(1);
  for (const int server : {0, 1}) {
    cluster->disk(server).set_capacity(cluster->disk(server).used() + kMiB / 4);
    world.after(3s, [this, server] { cluster->disk(server).set_capacity(kDisk); });
  }
  const Instant begun = world.now();
  ASSERT_TRUE(put(clip(0), text + text));
  EXPECT_LT(world.now() - begun, 15s);
}

// The files have just been read, so their replicas stay for half a minute.
TEST_F(Reserve, AWriterWaitsBeyondItsDeadlineOnlyIfAPurgeWillMakeRoom) {
  plan.deadline = 5s;
  fill(12);
  for (int i = 0; i < written; ++i) ASSERT_TRUE(world.run(ClusterTest::read(*filesystem, clip(i))));
  for (int i = 0; i < 4; ++i) cluster->disk(i).set_capacity(cluster->disk(i).used() + kMiB / 2);
  world.run_for(2s);
  const Instant begun = world.now();
  EXPECT_FALSE(put("/early", text));
  EXPECT_LT(world.now() - begun, 6s);
  while (removed < written) ASSERT_TRUE(world.run(filesystem->remove_now(clip(removed++))));
  const Result<> stored = put("/late", text);
  EXPECT_TRUE(stored) << stored.error().text();
  EXPECT_GT(world.now() - begun, 20s);
}

TEST_F(Reserve, AWriterThatHasWaitedIsNotRefusedWhenOtherServersGetRoomFirst) {
  plan.deadline = 5s;
  fill(12);
  ASSERT_TRUE(world.run(filesystem->create_snapshot(clip(0), "/copy")));
  const std::shared_ptr<client::File> file =
      world.run(filesystem->open(clip(0), client::Filesystem::Open::create)).value();
  const auto members = world.run(filesystem->chunks(clip(0)))->at(0).members;
  for (removed = 1; removed < written; ++removed) ASSERT_TRUE(world.run(ClusterTest::read(*filesystem, clip(removed))));
  for (removed = 1; removed < written; ++removed) ASSERT_TRUE(world.run(filesystem->remove_now(clip(removed))));
  for (int i = 0; i < 4; ++i) {
    const auto is_here = [i](const auto& one) { return one.address.contains(fmt::format("cs{}", i)); };
    const bool is_late = is_here(members.at(0)) || is_here(members.at(1));
    cluster->disk(i).set_capacity(cluster->disk(i).used() + kMiB / 4);
    world.after(is_late ? 13500ms : 12s, [this, i] { cluster->disk(i).set_capacity(kDisk); });
  }
  world.run_for(2s);
  const Result<> changed = world.run(file->write(0, Bytes::of(std::string("new"))), 120s);
  EXPECT_TRUE(changed) << changed.error().text();
}

TEST_F(Reserve, AWriterThatNeedsNoSpaceDoesNotWaitForAPurge) {
  fill(12);
  const std::shared_ptr<client::File> file =
      world.run(filesystem->open(clip(0), client::Filesystem::Open::create)).value();
  ASSERT_TRUE(world.run(file->write(0, Bytes::of(std::string("old")))) && world.run(file->sync()));
  for (removed = 1; removed < written; ++removed) ASSERT_TRUE(world.run(ClusterTest::read(*filesystem, clip(removed))));
  for (int i = 0; i < 4; ++i) cluster->disk(i).set_capacity(cluster->disk(i).used() + kMiB * 3 / 4);
  for (removed = 1; removed < written; ++removed) ASSERT_TRUE(world.run(filesystem->remove_now(clip(removed))));
  world.run_for(2s);
  ASSERT_TRUE(world.run(filesystem->revoke_lease(world.run(filesystem->chunks(clip(0)))->at(0).handle)));
  const Instant begun = world.now();
  ASSERT_TRUE(world.run(file->write(0, Bytes::of(std::string("new")))) && world.run(file->sync(), 120s));
  EXPECT_LT(world.now() - begun, 5s);
}

TEST_F(Reserve, AMachineInMaintenanceRaisesNoAlarmAboutSpace) {
  fill(82);
  const ServerId server = last_machine().server.value_or(bus::ServerInfo()).server;
  ASSERT_TRUE(
      world.run(filesystem->mark_server({.server = server, .mark = bus::ServerMark::maint, .for_ms = 600'000})));
  cluster->kill_chunkserver(3);
  world.run_for(60s);
  EXPECT_EQ(status().room.missing, 0U);
}

TEST_F(Reserve, AServerWithoutAWritableDiskTakesNoCopiesInTheForecast) {
  fill(20);
  EXPECT_FALSE(status().room.too_few_servers);
  for (const int server : {0, 1}) cluster->disk(server).set_faults({.read_only = true});
  world.run_for(2min);
  EXPECT_TRUE(status().room.too_few_servers);
}

TEST_F(Reserve, RepairCountsTheTrashAsFree) {
  fill(82);
  while (removed < 30) ASSERT_TRUE(world.run(filesystem->remove(clip(removed++))));
  EXPECT_EQ(status().room.largest_missing, 0U);
  cluster->kill_chunkserver(3);
  world.run_for(10min);
  EXPECT_EQ(status().chunks_under, 0U);
  expect_reserves();
}

TEST_F(Reserve, ARemovalThatDoesNotFitNeedsForce) {
  fill(82);
  const Result<> refused = remove_last_machine(false);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::refused);
  EXPECT_THAT(refused.error().message, HasSubstr("MiB of replicas, but have only"));
  EXPECT_EQ(status().drain, 0U);
  const Result<> forced = remove_last_machine(true);
  ASSERT_TRUE(forced) << forced.error().text();
  EXPECT_THAT(steps, HasSubstr("warning: without"));
  expect_reserves();
  EXPECT_TRUE(put("/new", text));
}

TEST_F(Reserve, ANewLeaderCountsALargeTableBeforeItAllowsARemoval) {
  fill(82);
  ASSERT_TRUE(world.run(filesystem->make_directory("/photos")));
  std::vector<client::Filesystem::SmallFile> photos;
  for (int i = 0; i < 100; ++i) photos.push_back({"/photos" + clip(i), Bytes::of(std::string("photo")), {}});
  ASSERT_TRUE(world.run(filesystem->store_small(std::move(photos))));
  for (int i = 0; i < 8; ++i) {  // each copy doubles their number
    ASSERT_TRUE(world.run(filesystem->create_snapshot("/photos", "/copy")));
    ASSERT_TRUE(world.run(filesystem->rename("/copy", fmt::format("/photos/copy{}", i))));
  }
  const bus::AskStop ask{{last_machine().server.value_or(bus::ServerInfo()).server}};
  const int old_leader = cluster->leader();
  cluster->kill_master(old_leader);
  ASSERT_TRUE(world.run_until([&] { return cluster->leader() >= 0 && cluster->leader() != old_leader; }, 30s));
  for (int i = 0; i < 5; ++i, world.run_for(100ms))
    EXPECT_GT(world.run(scene->ask_master(ask))->missing_bytes, 0U) << i;
}

TEST_F(Reserve, ADrainThatLacksSpaceSaysSo) {
  fill(82);
  const ServerId server = last_machine().server.value_or(bus::ServerInfo()).server;
  ASSERT_TRUE(world.run(filesystem->mark_server({.server = server, .mark = bus::ServerMark::drain})));
  world.run_for(60s);
  expect_reserves();
  EXPECT_THAT(world.run(filesystem->repairs(1))->repairs.at(0).why, HasSubstr("space for writers"));
  EXPECT_THAT(world.run(filesystem->diagnose())->summary, HasSubstr("the drain needs"));
}

TEST_F(Reserve, ARemovalThatFitsKeepsAllReplicas) {
  fill(60);
  EXPECT_EQ(status().room.largest_missing, 0U);
  EXPECT_FALSE(status().room.too_few_servers);
  const Result<> done = remove_last_machine(false);
  ASSERT_TRUE(done) << done.error().text();
  EXPECT_EQ(status().chunks_under, 0U);
  EXPECT_TRUE(status().room.too_few_servers);
}

TEST_F(Reserve, AWriteBehindASnapshotWaitsForSpace) {
  fill(1);
  ASSERT_TRUE(world.run(filesystem->create_snapshot(clip(0), "/copy")));
  for (int i = 0; i < 4; ++i) {
    cluster->disk(i).set_capacity(cluster->disk(i).used() + kMiB / 4);
    world.after(8s, [this, i] { cluster->disk(i).set_capacity(kDisk); });
  }
  world.run_for(2s);
  const Result<> changed = put(clip(0), "new");
  EXPECT_TRUE(changed) << changed.error().text();
}

TEST_F(Reserve, ABurstOfTinyChunksIsCollectedWithoutAnOperator) {
  plan.collect_after = 2min;
  fill(0);
  for (int i = 0; i < 500; ++i) {
    ASSERT_TRUE(put("/status", "step"));
    ASSERT_TRUE(world.run(filesystem->truncate("/status", 0)));
  }
  world.run_for(5min);
  EXPECT_EQ(status().health, "OK");
  EXPECT_GE(status().quarantined, 3U * 499);
}

}  // namespace
}  // namespace gfs::sim
