// Calls of a mount as the rest of the site sees them.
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
  // Ends a second mount while a program has written a part of a file.
  Task<bus::FileInfo> end_while_writing(int life, mount::Volume::Ending ending) {
    const std::string name = fmt::format("half{}", life);
    MountProcess other(scene, 1, life);
    OpenFile& half = other.kept_open[name];
    half = co_await other.calls.open(name, Access::create_new);
    co_await half->write(0, "half");
    co_await other.volume.close(ending);
    co_return co_await scene.client().stat(in_cluster(name));
  }
  std::string summary() { return world.run(scene.client().diagnose(), 60s).value().summary; }
};

TEST_F(MountOnSite, AnInterruptedMountLeavesOpenFilesIncomplete) {
  int life = 0;
  for (const auto ending : {mount::Volume::Ending::interrupted, mount::Volume::Ending::unmounted}) {
    const Result<bus::FileInfo> half = world.run(end_while_writing(++life, ending), 120s);
    ASSERT_TRUE(half) << half.error().text();
    EXPECT_EQ(half->size, 4u);
    EXPECT_EQ(half->incomplete, ending == mount::Volume::Ending::interrupted);
  }
}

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
