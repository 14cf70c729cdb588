// Opens and lookups under a subtree lease: which need no request, and that no client learns of a change before it ends.
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cerrno>

#include "bus/envelope.h"
#include "bus/messages/client/masters.h"
#include "bus/messages/client/policy.h"
#include "tests/sim/workload/client.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct SubtreeLease : MountFixture {
  void SetUp() override {
    MountFixture::SetUp();
    const SimDisk::Faults disk{.latency_min = 1us, .latency_max = 1us, .sync_fixed = 10us};
    for (int i = 0; i < 3; ++i) {
      scene.cluster.disk(i).set_faults(disk);
      scene.cluster.master_disk(i).set_faults(disk);
    }
    set_round_trip(100us);
    scene.network.set_message_faults([this](const std::string& from, const std::string&, const bus::Frames& frames) {
      const Result<bus::Envelope> header = bus::decode<bus::Envelope>(frames.envelope);
      if (from == "mount0" && header && (header->kind == bus::MountLook::kind || header->kind == bus::MountList::kind))
        ++requests;
      return bus::SimNetwork::Odds{};
    });
    for (const char* directory : {"a", "a/b", "busy"}) run(scene.client().make_directory(in_cluster(directory)));
    run(put("a/b/file", "old"));
    world.run_for(11s);
  }
  void TearDown() override {
    scene.network.set_message_faults({});
    MountFixture::TearDown();
  }
  template <class T>
  void run(Task<T> work) {
    const Result<T> done = world.run(std::move(work), 60s);
    ASSERT_TRUE(done) << done.error().text();
  }
  void set_round_trip(Duration time) {
    scene.network.set_faults({.delay_min = time / 2, .delay_max = time / 2 + 1us, .slow = 0});
  }
  Task<> put(std::string path, std::string content) {
    const std::shared_ptr<client::File> made = co_await scene.client().begin_file(in_cluster(path));
    co_await made->append(Bytes::of(std::move(content)));
    co_await scene.client().finish_file(made, in_cluster(path), {.replace = true});
  }
  std::string read(const std::string& path) {
    const Result<std::string> content = world.run(calls().read_file(path), 60s);
    return content ? *content : errno_of(content.error()) == ENOENT ? "missing" : content.error().text();
  }
  // Reads the file until the mount has a new lease, and returns the requests of one more read.
  int requests_to_read(const std::string& path) {
    (void)read(path);
    world.run_for(25ms);
    (void)read(path);
    requests = 0;
    (void)read(path);
    return requests;
  }
  Duration time_of(Task<> work) {
    const Instant began = world.now();
    run(std::move(work));
    return world.now() - began;
  }

  int requests = 0;
};

TEST_F(SubtreeLease, RepeatedCallsNeedNoRequest) {
  EXPECT_EQ(requests_to_read("a/b/file"), 0);
  EXPECT_EQ(requests_to_read("a/b/other"), 0);
  run(calls().list("a/b", true));
  requests = 0;
  EXPECT_EQ(world.run(calls().list("a/b", true), 1s)->size(), 1u);
  EXPECT_EQ(read("a/b/third"), "missing");
  EXPECT_EQ(requests, 0);
  world.run_for(20ms);
  EXPECT_EQ(read("a/b/file"), "old");
  EXPECT_EQ(requests, 1);
}

TEST_F(SubtreeLease, OwnChangesKeepItAndAreShown) {
  run(calls().make("a/new", {.mode = S_IFDIR | 0755}));
  requests = 0;
  const auto create = [this]() -> Task<> { co_await (co_await calls().open("a/new/1", Access::create))->close(); };
  EXPECT_LT(time_of(create()), 5ms);
  EXPECT_EQ(requests, 0);
  run(calls().rename("a/new/1", "a/new/2", mount::RenameMode::replace));
  EXPECT_EQ(read("a/new/1"), "missing");
  EXPECT_EQ(world.run(calls().list("a/new", false), 1s)->count("2"), 1u);
  run(calls().remove("a/new/2", false));
  EXPECT_TRUE(world.run(calls().list("a/new", false), 1s)->empty());
}

TEST_F(SubtreeLease, AMountDoesNotWaitForItsOwn) {
  const auto store = [this](std::string path) -> Task<> {
    const OpenFile made = co_await calls().open(std::move(path), Access::create);
    co_await made->write(0, std::string(2 << 20, 'x'));
    co_await made->close();
  };
  EXPECT_LT(time_of(store("a/large")), 10ms);
  EXPECT_EQ(requests_to_read("a/other"), 0);
}

TEST_F(SubtreeLease, AnotherClientsCloseOfTheMountsFileWaitsForIt) {
  file = world.run(calls().open("a/shared", Access::create), 1s).value();
  const auto writer = *world.run(scene.client().open(in_cluster("a/shared"), client::Filesystem::Open::write), 1s);
  run(writer->write(0, Bytes::of("one")));
  world.run_for(11s);
  ASSERT_EQ(requests_to_read("a/other"), 0);
  EXPECT_GT(time_of(writer->close()), 15ms);
}

TEST_F(SubtreeLease, AWriterWaitsOnceAndOnlyForItsSubtree) {
  run(put("busy/1", "x"));
  ASSERT_EQ(requests_to_read("a/b/file"), 0);
  EXPECT_LT(time_of(put("busy/2", "x")), 10ms);
  ASSERT_EQ(requests_to_read("a/b/file"), 0);
  const Duration held = time_of(put("a/b/file", "new"));
  EXPECT_GT(held, 15ms);
  EXPECT_LT(held, 25ms);
  EXPECT_EQ(read("a/b/file"), "new");
  world.run_for(9s);
  EXPECT_EQ(requests_to_read("a/b/file"), 1);
  world.run_for(1s);
  EXPECT_EQ(requests_to_read("a/b/file"), 0);
}

TEST_F(SubtreeLease, EventsWaitForIt) {
  const bus::ReadEvents::Reply start =
      *world.run(scene.ask_master(bus::ReadEvents{.from = bus::ReadFrom::now, .wait_ms = 0}), 1s);
  ASSERT_EQ(requests_to_read("a/b/other"), 0);
  TaskGroup writer;
  writer.spawn(put("a/b/other", "new"));
  run(scene.ask_master(bus::ReadEvents{.after = start.next, .filter = {.kinds = {"file.created"}}}));
  EXPECT_EQ(read("a/b/other"), "new");
}

TEST_F(SubtreeLease, TheRemovalOfAnAncestorWaitsForIt) {
  run(put("a/1", "x"));  // so that only a/b is leased
  ASSERT_EQ(requests_to_read("a/b/file"), 0);
  const auto remove = [this]() -> Task<> { (void)co_await scene.client().remove(in_cluster("a"), true); };
  EXPECT_GT(time_of(remove()), 15ms);
  EXPECT_EQ(read("a/b/file"), "missing");
}

TEST_F(SubtreeLease, ARenamedDirectoryLosesItsName) {
  run(put("a/1", "x"));
  for (int i = 0; i < 2; ++i) run(calls().list("a/b", true));
  EXPECT_EQ(requests_to_read("a/b/file"), 0);
  run(scene.client().rename(in_cluster("a/b"), in_cluster("a/c")));
  EXPECT_FALSE(world.run(calls().list("a/b", true), 1s));
}

TEST_F(SubtreeLease, ANewLeaderWaitsForIt) {
  ASSERT_EQ(requests_to_read("a/b/file"), 0);
  const Instant leased = world.now();
  const int old_leader = scene.cluster.leader();
  TaskGroup transfer;
  transfer.spawn(scene.ask_master(bus::TransferLead{}), [](const Result<bus::TransferLead::Reply>&) {});
  ASSERT_TRUE(
      world.run_until([&] { return scene.cluster.leader() >= 0 && scene.cluster.leader() != old_leader; }, 5ms));
  client::Settings settings = client_settings(scene.plan);
  settings.master = known_masters(scene.plan)[scene.cluster.leader()];
  ClientProcess writer(world, scene.network, "writer", 1, settings, scene.cluster.admin_key());
  run(writer.filesystem.make_directory(in_cluster("a/b/new")));
  EXPECT_GT(world.now() - leased, 19ms);
}

TEST_F(SubtreeLease, ASlowReplyShortensIt) {
  set_round_trip(16ms);
  world.run_for(1s);
  ASSERT_EQ(requests_to_read("a/b/file"), 0);
  world.run_for(4ms);
  (void)read("a/b/file");
  EXPECT_EQ(requests, 1);
}

TEST_F(SubtreeLease, AClaimedFileIsAlwaysAskedFor) {
  const auto writer = *world.run(scene.client().open(in_cluster("a/b/file"), client::Filesystem::Open::write), 1s);
  run(writer->write(0, Bytes::of("one")));
  run(writer->sync());
  world.run_for(11s);
  EXPECT_EQ(requests_to_read("a/b/file"), 1);
  run(writer->write(0, Bytes::of("two")));
  EXPECT_EQ(read("a/b/file"), "two");
  run(writer->close());
}

TEST_F(SubtreeLease, ANewExpiryRuleSparesAFileThatWasJustOpened) {
  world.run_for(2min);
  ASSERT_EQ(requests_to_read("a/b/file"), 0);
  world.run_for(6s);  // the leader no longer knows of those opens
  ASSERT_EQ(read("a/b/other"), "missing");
  requests = 0;
  file = world.run(calls().open("a/b/file", Access::read), 1s).value();
  ASSERT_EQ(requests, 0);
  process->pause();  // it cannot report the file
  run(scene.ask_master(bus::SetExpiry{.path = in_cluster("a"), .age_ms = 60'000}));
  world.run_for(4500ms);
  EXPECT_EQ(world.run(scene.client().exists(in_cluster("a/b/file")), 1s), true);
  process->resume(true);
  world.run_for(6s);
  file.reset();
  world.run_for(10ms);
  EXPECT_EQ(requests_to_read("a/b/file"), 1);
}

}  // namespace
}  // namespace gfs::sim::mounts
