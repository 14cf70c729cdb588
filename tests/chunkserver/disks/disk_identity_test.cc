// A chunkserver recognizes its disks: one that is missing is used when it returns, and a wrong directory is never used.
#include <gmock/gmock.h>

#include "bus/messages/cluster/garbage_collection.h"
#include "chunkserver/disks/disk_label.h"
#include "tests/chunkserver/disks/disks_fixture.h"

namespace gfs::chunkserver {
namespace {

using bus::DiskState;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(DisksTest, C14_ServerStopsWithoutItsFirstDirectory) {
  start_with(1, 2);
  set_faults(0, 0, [](SimDisk::Faults& faults) { faults.fail_all = true; });
  world.run_for(10s);
  EXPECT_TRUE(fatal(0));
}

TEST_F(DisksTest, HeartbeatsDoNotHideThatTheFirstDiskIsUnmounted) {
  start_with(1, 2);
  for (const std::string& path : disk(0, 0).files()) disk(0, 0).lose_file(path);
  world.run_for(10s);
  EXPECT_TRUE(fatal(0));
}

TEST_F(DisksTest, C14_DiskMissingAtStartIsReportedAndUsedLater) {
  start_with(1, 2);
  disk(0, 1).set_capacity(1ull << 41);
  world.run_for(2s);
  make_chunks(0, 1, 2);
  nodes[0]->kill();
  std::unique_ptr<SimDisk> away = std::move(nodes[0]->more[0]);
  start_again();
  ASSERT_TRUE(until_told(1, DiskState::failed, 5s));
  EXPECT_THAT(told(1).reason, HasSubstr("no such directory"));
  EXPECT_THAT(last_report(), IsEmpty());
  EXPECT_FALSE(told(1).disk.nil());
  // It is also reported if no --data names it.
  nodes[0]->kill();
  nodes[0]->more.clear();
  start_again();
  ASSERT_TRUE(until_told(1, DiskState::failed, 5s));
  EXPECT_EQ(told(1).name, "disk1");
  EXPECT_THAT(told(1).reason, HasSubstr("--forget-disk"));
  nodes[0]->kill();
  nodes[0]->more.push_back(std::move(away));
  start_again();
  ASSERT_TRUE(until_told(1, DiskState::ok, 5s));
  EXPECT_EQ(*read(0, 1), "text 2");
}

TEST_F(DisksTest, C14_EmptyDirectoryDoesNotReplaceKnownDisk) {
  start_with(1, 2);
  nodes[0]->kill();
  std::unique_ptr<SimDisk> away = std::exchange(nodes[0]->more[0], std::make_unique<SimDisk>(world, 77));
  start_again();
  ASSERT_TRUE(until_told(1, DiskState::failed, 5s));
  EXPECT_THAT(told(1).reason, HasSubstr("not mounted"));
  EXPECT_THAT(disk(0, 1).files(), IsEmpty()) << "it may be an empty mount point";
  Settings settings;
  settings.forget_disks = {"disk1"};
  start_again(settings);
  ASSERT_TRUE(until_told(1, DiskState::ok, 5s));
  start_again();
  ASSERT_TRUE(until_told(1, DiskState::ok, 5s));
}

TEST_F(DisksTest, C14_ReturningDiskIsUsedAndNewerReplicasWin) {
  start_with(2, 2);
  disk(0, 1).set_capacity(1ull << 41);
  world.run_for(2s);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  ASSERT_TRUE(write({0, 1}, 1, 0, "older"));
  ASSERT_TRUE(lies_on(chunk.value, 0, 1));
  set_faults(0, 1, [](SimDisk::Faults& faults) { faults.fail_all = true; });
  const auto state = [&](DiskState wanted) {
    return [this, wanted] { return master.last_beat.server == id_of(0) && told(1).state == wanted; };
  };
  ASSERT_TRUE(until(state(DiskState::failed), 10s));
  bus::Configure next = configuration(2, {1, 0}, false);
  next.joining = {id_of(0)};
  Result<bus::Configure::Reply> active = configure(next);
  ASSERT_TRUE(active) << active.error().text();
  ASSERT_TRUE(write({1, 0}, 2, 0, "newer"));
  ASSERT_TRUE(lies_on(chunk.value, 0, 0));
  set_faults(0, 1, [](SimDisk::Faults& faults) { faults.fail_all = false; });
  ASSERT_TRUE(until(state(DiskState::ok), 60s));
  EXPECT_EQ(*read(0, 2), "newer");
  const auto put_away = [&] {
    bus::ListQuarantine ask;
    Result<bus::ListQuarantine::Reply> away =
        world.run(master.endpoint.call(bus::Peer(master.peers.at(id_of(0))), std::move(ask)));
    return away && away->entries.size() == 1 && away->entries[0].version == Version{1} &&
           away->entries[0].why == bus::Garbage::stale;
  };
  EXPECT_TRUE(until(put_away, 5min));
  EXPECT_FALSE(lies_on(chunk.value, 0, 1));
  EXPECT_EQ(*read(0, 2), "newer");
  expect_equal({0, 1});
}

TEST_F(DisksTest, C15_DiskOfAnotherServerIsNamedAndLeftAlone) {
  start_with(2, 2);
  const std::string own = id_of(0).text(), other = id_of(1).text();
  nodes[0]->kill();
  nodes[1]->kill();
  std::swap(nodes[0]->more[0], nodes[1]->more[0]);
  const auto before = contents(disk(0, 1));
  start_again();
  ASSERT_TRUE(until_told(1, DiskState::failed, 5s));
  EXPECT_THAT(told(1).reason, HasSubstr("is a disk of server " + other));
  EXPECT_THAT(told(1).reason, HasSubstr(own));
  make_chunks(0, 1, 2);
  world.run_for(2min);
  EXPECT_EQ(told(1).state, DiskState::failed);
  EXPECT_EQ(on(0, 0, 2).size(), 2u);
  EXPECT_TRUE(contents(disk(0, 1)) == before);
  EXPECT_EQ(told(1).owner, id_of(1));
  for (const std::string& path : disk(0, 1).files()) disk(0, 1).lose_file(path);
  EXPECT_TRUE(until([this] { return told(1).owner.nil(); }, 2min)) << "the disk has been taken out";
}

TEST_F(DisksTest, ACopyOfAServersOwnDiskPreventsItsStart) {
  start_with(1, 3);
  nodes[0]->kill();
  disk(0, 2).restore(disk(0, 1).image());
  Result<> started = nodes[0]->start();
  ASSERT_FALSE(started) << "either of them may be the current one";
  EXPECT_EQ(started.error().code, Code::conflict);
}

TEST_F(DisksTest, C15_DiskOfAnotherClusterIsNamedAndLeftAlone) {
  start_with(1, 2);
  nodes[0]->kill();
  NodeExecutor node(world);
  {
    std::unique_ptr<Disk> mounted = disk(0, 1).mount(node);
    DiskLabel label = world.run(load_disk_label(*mounted)).value().value();
    EXPECT_EQ(label.cluster, cluster);
    label.cluster = ClusterId::random(random);
    ASSERT_TRUE(world.run(save_disk_label(*mounted, label)));
  }
  const auto before = contents(disk(0, 1));
  start_again();
  ASSERT_TRUE(until_told(1, DiskState::failed, 5s));
  EXPECT_THAT(told(1).reason, HasSubstr("belongs to cluster"));
  world.run_for(2min);
  EXPECT_TRUE(contents(disk(0, 1)) == before);
}

TEST_F(DisksTest, C15_FurtherDiskCannotBeTheFirstOne) {
  start_with(1, 2);
  nodes[0]->kill();
  NodeExecutor node(world);
  std::unique_ptr<Disk> mounted = disk(0, 1).mount(node);
  Random other(3);
  bus::SimBus bus(network, node, "other");
  Settings settings;
  settings.masters = {kMasterAddress};
  settings.listen = {"tcp://other:7510", "tcp://other:7511", {}};
  ChunkServer server(node, other, bus, *mounted, settings);
  Result<> started = world.run(server.start());
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Code::conflict) << started.error().text();
}

TEST_F(DisksTest, IncompleteAndNewerLabelsAreRefused) {
  DiskLabel label{ServerId::random(random), cluster, DiskId::random(random)};
  std::string bytes = encode_disk_label(label);
  EXPECT_EQ(decode_disk_label(Bytes::of(bytes)).value().disk, label.disk);
  EXPECT_EQ(decode_disk_label(Bytes::of(bytes.substr(0, 30))).error().code, Code::corrupt);
  std::string damaged = bytes;
  damaged[20] ^= 1;
  EXPECT_EQ(decode_disk_label(Bytes::of(damaged)).error().code, Code::corrupt);
  bytes[8] = 2;
  EXPECT_EQ(decode_disk_label(Bytes::of(bytes)).error().code, Code::wrong_version);
  const std::string list = encode_known_disks({{label.disk, "/mnt/a\nb"}, {label.disk, ""}});
  EXPECT_EQ(decode_known_disks(Bytes::of(list)).value()[0].name, "/mnt/a\nb");
  for (std::size_t size = 1; size < list.size(); ++size)
    EXPECT_FALSE(decode_known_disks(Bytes::of(list.substr(0, size))));
}

}  // namespace
}  // namespace gfs::chunkserver
