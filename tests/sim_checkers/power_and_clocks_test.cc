// A site without an operator: power failures, a machine that does not return, and wrong clocks.
#include <gmock/gmock.h>

#include "client_cli/transfer/target/target.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using testing::Contains;
using testing::Not;

constexpr Duration kYear = 24h * 365;

struct SiteTest : ClusterTest {
  // Power comes back, and the last server stays dead.
  void lose_power() {
    cluster->power_cut_master();
    for (int i = 0; i < plan.chunkservers; ++i) cluster->power_cut_chunkserver(i);
    cluster->start_master();
    for (int i = 0; i + 1 < plan.chunkservers; ++i) cluster->start_chunkserver(i);
  }
  // Reads the file with a short deadline, until that works.
  bool readable(const std::string& path, Duration within) {
    return world.run_until([&] { return world.run(read(*filesystem, path), 10s).has_value(); }, within);
  }
  static Task<> write_unsynced(client::Filesystem& to, std::shared_ptr<client::File>& file) {
    file = co_await to.open("/open", client::Filesystem::Open::create, 3);
    Bytes bytes = Bytes::of(std::string(100'000, 'x'));
    co_await file->write(0, std::move(bytes));
  }
  std::vector<std::string> codes() {
    Result<bus::ClusterStatus::Reply> status = world.run(filesystem->status(), 60s);
    return status ? status->codes : std::vector<std::string>{"no answer"};
  }
};

TEST_F(SiteTest, ClosedFilesAreReadableWithoutTheBoardThatStaysDead) {
  start(3);
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(put("/f" + std::to_string(i), std::string(300'000, 'a')));
  lose_power();
  const Instant begin = world.now();
  for (int i = 0; i < 5; ++i) {
    ASSERT_TRUE(readable("/f" + std::to_string(i), 60s)) << i;
    EXPECT_TRUE(*get("/f" + std::to_string(i)) == std::string(300'000, 'a'));
  }
  EXPECT_LT(world.now() - begin, 30s);
  EXPECT_THAT(codes(), Not(Contains("GFS_CHUNKS_SUSPECT")));
}

// The surviving servers may have lost unsynced writes, so they wait for the third server until it is forgotten.
TEST_F(SiteTest, ForgettingADeadBoardEndsTheWaitForIt) {
  start(3);
  std::shared_ptr<client::File> file;
  ASSERT_TRUE(world.run(write_unsynced(*filesystem, file), 60s));
  lose_power();
  file.reset();
  const auto open = [this](client::Filesystem::Open how) { return world.run(filesystem->open("/open", how), 120s); };
  EXPECT_TRUE(open(client::Filesystem::Open::read).value()->in_doubt());
  EXPECT_FALSE(open(client::Filesystem::Open::write)) << "the dead board may have the newest bytes";
  world.run_for(120s);  // until it counts as lost
  ServerId dead;
  for (const bus::ServerInfo& one : world.run(filesystem->servers(), 60s).value()) {
    if (one.state == "lost") dead = one.server;
  }
  const Result<> forgotten = world.run(filesystem->forget_server(dead), 60s);
  ASSERT_TRUE(forgotten) << forgotten.error().text();
  EXPECT_TRUE(readable("/open", 20s));
  EXPECT_TRUE(open(client::Filesystem::Open::write));
}

TEST_F(SiteTest, AMirrorSyncsTheBytesOfAnInterruptedCopyToo) {
  plan.chunk_size = plan.fragment = plan.window = 256 << 10;  // any sync would save smaller writes, in the journal
  start(3);
  const std::string text(20 * plan.chunk_size, 'x');
  const std::unique_ptr<transfer::Target> target = transfer::cluster_target(*filesystem, "/");
  const auto interrupted = world.run(target->open("part", true), 60s).value();
  ASSERT_TRUE(world.run(interrupted->write(0, Bytes::of(text)), 60s));
  const auto resumed = world.run(target->open("part", true), 60s).value();
  ASSERT_TRUE(world.run(resumed->write(text.size(), Bytes::of(std::string("end"))), 60s));
  ASSERT_TRUE(world.run(resumed->sync(), 60s));
  for (int i = 0; i < plan.chunkservers; ++i) cluster->power_cut_chunkserver(i);
  for (int i = 0; i < plan.chunkservers; ++i) cluster->start_chunkserver(i);
  world.run_for(10s);
  EXPECT_TRUE(get("/part") == text + "end");
}

TEST_F(SiteTest, AMirrorDoesNotPublishACopyThatARestoreHasShortened) {
  start(3);
  const std::unique_ptr<transfer::Target> target = transfer::cluster_target(*filesystem, "/");
  target->require_epoch(world.run(target->identify(), 60s).value().epoch);
  const auto part = world.run(target->open("part", true), 60s).value();
  cluster->kill_master();
  const auto backup = cluster->copy_master();
  cluster->start_master();
  ASSERT_TRUE(world.run(part->write(0, Bytes::of(std::string("text"))), 60s));
  ASSERT_TRUE(world.run(part->sync(), 60s));
  cluster->kill_master();
  ASSERT_TRUE(world.run(cluster->put_back_master(backup), 60s));
  cluster->adopt_epoch = 0;
  cluster->start_master();
  world.run_for(20s);

  const std::uint64_t epoch = world.run(target->identify(), 60s).value().epoch;
  EXPECT_FALSE(world.run(target->complete("part"), 60s));
  EXPECT_FALSE(world.run(target->replace("part", "file", {}), 60s));
  EXPECT_FALSE(world.run(target->rename("part", "file"), 60s));
  target->require_epoch(epoch);
  EXPECT_TRUE(world.run(target->rename("part", "file"), 60s));
}

TEST_F(SiteTest, I35_ClockThatIsSetRightLeavesTheTrash) {
  plan.trash = 72h;
  start(3);
  cluster->step_wall("master", -56 * kYear);
  ASSERT_TRUE(put("/f", "text"));
  const bus::Remove::Reply removed = world.run(filesystem->remove("/f"), 60s).value();
  cluster->step_wall("master", 56 * kYear);
  world.run_for(60s);
  // The same between two runs.
  cluster->kill_master();
  cluster->step_wall("master", 10 * kYear);
  cluster->start_master();
  world.run_for(60s);
  const Result<client::FileInfo> restored = world.run(filesystem->restore_trash(removed.item, "/f"), 60s);
  ASSERT_TRUE(restored) << restored.error().text();
  EXPECT_EQ(*get("/f"), "text");
}

TEST_F(SiteTest, I35_ClockThatWasAheadOnceStopsNoTime) {
  start(3);
  cluster->step_wall("master", 10 * kYear);
  bus::Policy policy;
  policy.trash_ms = 3000;
  ASSERT_TRUE(world.run(filesystem->make_directory("/d"), 60s));
  ASSERT_TRUE(world.run(filesystem->set_directory_policy("/d", policy), 60s));
  cluster->step_wall("master", -10 * kYear);
  ASSERT_TRUE(put("/d/f", "text"));
  const WallMs mtime = world.run(filesystem->stat("/d/f"), 60s).value().mtime_ms;
  EXPECT_LT(std::abs(mtime - world.wall_now()), 60'000) << "the clock is right again";
  ASSERT_TRUE(world.run(filesystem->remove("/d/f"), 60s));
  const auto purged = [&] { return world.run(filesystem->trash_page(), 60s).value().items.empty(); };
  EXPECT_TRUE(world.run_until(purged, 120s));
}

TEST_F(SiteTest, AWrongClockIsTold) {
  start(3);
  EXPECT_THAT(codes(), Not(Contains("GFS_CLOCKS_DIFFER")));
  cluster->step_wall("cs1", -5min);
  world.run_for(5s);
  EXPECT_THAT(codes(), Contains("GFS_CLOCKS_DIFFER"));
  cluster->step_wall("cs1", 5min);
  world.run_for(5s);
  EXPECT_THAT(codes(), Not(Contains("GFS_CLOCKS_DIFFER")));
}

}  // namespace
}  // namespace gfs::sim
