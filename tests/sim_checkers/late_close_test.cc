// A mount announces a close only after another client has begun to write to the file.
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct LateClose : MountFixture {
  void close_and_pause() {
    file = world.run(calls().open("file", Access::create_new), 60s).value();
    ASSERT_TRUE(world.run(file->write(0, std::string(2 << 20, 'x')), 60s));
    ASSERT_TRUE(world.run(file->close(), 60s));
    process->pause();
  }
  bool is_incomplete() {
    world.run_for(1s);
    return world.run(scene.client().stat(in_cluster("file")), 60s)->incomplete;
  }
  void expect_completion_only_by(const std::function<Task<>()>& close) {
    process->resume(true);
    EXPECT_TRUE(is_incomplete());
    ASSERT_TRUE(world.run(close(), 60s));
    EXPECT_FALSE(is_incomplete());
  }
  void write_on_other_mount(const std::function<Task<>(Descriptor&)>& change) {
    MountProcess other(scene, 1, 2);
    close_and_pause();
    OpenFile next = world.run(other.calls.open("file", Access::write), 60s).value();
    ASSERT_TRUE(world.run(change(*next), 60s));
    ASSERT_TRUE(world.run(next->sync(), 60s));
    expect_completion_only_by([&next] { return next->close(); });
    next.reset();
    ASSERT_TRUE(world.run(other.unmount(), 120s));
  }
};

TEST_F(LateClose, DoesNotCompleteAFileThatAnotherMountHasEmptied) {
  write_on_other_mount([](Descriptor& next) { return next.truncate(0); });
}

TEST_F(LateClose, DoesNotCompleteAFileThatAnotherMountIsExtending) {
  write_on_other_mount([](Descriptor& next) { return next.write(2 << 20, "more"); });
}

TEST_F(LateClose, DoesNotCompleteAFileThatALibraryIsRewriting) {
  close_and_pause();
  const auto next = world.run(scene.client().open(in_cluster("file"), client::Filesystem::Open::write), 60s).value();
  ASSERT_TRUE(world.run(next->write(0, Bytes::of(std::string("new"))), 60s));
  expect_completion_only_by([&next] { return next->close(); });
}

}  // namespace
}  // namespace gfs::sim::mounts
