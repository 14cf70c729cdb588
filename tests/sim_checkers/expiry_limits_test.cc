// Expiry beside sparse files and after a restore. Real nodes in virtual time.
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct ExpiryLimits : ClusterTest {
  ExpiryLimits() {
    start(3);
    EXPECT_TRUE(works(filesystem->make_directory("/cam/gate", true)) && put("/cam/gate/clip", std::string(100, 'c')));
  }
  template <class T>
  bool works(Task<T> task) {
    return world.run(std::move(task), 120s).has_value();
  }
  bool clip_stays() {
    world.run_for(90s);
    return works(filesystem->stat("/cam/gate/clip"));
  }
};

TEST_F(ExpiryLimits, HolesDisplaceNoFiles) {
  ASSERT_TRUE(put("/cam/large", std::string(850, 'l')) &&
              works(filesystem->set_expiry({.path = "/cam", .bytes = 1000})));
  ASSERT_TRUE(works(filesystem->make_directory("/cam/yard")) && put("/cam/yard/sparse", "") && clip_stays());
  ASSERT_TRUE(works(filesystem->truncate("/cam/yard/sparse", 100)));
  EXPECT_TRUE(clip_stays());
  ASSERT_TRUE(works(filesystem->create_snapshot("/cam/yard/sparse", "/cam/clone")));
  EXPECT_TRUE(clip_stays());
  ASSERT_TRUE(works(filesystem->create_snapshot("/cam/yard", "/cam/tree")));
  EXPECT_TRUE(clip_stays());
  ASSERT_TRUE(put("/cam/.gfs-own", "") && works(filesystem->truncate("/cam/.gfs-own", 100)));
  EXPECT_TRUE(clip_stays());
  ASSERT_TRUE(put("/cam/yard/sparse", std::string(100, 's')));
  EXPECT_FALSE(clip_stays());
}

TEST_F(ExpiryLimits, AfterARestoreFilesExpireOnlyNearAQuota) {
  ASSERT_TRUE(works(filesystem->set_expiry({.path = "/cam", .age_ms = 20'000})));
  cluster->adopt_epoch = 2;
  for (int round = 0; round < 2; ++round) {
    cluster->kill_master();
    cluster->start_master();
    EXPECT_TRUE(clip_stays());
    cluster->adopt_epoch.reset();
  }
  ASSERT_TRUE(works(filesystem->set_directory_policy("/cam/gate", {.quota_bytes = 1000})));
  ASSERT_TRUE(works(filesystem->make_directory("/other")) &&
              works(filesystem->set_directory_policy("/other", {.quota_files = 1})));
  EXPECT_FALSE(works(filesystem->make_directory("/other/a/b", true)));
  EXPECT_TRUE(clip_stays());
  ASSERT_TRUE(put("/other/large", std::string(2000, 'l')));
  EXPECT_FALSE(works(filesystem->create_snapshot("/other/large", "/cam/gate/large")));
  EXPECT_FALSE(clip_stays());
}

TEST_F(ExpiryLimits, NothingExpiresUntilARestoreHasFoundTheOverwrites) {
  ASSERT_TRUE(works(filesystem->set_directory_policy("/cam/gate", {.quota_bytes = 101})) &&
              works(filesystem->set_expiry({.path = "/cam", .age_ms = 20'000})));
  cluster->adopt_epoch = 2;
  cluster->kill_master();
  cluster->kill_chunkserver(2);
  cluster->start_master();
  world.run_for(90s);
  EXPECT_TRUE(world.run(filesystem->exists("/cam/gate/clip"), 120s).value());
  cluster->start_chunkserver(2);
  EXPECT_FALSE(clip_stays());
}

}  // namespace
}  // namespace gfs::sim
