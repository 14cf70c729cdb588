// An object is overwritten, and the master is then restored from an older copy of its directory.
#include "client_cli/client/objects/objects.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using RestoredObjects = ClusterTest;

// The master does not know of such a copy, so it stamps no overwritten files in the background.
TEST_F(RestoredObjects, NewBytesNeverHaveTheOldETag) {
  start(3);
  client::Objects objects(*filesystem);
  ASSERT_TRUE(world.run(filesystem->make_directory("/bucket"), 60s));
  const auto upload = world.run(objects.begin("/bucket/key", 1h), 60s).value();
  ASSERT_TRUE(world.run(upload->write(0, Bytes::of(std::string("old"))), 60s));
  ASSERT_TRUE(world.run(objects.commit({.top = "/bucket", .key = "key", .description = "etag"}, upload), 60s));
  world.run_for(2min);  // the chunkservers report their writes
  ASSERT_EQ(world.run(objects.look("/bucket/key"), 60s).value().description, "etag");
  cluster->kill_master();
  const auto backup = cluster->copy_master();
  cluster->start_master();
  ASSERT_TRUE(put("/bucket/key", "new"));
  world.run_for(2min);

  cluster->kill_master();
  ASSERT_TRUE(world.run(cluster->put_back_master(backup), 60s));
  cluster->adopt_epoch = 0;
  cluster->start_master();
  world.run_for(90s);
  EXPECT_EQ(get("/bucket/key"), "new");
  EXPECT_EQ(world.run(objects.look("/bucket/key"), 60s).value().description, "");
}

}  // namespace
}  // namespace gfs::sim
