// Another client truncates a file while a request of a mount is slow. The mount's calls must not fail because of that.
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct TruncatedElsewhere : MountFixture {
  Task<OpenFile> create(std::string name) {
    OpenFile created = co_await calls().open(std::move(name), Access::create_new);
    co_await created->append("first\n");
    co_await created->sync();
    co_return created;
  }
  void truncate(const std::string& name) {
    ASSERT_TRUE(world.run(scene.client().truncate(in_cluster(name), 3), 60s));
    world.run_for(100ms);
  }
  // As a read that waits for a chunkserver does.
  Task<> lock_pages(InodeRef inode, Duration time) {
    const Semaphore::Held busy = co_await inode->page_lock.take(kShared);
    co_await world.sleep(time);
  }
};

TEST_F(TruncatedElsewhere, AStuckReadOfAnotherFileFailsNoLaterReader) {
  const OpenFile busy = world.run(create("busy"), 60s).value();
  file = world.run(create("file"), 60s).value();
  TaskGroup reads;
  reads.spawn(lock_pages(busy->inode(), 5s));
  truncate("busy");
  truncate("file");
  ASSERT_TRUE(world.run(file->close(), 60s));
  const Result<std::string> content = world.run(calls().read_file("file"), 60s);
  ASSERT_TRUE(content) << content.error().text();
  EXPECT_EQ(*content, "fir");
}

TEST_F(TruncatedElsewhere, AStuckReadOfAnotherFileFailsNoOpenReader) {
  const OpenFile busy = world.run(create("busy"), 60s).value();
  ASSERT_TRUE(world.run(world.run(create("file"), 60s).value()->close(), 60s));
  file = world.run(calls().open("file", Access::read), 60s).value();
  TaskGroup reads;
  reads.spawn(lock_pages(busy->inode(), 5s));
  truncate("busy");
  truncate("file");
  const Result<std::string> content = world.run(file->read_all(), 1s);
  ASSERT_TRUE(content) << content.error().text();
  EXPECT_EQ(*content, "fir");
}

TEST_F(TruncatedElsewhere, AStuckReadOfAnotherFileFailsNoReadAfterAnOwnTruncation) {
  const OpenFile busy = world.run(create("busy"), 60s).value();
  ASSERT_TRUE(world.run(world.run(create("log"), 60s).value()->close(), 60s));
  ASSERT_TRUE(world.run(calls().read_file("log"), 60s));
  TaskGroup reads;
  reads.spawn(lock_pages(busy->inode(), 5s));
  truncate("busy");
  file = world.run(calls().open("log", Access::write), 60s).value();  // queues the removal of its padding
  ASSERT_TRUE(world.run(file->truncate(2), 60s));
  const Result<std::string> content = world.run(file->read_all(), 60s);
  ASSERT_TRUE(content) << content.error().text();
  EXPECT_EQ(*content, "fi");
}

TEST_F(TruncatedElsewhere, AnAppendWhoseReplyWasLostSucceedsOnce) {
  file = world.run(create("log"), 60s).value();
  scene.network.set_message_faults([this](const std::string& from, const std::string& to, const bus::Frames&) {
    return bus::SimNetwork::Odds{.loss = from.starts_with("cs") && to == process->host ? 1.0 : 0.0};
  });
  ASSERT_TRUE(world.run(file->append("second\n"), 60s));
  world.run_for(100ms);
  ASSERT_EQ(world.run(scene.read_file("log"), 60s).value(), "first\nsecond\n");
  truncate("log");
  scene.network.set_message_faults({});
  const Result<> closed = world.run(file->close(), 120s);
  ASSERT_TRUE(closed) << closed.error().text();
  EXPECT_EQ(world.run(calls().read_file("log"), 60s).value(), "fir");
}

}  // namespace
}  // namespace gfs::sim::mounts
