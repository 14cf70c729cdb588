// A standby recovers its state after any restart, even without the master, and can be promoted. A copy that is replaced
// by another log is preserved.
#include "master/files/shadow/kept_copy.h"

#include <set>

#include "master/log/recovery/identity.h"
#include "tests/master/shipping_fixture.h"

namespace gfs::master {
namespace {

struct Keeper {
  Keeper(Seas& seas, SimDisk& platter)
      : disk(platter.mount(seas.clock)),
        bus(seas.network, seas.clock, "keeper"),
        endpoint(seas.clock, seas.random, bus, {.role = bus::kShadow, .program = "keeper"}),
        kept(seas.clock, *disk, seas.random, {.log_segment = 2048, .checkpoint_after = 8192}),
        follower(endpoint, Follower::Settings{kLeaderAddress}, &kept),
        opened(seas.clock.run(follower.open())) {
    if (opened) group.spawn(follower.run());
  }
  ~Keeper() { endpoint.stop(); }

  std::unique_ptr<Disk> disk;
  bus::SimBus bus;
  bus::Endpoint endpoint;
  KeptCopy kept;
  Follower follower;
  Result<> opened;
  TaskGroup group;
};

class KeptCopyTest : public ShippingTest {
 protected:
  ~KeptCopyTest() override { keeper.reset(); }

  void keep(bool power_cut = false) {
    keeper.reset();
    if (power_cut) board.power_cut();
    keeper = std::make_unique<Keeper>(seas, board);
    ASSERT_TRUE(keeper->opened) << keeper->opened.error().text();
  }
  void expect_level() {
    ASSERT_TRUE(
        wait([&] { return keeper->follower.state() && keeper->follower.index() == leader->log.last_index(); }, 300s))
        << keeper->follower.lack();
    EXPECT_EQ(keeper->follower.state()->dump(), leader->state.dump());
  }

  SimDisk board{seas.clock, 77};
  std::unique_ptr<Keeper> keeper;
};

struct KeptCopySeeds : KeptCopyTest, testing::WithParamInterface<std::uint64_t> {};
INSTANTIATE_TEST_SUITE_P(Seeds, KeptCopySeeds, testing::Range<std::uint64_t>(1, 13));

TEST_P(KeptCopySeeds, HasEverythingWithoutItsMasterAndCanTakeItsPlace) {
  seas.random = Random(GetParam());
  ops = RandomOps(GetParam());
  start(true);
  for (int round = 0; round < 40; ++round) {
    change(static_cast<int>(seas.random.between(1, 40)));
    if (seas.random.chance(0.2)) checkpoint();
    if (round == 3 || seas.random.chance(0.15)) keep(seas.random.chance(0.5));
    if (keeper && seas.random.chance(0.5)) expect_level();
    if (HasFatalFailure()) return;
  }
  expect_level();
  const std::string state = leader->state.dump();
  kill();
  keep(true);
  ASSERT_NE(keeper->follower.state(), nullptr) << "it shows what it has at once";
  EXPECT_EQ(keeper->follower.state()->dump(), state);
  EXPECT_EQ(keeper->follower.checkpoints_loaded(), 0u);

  keeper->group.cancel();
  ASSERT_TRUE(seas.clock.run(keeper->kept.promote(2, followed_text({kLeaderAddress}))));
  keeper.reset();
  std::unique_ptr<Disk> disk = board.mount(seas.clock);
  const Result<Identity> identity = seas.clock.run(load_identity(*disk));
  ASSERT_TRUE(identity) << identity.error().text();
  EXPECT_EQ(identity->cluster, seas.cluster);
  EXPECT_EQ(identity->epoch, 2u);
  LogStore log(*disk, seas.random, {});
  CheckpointStore store(seas.clock, *disk, seas.random);
  MasterState again;
  Checkpointer checkpointer(seas.clock, store, log, again, {});
  const Result<> recovered = seas.clock.run(checkpointer.recover(seas.cluster, 2));
  ASSERT_TRUE(recovered) << recovered.error().text();
  EXPECT_EQ(again.dump(), state);
}

TEST_F(KeptCopyTest, WhatAnotherLogReplacesIsKept) {
  start(true);
  // Avoid random ops here: they could add masters, for whose replies the shadow would wait.
  for (int i = 0; i < 50; ++i) create("/file" + std::to_string(i));
  keep();
  expect_level();
  const std::uint64_t index = keeper->follower.index();
  replace();
  change(20);
  expect_level();
  EXPECT_EQ(keeper->follower.restarts(), 1u);
  const std::string place = "lost/epoch-1-index-" + std::to_string(index);
  EXPECT_TRUE(seas.clock
                  .run([](Disk& disk, std::string path) -> Task<bool> {
                    co_return co_await disk.exists(path + "/shadow");
                  }(*keeper->disk, place))
                  .value_or(false));
  keep(true);
  expect_level();
}

TEST_F(KeptCopyTest, AnInterruptedMoveIsFinished) {
  start(true);
  change(50);
  checkpoint();
  keep();
  expect_level();
  kill();
  keep();
  for (Duration life = 0ms; keeper->follower.index() > 0; life += 100us) {
    keeper->group.cancel();
    TaskGroup moving;
    moving.spawn(keeper->kept.set_aside());
    seas.clock.run_for(life);
    moving.cancel();
    keep(true);
    if (HasFatalFailure()) return;
    ASSERT_LT(life, 1s);
  }
  std::set<std::string> moved;
  for (const std::string& path : board.files()) {
    EXPECT_FALSE(path.starts_with("log/") || path.starts_with("checkpoint/")) << path;
    for (const std::string part : {"/log/", "/checkpoint/"}) {
      if (const std::size_t at = path.find(part); at != std::string::npos) moved.insert(path.substr(0, at));
    }
  }
  EXPECT_EQ(moved.size(), 1u) << "both are in one place";
}

TEST_F(KeptCopyTest, ADirectoryOfSomethingElseIsRefused) {
  std::unique_ptr<Disk> disk = board.mount(seas.clock);
  ASSERT_TRUE(seas.clock.run(save_identity(*disk, {seas.cluster, 1, false})));
  disk.reset();
  keeper = std::make_unique<Keeper>(seas, board);
  ASSERT_FALSE(keeper->opened);
  EXPECT_EQ(keeper->opened.error().code, Code::refused);
}

}  // namespace
}  // namespace gfs::master
