// Calls of a mount whose outcome depends on the health of the site.
#include "bus/messages/client/work.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct MountOnSite : MountFixture {
  static Plan open_site_with_trash() {
    Plan plan = site_plan();
    plan.keys = false;
    plan.trash = 72h;
    return plan;
  }
  MountOnSite() : MountFixture(open_site_with_trash()) {}

  Task<> create(std::string name, std::size_t size) {
    file = co_await calls().open(std::move(name), Access::create_new);
    co_await file->write(0, std::string(size, 'x'));
    co_await file->sync();
  }
  std::string summary() { return world.run(scene.client().diagnose(), 60s).value().summary; }
};

TEST_F(MountOnSite, AHardLinkIntoADirectoryEndsItsSilence) {
  ASSERT_TRUE(world.run(scene.client().make_directory(in_cluster("new")), 60s));
  ASSERT_TRUE(world.run(scene.client().set_expected({in_cluster("new"), to_ms(1min)}), 60s));
  ASSERT_TRUE(world.run(create("staged", 10), 60s));
  ASSERT_TRUE(world.run(file->close(), 60s));
  world.run_for(2min);
  ASSERT_TRUE(summary().contains("has had no write"));
  ASSERT_TRUE(world.run(calls().link("staged", "new/file"), 60s));
  world.run_for(10s);
  EXPECT_FALSE(summary().contains("has had no write"));
}

TEST_F(MountOnSite, ADirectoryThatExpectsWritesGoesToTheTrash) {
  const InodeId gate = world.run(scene.client().make_directory(in_cluster("gate")), 60s).value().inode;
  ASSERT_TRUE(world.run(scene.client().set_expected({in_cluster("gate"), to_ms(1min)}), 60s));
  ASSERT_TRUE(world.run(calls().remove("gate", true), 60s));
  world.run_for(2min);
  ASSERT_TRUE(world.run(scene.client().restore_trash(gate, in_cluster("gate")), 60s));
  world.run_for(10s);
  EXPECT_TRUE(summary().contains("has had no write"));
}

}  // namespace
}  // namespace gfs::sim::mounts
