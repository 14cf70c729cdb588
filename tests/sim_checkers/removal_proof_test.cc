// `--remove` and expiry beside writers that make no claim. Three masters with keys, in virtual time.
#include <cmath>

#include "base/mutant.h"
#include "client_cli/client/job_feed.h"
#include "client_cli/client/whole/upload.h"
#include "tests/sim/guarantees/unclaimed_writer.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct RemovalProof : MountFixture {
  static constexpr std::uint32_t kPacked = 0, kOwnChunk = 3;

  static Plan plan_with_trash() {
    Plan plan = site_plan();
    plan.trash = 1h;
    return plan;
  }
  RemovalProof() : MountFixture(plan_with_trash()) {}

  template <class T>
  Result<T> run(Task<T> task) {
    return world.run(std::move(task), 200s);
  }
  Task<bus::FileInfo> upload(std::string name, std::uint32_t replicas) {
    client::Upload whole(scene.client(), in_cluster(name), {}, replicas);
    co_await whole.append(Bytes::of(std::string("first")));
    (void)co_await whole.finish();
    co_return co_await scene.client().stat(in_cluster(name));
  }
  UnclaimedWriter store(const std::string& name, std::uint32_t replicas = kOwnChunk) {
    stored = run(upload(name, replicas)).value();
    EXPECT_EQ(stored.packed, replicas == kPacked);
    return {scene.client(), stored};
  }
  bool exists(const std::string& name) { return run(scene.client().exists(in_cluster(name))).value(); }

  // Takes the next job, and returns its content.
  std::string take() {
    if (!feed) {
      feed.emplace(scene.client(), kTop,
                   client::GroupSettings{.group = "g", .lease = 1h, .rules = {.settle_ms = 1000}, .remove = true});
    }
    job = run(feed->next()).value();
    std::string content;
    EXPECT_TRUE(run(job->read_content([&content](const Bytes& piece) {
      content += piece.view();
      return Result<>();
    })));
    return content;
  }
  void acknowledge() {
    job->done();
    EXPECT_TRUE(run(feed->report()));
  }
  void elect_another_leader() {
    const int leader = scene.cluster.leader();
    scene.cluster.kill_master(leader);
    world.run_for(10s);
    scene.cluster.start_master(leader);
  }
  void restart_chunkservers() {
    for (int i = 0; i < 3; ++i) scene.cluster.kill_chunkserver(i);
    for (int i = 0; i < 3; ++i) scene.cluster.start_chunkserver(i);
    world.run_for(20s);
  }
  bus::ChunkLayout layout() { return run(scene.ask_master(bus::LocateForRead{stored.inode, 0, 1}))->layout.at(0); }
  int only_holder() {
    const bus::Member holder = layout().members.at(0);
    for (int i = 0; i < 3; ++i) {
      if (holder.control.contains(fmt::format("cs{}", i))) return i;
    }
    return -1;
  }

  // From the acknowledgement of a job to the removal of its file.
  std::string cost_of_removal() {
    constexpr Duration kSync = 50ms;
    EXPECT_EQ(take(), "first");
    const auto set_sync_time = [this](Duration time) {
      const SimDisk::Faults disk{.latency_min = 1us, .latency_max = 1us, .sync_fixed = time};
      for (int i = 0; i < 3; ++i) {
        scene.cluster.disk(i).set_faults(disk);
        scene.cluster.master_disk(i).set_faults(disk);
      }
    };
    world.run_for(5s);
    set_sync_time(kSync);
    const Instant began = world.now();
    acknowledge();
    const long syncs = std::lround(to_seconds(world.now() - began) / to_seconds(kSync));
    EXPECT_FALSE(run(scene.client().exists(job->path)).value());
    set_sync_time({});
    return fmt::format("{} syncs", syncs);
  }

  bus::FileInfo stored;
  std::optional<client::JobFeed> feed;
  std::optional<client::Job> job;
};

TEST_F(RemovalProof, AnUnreportedAppendGetsAnotherJob) {
  UnclaimedWriter writer = store("log");
  ASSERT_EQ(take(), "first");
  ASSERT_TRUE(run(writer.append(" second")));
  acknowledge();
  EXPECT_TRUE(exists("log"));
  EXPECT_TRUE(run(writer.append(" third")));
  EXPECT_TRUE(take().starts_with("first second"));
}

TEST_F(RemovalProof, AnUnreportedOverwriteGetsAnotherJob) {
  for (const std::uint32_t replicas : {kOwnChunk, kPacked}) {
    UnclaimedWriter writer = store("file", replicas);
    ASSERT_EQ(take(), "first");
    ASSERT_TRUE(run(writer.write(0, "FIRST")));
    acknowledge();
    world.run_for(12s);  // the primary's report would be one more change
    EXPECT_EQ(take(), "FIRST");
    acknowledge();
    EXPECT_FALSE(exists("file"));
  }
}

TEST_F(RemovalProof, AnOverwriteThatNoChunkserverRemembersGetsAnotherJob) {
  for (const bool syncs_first : {false, true}) {
    UnclaimedWriter writer = store("file");
    ASSERT_TRUE(run(writer.write(5, "!")));  // it keeps the layout
    world.run_for(syncs_first ? 40s : 12s);
    ASSERT_EQ(take(), "first!");
    ASSERT_TRUE(!syncs_first || run(writer.locate_for_sync()));
    ASSERT_TRUE(run(writer.write(0, "FIRST")));
    restart_chunkservers();
    acknowledge();
    ASSERT_TRUE(exists("file"));
    EXPECT_EQ(take(), "FIRST!");
    acknowledge();
  }
}

TEST_F(RemovalProof, AJobWaitsUntilItsFileIsFrozen) {
  store("unreachable", 1);
  const int holder = only_holder();
  scene.cluster.kill_chunkserver(holder);
  store("other");
  take();
  EXPECT_EQ(job->path, in_cluster("other"));
  acknowledge();
  scene.cluster.start_chunkserver(holder);
  take();
  EXPECT_EQ(job->path, in_cluster("unreachable"));
  EXPECT_EQ(job->tries(), 1U);
}

// The job's freeze meets the activation that the writer has asked for.
TEST_F(RemovalProof, SlowDisksStarveNeitherTheJobNorTheWriter) {
  UnclaimedWriter writer = store("file");
  restart_chunkservers();
  for (int i = 0; i < 3; ++i) scene.cluster.disk(i).set_faults({.sync_fixed = 1500ms});
  TaskGroup writing;
  std::optional<Result<>> written;
  writing.spawn(writer.write(5, "!"), [&written](Result<> result) { written = std::move(result); });
  world.run_for(500ms);
  const Instant began = world.now();
  feed.emplace(scene.client(), kTop, client::GroupSettings{.group = "g", .lease = 1h, .remove = true});
  EXPECT_TRUE(run(feed->next()));
  EXPECT_LT(world.now() - began, 40s);
  EXPECT_TRUE(world.run_until([&] { return written.has_value(); }, 60s) && *written);
}

TEST_F(RemovalProof, AJobLeavesAWaitingWriterItsNewVersion) {
  UnclaimedWriter writer = store("file");
  restart_chunkservers();
  const Version before = layout().version;
  for (int i = 0; i < 3; ++i) scene.cluster.disk(i).set_faults({.sync_fixed = 1500ms});
  feed.emplace(scene.client(), kTop, client::GroupSettings{.group = "g", .lease = 1h, .remove = true});
  TaskGroup working;
  std::optional<Result<>> written;
  working.spawn(writer.write(5, "!"), [&written](Result<> result) { written = std::move(result); });
  world.run_for(500ms);
  working.spawn(feed->next(), [](const Result<client::Job>& /*job*/) {});
  ASSERT_TRUE(world.run_until([&] { return written.has_value(); }, 60s) && *written);
  EXPECT_EQ(layout().version.value, before.value + 1);
}

TEST_F(RemovalProof, ASnapshotHidesNoOverwrite) {
  UnclaimedWriter writer = store("file");
  ASSERT_EQ(take(), "first");
  ASSERT_TRUE(run(writer.write(0, "FIRST")) && run(scene.client().create_snapshot(kTop, "s")));
  acknowledge();
  EXPECT_EQ(take(), "FIRST");
}

TEST_F(RemovalProof, ALaterWriteFailsUntilTheFileIsRestored) {
  for (const std::uint32_t replicas : {kOwnChunk, kPacked}) {
    UnclaimedWriter writer = store("file", replicas);
    ASSERT_TRUE(replicas == kPacked || run(writer.write(5, "!")));  // it keeps the layout
    world.run_for(12s);
    take();
    acknowledge();
    ASSERT_FALSE(exists("file"));
    for (int leader = 0; leader < 2; ++leader) {
      EXPECT_EQ(run(writer.write(0, "late")).error().code, Code::not_found);
      EXPECT_EQ(run(writer.append("late")).error().code, Code::not_found);
      elect_another_leader();
    }
    ASSERT_TRUE(run(scene.client().restore_trash(stored.inode, fmt::format("/restored{}", replicas))));
    EXPECT_TRUE(run(writer.write(0, "again")));
    EXPECT_TRUE(run(writer.append("again")));
  }
}

TEST_F(RemovalProof, AWriterWhoseRecordsWereProcessedCanSync) {
  UnclaimedWriter writer = store("log");
  ASSERT_TRUE(run(writer.append(" second")));
  world.run_for(12s);
  ASSERT_EQ(take(), "first second");
  acknowledge();
  ASSERT_FALSE(exists("log"));
  EXPECT_TRUE(run(writer.sync_appends()));
}

TEST_F(RemovalProof, AMountCannotStoreIntoARemovedPackedFile) {
  store("file", kPacked);
  world.run_for(2s);
  file = run(calls().open("file", Access::write)).value();  // no group watches it yet
  ASSERT_EQ(take(), "first");
  acknowledge();
  ASSERT_FALSE(exists("file"));
  ASSERT_TRUE(run(file->write(0, "FIRST")));
  EXPECT_EQ(errno_of(run(file->close()).error()), ESTALE);
}

TEST_F(RemovalProof, AFileThatAMountHasOpenStaysThroughAnElection) {
  store("log");
  world.run_for(2s);
  file = run(calls().open("log", Access::write)).value();  // no group watches it yet
  world.run_for(5s);
  ASSERT_EQ(take(), "first");
  acknowledge();
  elect_another_leader();
  world.run_for(60s);
  EXPECT_TRUE(exists("log"));
  EXPECT_TRUE(run(file->write(0, "FIRST")) && run(file->close()));
}

TEST_F(RemovalProof, AnOrdinaryRemovalStopsNoWriter) {
  UnclaimedWriter writer = store("log");
  ASSERT_TRUE(run(writer.append(" second")) && run(scene.client().remove(in_cluster("log"))));
  elect_another_leader();
  world.run_for(60s);
  EXPECT_TRUE(run(writer.append(" third")) && run(writer.sync_appends()));
}

// The leader dies at each moment between the acknowledgement and the removal.
TEST_F(RemovalProof, AnElectionFailsOnlyTheWritersOfRemovedFiles) {
  int removed = 0, kept = 0;
  for (Duration delay{}; removed < 2; delay += 150us) {
    const std::string name = fmt::format("log{}", to_us(delay));
    UnclaimedWriter writer = store(name);
    ASSERT_TRUE(run(writer.append("!")));
    world.run_for(12s);
    ASSERT_EQ(take(), "first!");
    job->done();
    TaskGroup reporting;
    reporting.spawn(feed->report());
    world.run_for(delay);
    const int leader = scene.cluster.leader();
    scene.cluster.kill_master(leader);
    const Result<> appended = run(writer.append("?"));
    scene.cluster.start_master(leader);
    world.run_for(20s);
    ASSERT_EQ(exists(name), appended.has_value()) << name;
    ++(appended ? kept : removed);
    if (!appended) continue;
    ASSERT_EQ(take(), "first!?");
    acknowledge();
  }
  EXPECT_GT(kept, 2);
}

TEST_F(RemovalProof, AnUnreachableFileDelaysNoOtherRemoval) {
  store("unreachable", 1);
  const int holder = only_holder();
  take();
  scene.cluster.kill_chunkserver(holder);
  acknowledge();
  world.run_for(15s);
  for (const std::uint32_t replicas : {kOwnChunk, kPacked}) {
    store("other", replicas);
    take();
    acknowledge();
    EXPECT_FALSE(exists("other"));
  }
  EXPECT_TRUE(exists("unreachable"));
  scene.cluster.start_chunkserver(holder);
  world.run_for(30s);
  EXPECT_FALSE(exists("unreachable"));
}

TEST_F(RemovalProof, AnyOneChunkserverMayBeDown) {
  for (int server = 0; server < 3; ++server) {
    UnclaimedWriter writer = store("log");
    ASSERT_EQ(take(), "first");
    ASSERT_TRUE(run(writer.append(" second")));
    scene.cluster.kill_chunkserver(server);
    acknowledge();
    ASSERT_EQ(take(), "first second");
    ASSERT_TRUE(run(scene.client().create_snapshot(kTop, fmt::format("s{}", server))));
    acknowledge();
    world.run_for(10s);
    ASSERT_FALSE(exists("log"));
    scene.cluster.start_chunkserver(server);
    world.run_for(20s);
  }
}

TEST_F(RemovalProof, TheProofCostsNoSync) {
  {
    const ScopedMutant bug("removal_without_proof");
    store("unproven");
    EXPECT_EQ(cost_of_removal(), "2 syncs");
  }
  store("packed", kPacked);
  EXPECT_EQ(cost_of_removal(), "2 syncs");
  store("chunk");
  EXPECT_EQ(cost_of_removal(), "2 syncs");
  store("old chunk");
  restart_chunkservers();
  elect_another_leader();
  world.run_for(25s);  // until the mount has reported its open files
  EXPECT_EQ(cost_of_removal(), "2 syncs");
}

TEST_F(RemovalProof, ALogDoesNotExpireWithAnUnreportedAppend) {
  UnclaimedWriter writer = store("log");
  ASSERT_TRUE(run(writer.append(" second")));
  world.run_for(200s);
  ASSERT_TRUE(run(writer.append(" third")) && run(scene.client().set_expiry({.path = kTop, .age_ms = 60'000})));
  world.run_for(30s);
  EXPECT_TRUE(exists("log"));
  EXPECT_TRUE(run(writer.append(" fourth")));
  world.run_for(200s);
  EXPECT_FALSE(exists("log"));
  EXPECT_EQ(run(writer.append("late")).error().code, Code::not_found);
}

TEST_F(RemovalProof, AFileDoesNotExpireWithAnUnreportedOverwrite) {
  UnclaimedWriter writer = store("file");
  store("untouched");
  world.run_for(100s);
  ASSERT_TRUE(run(writer.write(0, "FIRST")) && run(scene.client().set_expiry({.path = kTop, .age_ms = 60'000})));
  world.run_for(5s);
  EXPECT_FALSE(exists("untouched"));
  world.run_for(45s);
  EXPECT_TRUE(exists("file"));
}

TEST_F(RemovalProof, UnreachableFilesStayAndDelayNoLimit) {
  constexpr int kFiles = 300;  // more than one op takes
  const auto name = [](int number) { return fmt::format("unreachable{}", number); };
  for (int i = 0; i < kFiles; ++i) store(name(i), 1);
  for (const char* other : {"old", "new"}) store(other, kPacked);
  for (int i = 0; i < 3; ++i) scene.cluster.kill_chunkserver(i);
  world.run_for(5s);
  ASSERT_TRUE(run(scene.client().set_expiry({.path = kTop, .bytes = 5})));
  world.run_for(5s);
  EXPECT_FALSE(exists("old"));
  world.run_for(100s);
  EXPECT_TRUE(exists(name(0)) && exists("new"));
  for (int i = 0; i < 3; ++i) scene.cluster.start_chunkserver(i);
  world.run_for(30s);
  EXPECT_EQ(run(scene.client().list(kTop))->size(), 1U);
}

TEST_F(RemovalProof, AFileWhoseServerWasForgottenExpires) {
  store("lost", 1);
  const ServerId holder = layout().members.at(0).server;
  scene.cluster.kill_chunkserver(only_holder());
  ASSERT_TRUE(run(scene.client().set_expiry({.path = kTop, .age_ms = 60'000})));
  world.run_for(200s);
  ASSERT_TRUE(exists("lost"));
  ASSERT_TRUE(run(scene.ask_master(bus::ForgetServer{holder, true})));
  world.run_for(5s);
  EXPECT_FALSE(exists("lost"));
}

TEST_F(RemovalProof, ExpiryWithAServerOffNeedsNoNewVersions) {
  std::map<InodeId, Version> versions;
  for (int i = 0; i < 12; ++i) {
    store(std::to_string(i));
    versions[stored.inode] = layout().version;
  }
  scene.cluster.kill_chunkserver(0);
  world.run_for(100s);
  ASSERT_TRUE(run(scene.client().set_expiry({.path = kTop, .age_ms = 60'000})));
  world.run_for(5s);
  EXPECT_TRUE(run(scene.client().list(kTop))->empty());
  for (const auto& [inode, version] : versions) {
    stored.inode = inode;
    EXPECT_EQ(layout().version, version);
  }
}

}  // namespace
}  // namespace gfs::sim::mounts
