// A file is overwritten after a backup, and the master is then restored to the state of that backup.
#include "master/backup/backup_file.h"
#include "tests/sim/site/operator.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using RestoredOverwriteTest = ClusterTest;

TEST_F(RestoredOverwriteTest, TheNextLeaderStampsIt) {
  start(3);
  ASSERT_TRUE(put("/f", "old"));
  world.run_for(1min);
  ASSERT_TRUE(world.run(fetch_backup(*filesystem, false), 60s));
  const std::int64_t mtime_ms = world.run(filesystem->stat("/f"), 60s).value().mtime_ms;
  cluster->kill_master();
  const auto backup = cluster->copy_master();
  cluster->start_master();
  ASSERT_TRUE(put("/f", "new"));
  cluster->kill_master();
  cluster->start_master();
  world.run_for(1min);

  cluster->kill_master();
  ASSERT_TRUE(world.run(cluster->put_back_master(backup), 60s));
  cluster->adopt_epoch = 0;
  cluster->start_master();
  world.run_for(90s);
  EXPECT_EQ(get("/f"), "new");
  EXPECT_NE(world.run(filesystem->stat("/f"), 60s).value().mtime_ms, mtime_ms);
}

}  // namespace
}  // namespace gfs::sim
