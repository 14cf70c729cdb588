// Damaged files and full disks of masters, in the cases that the simulator's fault matrix does not have.
#include "base/disk/small_file.h"
#include "bus/messages/cluster/masters.h"
#include "bus/messages/cluster/shadow_master.h"
#include "bus/messages/monitoring.h"
#include "master/log/consensus/mending.h"
#include "master/log/events/event_block.h"
#include "master/log/recovery/log_repair.h"
#include "tests/master/master_group_fixture.h"
#include "tests/sim/environment/sim_file_fault.h"

namespace gfs::master {
namespace {

class MasterDamageTest : public MasterGroupTest {
 protected:
  void damage_all(Node& node, std::string_view prefix, FileFault fault) {
    int damaged = 0;
    for (const std::string& path : node.platter.files())
      damaged += path.starts_with(prefix) && damage_file(node.platter, {path, fault}, world.random) ? 1 : 0;
    ASSERT_GT(damaged, 0) << prefix;
  }
  template <class M>
  Result<typename M::Reply> call_as_master(const Node& node, M message) {
    bus::SimBus peer(world.network, world.clock, "peer");
    bus::Endpoint endpoint(world.clock, world.random, peer, {.role = bus::kMaster, .program = "test"});
    endpoint.set_cluster(client->cluster());
    return world.clock.run(endpoint.call(bus::Peer::at(node.address), std::move(message)));
  }
  bool has_code(std::string_view code) {
    const auto status = ask(bus::ClusterStatus{});
    return status && std::ranges::count(status->codes, code) > 0;
  }
  // Returns how many files were created before the first failure.
  int fill_log(int most) {
    int made = 0;
    while (made < most && ask(bus::CreateFile{fmt::format("/{:0200}", world.random.next())})) ++made;
    return made;
  }
};

TEST_F(MasterDamageTest, ASingleMasterReplacesItsFilesFromMemory) {
  make_group(1);
  for (const FileFault fault : {FileFault::junk, FileFault::deleted, FileFault::read_error}) {
    const std::string path = fmt::format("/{}", std::to_underlying(fault));
    ASSERT_TRUE(ask(bus::CreateFile{path}) && call(nodes[0]->address, bus::Checkpoint{}));
    damage_all(*nodes[0], "log/", fault);
    damage_all(*nodes[0], "checkpoint/", fault);
    world.clock.run_for(1min);
    EXPECT_FALSE(has_code("GFS_DISKS_BAD"));
    kill(*nodes[0], true);
    ASSERT_TRUE(start(*nodes[0], false));
    EXPECT_TRUE(has(nodes[0]->address, path));
  }
}

TEST_F(MasterDamageTest, AnEmptyMountPointIsReportedInsteadOfRepaired) {
  make_group();
  world.clock.run_for(5s);
  damage_all(*nodes[2], "", FileFault::deleted);
  world.clock.run_for(1min);
  EXPECT_EQ(nodes[2]->platter.files(), std::vector<std::string>());
  EXPECT_TRUE(has_code("GFS_DISKS_BAD"));
}

TEST_F(MasterDamageTest, ADamagedCheckpointIsReplacedInsteadOfShipped) {
  base.log_segment = 1 << 10;
  make_group(2);
  for (int i = 0; i < 2; ++i) ASSERT_TRUE(fill_log(10) == 10 && call(nodes[0]->address, bus::Checkpoint{}));
  world.clock.run_for(5s);
  damage_all(*nodes[0], "checkpoint/", FileFault::junk);
  EXPECT_FALSE(call_as_master(*nodes[0], bus::FetchCheckpoint{}));
  ASSERT_TRUE(start(*nodes[2], false, nodes[0]->address));
  EXPECT_TRUE(wait([&] { return voters() == 3; }, 15s));
}

TEST_F(MasterDamageTest, LostEventsComeBackFromAnotherMaster) {
  make_group();
  for (const bool restarts : {false, true}) {
    ASSERT_EQ(fill_log(3), 3);
    Node& node = *leader();
    ASSERT_TRUE(call(node.address, bus::Checkpoint{}));
    damage_all(node, "events/", FileFault::emptied);
    for (const bool now : {restarts, true}) {
      if (now) kill(node);
      ASSERT_TRUE(!now || start(node, false));
      world.clock.run_for(45s);
      const auto oldest = call_as_master(node, bus::FetchEvents{});
      ASSERT_TRUE(oldest);
      const Result<EventBlock> block = decode_event_block(oldest->payload);
      ASSERT_TRUE(block);
      EXPECT_EQ(block->from.index, 0u);
    }
  }
}

TEST_F(MasterDamageTest, AMemberWhoseLogWasCutByHandRejoins) {
  make_group();
  ASSERT_EQ(fill_log(20), 20);
  kill(*nodes[2]);
  {
    const std::unique_ptr<Disk> disk = nodes[2]->platter.mount(world.clock);
    ASSERT_TRUE(world.clock.run(cut_log(*disk, world.random, world.clock.run(plan_log_cut(*disk, 15)).value())));
  }
  ASSERT_TRUE(start(*nodes[2], false));
  world.clock.run_for(10s);
  EXPECT_EQ(voters(), 3u);
  EXPECT_EQ(ask(bus::ClusterStatus{}).value().files, 20u);
}

TEST_F(MasterDamageTest, AnInterruptedRejoinSurvivesDamageToItsRecord) {
  make_group();
  for (const FileFault fault : {FileFault::deleted, FileFault::junk}) {
    world.clock.run_for(5s);
    Node& node = *nodes[2];
    const auto masters = ask(bus::ListMasters{}).value().masters;
    const MasterId self = std::ranges::find(masters, node.address, &bus::ListMasters::Master::address)->id;
    kill(node);
    const Mending mending{client->cluster(), self, {nodes[0]->address, nodes[1]->address}, false};
    ASSERT_TRUE(world.clock.run(begin_mending(*node.platter.mount(world.clock), mending)));
    ASSERT_TRUE(damage_file(node.platter, {"mending", fault}, world.random));
    ASSERT_TRUE(start(node, false));
    EXPECT_TRUE(wait([&] { return voters() == 3; }));
  }
}

TEST_F(MasterDamageTest, DamageRightAfterARejoinIsRepairedToo) {
  make_group();
  world.clock.run_for(2s);  // each master notes the addresses of the others
  kill(*nodes[2]);
  ASSERT_TRUE(world.clock.run(replace_small(*nodes[2]->platter.mount(world.clock), "notes", "the operator's")));
  ASSERT_TRUE(start(*nodes[2], false));
  for (int round = 0; round < 2; ++round) {
    kill(*nodes[2], true);
    damage_all(*nodes[2], "vote", FileFault::emptied);
    ASSERT_TRUE(start(*nodes[2], false));
  }
  EXPECT_EQ(nodes[2]->platter.read_now("notes"), "the operator's");
  EXPECT_TRUE(wait([&] { return voters() == 3; }));
}

TEST_F(MasterDamageTest, ASurvivorWithAnUnreadableVoteCanRecoverAlone) {
  make_group();
  for (const auto& node : nodes) kill(*node);
  damage_all(*nodes[1], "vote", FileFault::read_error);
  recover_alone = true;
  EXPECT_TRUE(start(*nodes[1], false));
}

TEST_F(MasterDamageTest, RepeatedDamageIsRepairedLessAndLessOften) {
  make_group();
  Duration took{};
  for (int round = 0; round < 7; ++round) {
    world.clock.run_for(2s);
    kill(*nodes[2]);
    nodes[2]->platter.lose_file("vote");
    const Instant began = world.clock.now();
    ASSERT_TRUE(start(*nodes[2], false) && wait([&] { return voters() == 3; }));
    took = world.clock.now() - began;
    EXPECT_TRUE(round >= 3 || took < 7s) << round;
  }
  EXPECT_GT(took, 50s);
}

TEST_F(MasterDamageTest, AGroupSpendsItsReservesOnlyWhenItNeedsThem) {
  base.log_reserve = 4 << 20;
  base.log_segment = 16 << 10;
  make_group();
  ASSERT_TRUE(ask(bus::CreateFile{"/old"}));
  nodes[0]->platter.set_capacity(nodes[0]->platter.used());
  EXPECT_EQ(fill_log(100), 100);
  world.clock.run_for(3s);
  EXPECT_TRUE(nodes[0]->platter.read_now("reserve"));
  const std::string summary = ask(bus::Diagnose{}).value().summary;
  EXPECT_TRUE(summary.contains("full")) << summary;
  for (const auto& node : nodes) node->platter.set_capacity(node->platter.used());
  EXPECT_LT(fill_log(100), 100);
  EXPECT_TRUE(has_code("GFS_MASTER_DISK_FULL"));
  kill(*leader());
  EXPECT_TRUE(ask(bus::Remove{"/old"}));
  for (const auto& node : nodes) node->platter.set_capacity(1ULL << 40);
  world.clock.run_for(15s);
  EXPECT_EQ(fill_log(1), 1);
}

}  // namespace
}  // namespace gfs::master
