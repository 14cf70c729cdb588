// Calls on a mount that depend on the size of a file, while other clients write to that file.
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct MountRanges : MountFixture {
  void open_log() {
    log = world.run(scene.client().open_appender(in_cluster("log")), 60s).value();
    append("first");
    ASSERT_TRUE(world.run(log->sync(), 60s));
    file = world.run(calls().open("log", Access::write), 60s).value();
  }
  std::uint64_t append(std::string record) { return world.run(log->append(Bytes::of(std::move(record))), 60s)->offset; }
  std::string content_of(std::string name) {
    world.run_for(3s);
    return world.run(calls().read_file(std::move(name)), 60s).value();
  }
  Task<> after(Duration delay, Task<> work) {
    co_await world.sleep(delay);
    co_await std::move(work);
  }
  void run_together(Task<> first, Duration delay, Task<> second) {
    std::vector<Task<>> both;
    both.push_back(std::move(first));
    both.push_back(after(delay, std::move(second)));
    const std::vector<Result<>> results = world.run(all_of(std::move(both)), 60s).value();
    for (const Result<>& result : results) EXPECT_TRUE(result) << result.error().text();
  }

  std::shared_ptr<client::Appender> log;
};

TEST_F(MountRanges, AllocatingKeepsTheUnsyncedRecordsOfALog) {
  open_log();
  const std::string record(10'000, 'r');
  append(record);
  ASSERT_TRUE(world.run(file->allocate(4096), 60s));
  EXPECT_TRUE(content_of("log").ends_with(record));
}

TEST_F(MountRanges, AllocatingKeepsAConcurrentRecord) {
  open_log();
  const auto add = [this](std::string record) -> Task<> { (void)co_await log->append(Bytes::of(std::move(record))); };
  for (char round = 0; round < 20; ++round) {
    const std::string record(100, static_cast<char>('a' + round));
    run_together(file->allocate(content_of("log").size() + 1), round * 500us, add(record));
    ASSERT_TRUE(world.run(log->sync(), 60s));
    ASSERT_TRUE(content_of("log").contains(record)) << int{round};
  }
}

TEST_F(MountRanges, AnAppendFollowsTheAllocatedRange) {
  open_log();
  ASSERT_TRUE(world.run(file->allocate(4096), 60s));
  EXPECT_EQ(append("second"), 4096u);
}

TEST_F(MountRanges, APunchReachesTheLatestRecords) {
  open_log();
  ASSERT_TRUE(world.run(file->punch(5000, 1, false), 60s));  // the mount has just asked for the log's length
  append(std::string(1000, 'r'));
  ASSERT_TRUE(world.run(file->punch(0, 5000, false), 60s));
  EXPECT_FALSE(content_of("log").contains('r'));
}

TEST_F(MountRanges, APunchBeyondTheEndCommitsNothing) {
  file = world.run(calls().open("image", Access::create_new), 60s).value();
  ASSERT_TRUE(world.run(file->write(0, "data"), 60s));
  ASSERT_TRUE(world.run(file->punch(4, 4096, false), 60s));
  EXPECT_EQ(world.run(scene.client().stat(in_cluster("image")), 60s)->size, 0u);
}

TEST_F(MountRanges, AllocatingKeepsAConcurrentWriteToAPackedFile) {
  MountProcess other(scene, 1, 2);
  for (int round = 0; round < 10; ++round) {
    const std::string name = std::to_string(round);
    file = world.run(calls().open(name, Access::create_new), 60s).value();
    ASSERT_TRUE(world.run(file->write(0, "x"), 60s));
    ASSERT_TRUE(world.run(file->sync(), 60s));
    const OpenFile writer = world.run(other.calls.open(name, Access::write), 60s).value();
    ASSERT_TRUE(world.run(writer->write(8000, "data"), 60s));
    run_together(writer->sync(), round * 1ms, file->allocate(4096));
    EXPECT_TRUE(content_of(name).ends_with("data")) << round;
    ASSERT_TRUE(world.run(writer->close(), 60s));
  }
  ASSERT_TRUE(world.run(other.unmount(), 120s));
}

TEST_F(MountRanges, AReaderBesideAWriterSeesUnsyncedRecords) {
  open_log();
  ASSERT_TRUE(world.run(file->append("own"), 60s));
  EXPECT_EQ(content_of("log"), "firstown");
  append("second");
  EXPECT_EQ(content_of("log"), "firstownsecond");
}

TEST_F(MountRanges, ADescriptorThatMayWriteSeesUnsyncedRecords) {
  open_log();
  append("second");
  world.run_for(2s);
  EXPECT_EQ(world.run(file->read_all(), 60s).value(), "firstsecond");
}

TEST_F(MountRanges, ADirectReadSeesUnsyncedRecords) {
  open_log();
  ASSERT_TRUE(world.run(file->append("own"), 60s));
  world.run_for(2s);
  append("second");
  EXPECT_EQ(world.run(process->volume.read(file->handle(), 8, 100, 0, true), 60s)->view(), "second");
}

TEST_F(MountRanges, AWriterOpensAFileWithItsUnsyncedSize) {
  const auto other = world.run(scene.client().open(in_cluster("file"), client::Filesystem::Open::create), 60s).value();
  ASSERT_TRUE(world.run(other->write(0, Bytes::of(std::string("data"))), 60s));
  file = world.run(calls().open("file", Access::write), 60s).value();
  EXPECT_EQ(world.run(file->status(), 60s)->size, 4u);
}

TEST_F(MountRanges, AnEarlierWriterSeesTheUnsyncedSize) {
  file = world.run(calls().open("file", Access::create_new), 60s).value();
  ASSERT_TRUE(world.run(file->write(0, "own"), 60s));
  ASSERT_TRUE(world.run(file->sync(), 60s));
  const auto other = world.run(scene.client().open(in_cluster("file"), client::Filesystem::Open::write), 60s).value();
  ASSERT_TRUE(world.run(other->write(3, Bytes::of(std::string("data"))), 60s));
  world.run_for(2s);
  EXPECT_EQ(world.run(file->status(), 60s)->size, 7u);
}

TEST_F(MountRanges, ASizeFromBeforeASyncIsNotCachedForLong) {
  file = world.run(calls().open("file", Access::create_new), 60s).value();
  ASSERT_TRUE(world.run(file->write(0, std::string(2 << 20, 'x')), 60s));
  ASSERT_TRUE(world.run(file->sync(), 60s));
  ASSERT_TRUE(world.run(file->write(0, "own"), 60s));
  EXPECT_LE(world.run(file->status(), 60s)->valid, 1s);
}

TEST_F(MountRanges, AnOpenLogShowsItsSizeWithoutAMaster) {
  open_log();
  ASSERT_TRUE(world.run(file->append("own"), 60s));
  world.run_for(3s);
  for (int i = 0; i < 3; ++i) scene.cluster.kill_master(i);
  const Result<mount::Status> status = world.run(file->status(), 5s);
  EXPECT_EQ(status ? status->size : 0, 8u);
  for (int i = 0; i < 3; ++i) scene.cluster.start_master(i);
}

TEST_F(MountRanges, AnAbsentMasterHidesNoRecords) {
  open_log();
  append("second");
  for (int i = 0; i < 3; ++i) scene.cluster.kill_master(i);
  TaskGroup group;
  std::uint64_t size = 0;
  group.spawn(file->status(), [&size](Result<mount::Status> status) { size = status.value().size; });
  world.run_for(5s);
  for (int i = 0; i < 3; ++i) scene.cluster.start_master(i);
  world.run_for(30s);
  EXPECT_EQ(size, 11u);
}

TEST_F(MountRanges, ATruncationDoesNotTrustTheCachedSize) {
  file = world.run(calls().open("file", Access::create_new), 60s).value();
  world.run_for(2s);
  process->pause();  // so that the event about the write has not been applied
  const auto other = world.run(scene.client().open(in_cluster("file"), client::Filesystem::Open::write), 60s).value();
  ASSERT_TRUE(world.run(other->write(0, Bytes::of(std::string("data"))), 60s));
  ASSERT_TRUE(world.run(other->close(), 60s));
  process->resume(false);
  ASSERT_TRUE(world.run(file->truncate(0), 60s));
  EXPECT_EQ(content_of("file"), "");
}

}  // namespace
}  // namespace gfs::sim::mounts
