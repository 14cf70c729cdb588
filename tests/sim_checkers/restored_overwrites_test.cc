// A file is overwritten after a backup, and the master is then restored to the state of that backup.
#include "client_cli/client/transfer/rollback.h"
#include "master/backup/backup_file.h"
#include "tests/sim/site/operator.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct RestoredOverwriteTest : ClusterTest {
  // Returns a function that restores the present state.
  auto back_up() {
    world.run_for(1min);
    EXPECT_TRUE(world.run(fetch_backup(*filesystem, false), 60s));
    cluster->kill_master();
    auto backup = cluster->copy_master();
    cluster->start_master();
    return [this, backup = std::move(backup)] {
      world.run_for(1min);
      cluster->kill_master();
      ASSERT_TRUE(world.run(cluster->put_back_master(backup), 60s));
      cluster->adopt_epoch = 0;
      cluster->start_master();
    };
  }
  std::int64_t mtime_of(std::string path) { return world.run(filesystem->stat(std::move(path)), 60s).value().mtime_ms; }
  std::string doubts() {
    const bus::Diagnose::Reply health = world.run(filesystem->diagnose(), 60s).value();
    const auto found = std::ranges::find(health.findings, "GFS_FILES_IN_DOUBT", &bus::Diagnose::Finding::code);
    return found == health.findings.end() ? "" : found->text;
  }
};

TEST_F(RestoredOverwriteTest, TheNextLeaderStampsIt) {
  start(3);
  ASSERT_TRUE(put("/f", "old"));
  const auto restore = back_up();
  const std::int64_t mtime_ms = mtime_of("/f");
  ASSERT_TRUE(put("/f", "new"));
  cluster->kill_master();
  cluster->start_master();

  restore();
  world.run_for(90s);
  EXPECT_EQ(get("/f"), "new");
  EXPECT_NE(mtime_of("/f"), mtime_ms);
  EXPECT_EQ(doubts(), "");
}

TEST_F(RestoredOverwriteTest, ARollbackWaitsUntilItIsKnown) {
  plan.trash = 72h;
  start(3);
  ASSERT_TRUE(put("/f", "old"));
  ASSERT_TRUE(world.run(filesystem->create_snapshot("/f", "/good"), 60s));
  const auto restore = back_up();
  ASSERT_TRUE(put("/f", "bad"));

  restore();
  transfer::Rollback rollback{"/good", "/f", false, [](const std::string& why) { FAIL() << why; }};
  const auto early = world.run(transfer::roll_back(*filesystem, rollback), 120s);
  world.run_for(90s);
  if (!early) {
    EXPECT_EQ(early.error().code, Code::unavailable) << early.error().text();
    ASSERT_TRUE(world.run(transfer::roll_back(*filesystem, rollback), 120s));
  }
  EXPECT_EQ(get("/f"), "old");
}

}  // namespace
}  // namespace gfs::sim
