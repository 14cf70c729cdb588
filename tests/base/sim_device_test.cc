// The time that operations take on a simulated disk of finite speed, as a process sees it.
#include "tests/sim/environment/sim_device.h"

#include <gtest/gtest.h>

#include "tests/sim/environment/sim_disk.h"

namespace gfs {
namespace {

struct SimDeviceTest : testing::Test {
  SimDeviceTest() {
    neighbour.share_device(platter);
    for (SimDisk* one : {&platter, &neighbour}) one->set_faults({.latency_min = {}, .latency_max = {}});
    platter.device().set_speed({.rate = 1 << 20, .per_operation = 1ms, .per_sync = 50ms});
    disk = platter.mount(world);
    file = *world.run(create(*disk));
  }

  static Task<std::shared_ptr<File>> create(Disk& on) { co_return co_await on.open("file", Disk::Mode::write); }
  template <class T>
  static Task<> wait(Future<T> operation) {
    (void)co_await std::move(operation);
  }
  template <class T>
  Duration time_of(Future<T> operation) {
    const Instant began = world.now();
    EXPECT_TRUE(world.run(wait(std::move(operation))));
    return world.now() - began;
  }

  const Bytes mebibyte = Bytes::of(std::string(1 << 20, 'x'));
  SimExecutor world;
  SimDisk platter{world, 1}, neighbour{world, 2};
  std::unique_ptr<Disk> disk;
  std::shared_ptr<File> file;
};

TEST_F(SimDeviceTest, ASyncTakesLongerWithDirtyBytes) {
  EXPECT_EQ(time_of(file->write(0, mebibyte)), 0s);
  EXPECT_EQ(time_of(file->sync()), 1051ms);
  EXPECT_EQ(time_of(file->sync()), 50ms);
}

TEST_F(SimDeviceTest, OnlyUncachedBytesTakeTime) {
  EXPECT_EQ(time_of(file->write_direct(0, {mebibyte})), 1001ms);
  EXPECT_EQ(time_of(file->read_direct(0, 2 << 20)), 1001ms);
  EXPECT_EQ(time_of(file->read(0, 1 << 20)), 1001ms);
  EXPECT_EQ(time_of(file->read(0, 1 << 20)), 0s);
}

TEST_F(SimDeviceTest, TooManyDirtyBytesSlowTheWriter) {
  for (int i = 0; i < 16; ++i) EXPECT_EQ(time_of(file->write(i << 20, mebibyte)), 0s);
  EXPECT_EQ(time_of(file->write(16 << 20, mebibyte)), 1001ms);
}

TEST_F(SimDeviceTest, WaitingSyncsShareAFlush) {
  for (int i = 0; i < 3; ++i) (void)file->sync();
  EXPECT_EQ(time_of(file->sync()), 100ms);
}

TEST_F(SimDeviceTest, AnotherProcessWaitsForTurnsButNotForTheQueue) {
  const std::unique_ptr<Disk> other = neighbour.mount(world);
  for (int i = 0; i < 20; ++i) (void)file->write_direct(0, {mebibyte});
  EXPECT_EQ(time_of(other->sync_directory("")), 1054ms);
  EXPECT_GT(time_of(file->size()), 16s);
}

TEST_F(SimDeviceTest, ANewSpeedAppliesToQueuedOperations) {
  Future<void> written = file->write_direct(0, {mebibyte});
  platter.device().set_speed({.rate = 256 << 10});
  EXPECT_EQ(time_of(std::move(written)), 3251ms);
}

TEST_F(SimDeviceTest, AHungDiskAnswersOnlyWhenReleased) {
  TaskGroup operations;
  operations.spawn(wait(file->sync()));
  platter.device().hang();
  operations.spawn(wait(file->size()));
  world.run_for(1h);
  EXPECT_EQ(operations.size(), 2u);
  platter.device().release();
  world.run_for(1ms);
  EXPECT_TRUE(operations.empty());
}

TEST_F(SimDeviceTest, TheQueueOfADeadProcessIsDiscarded) {
  for (int i = 0; i < 20; ++i) (void)file->write_direct(0, {mebibyte});
  disk = platter.mount(world);
  world.run_for(5s);
  EXPECT_EQ(time_of(disk->sync_directory("")), 50ms);
}

}  // namespace
}  // namespace gfs
