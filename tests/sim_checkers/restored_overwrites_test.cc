// A file is overwritten after a backup, and the master is then restored to the state of that backup.
#include "client_cli/transfer/rollback.h"
#include "master/files/backup/backup_file.h"
#include "tests/sim/site/operator.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct RestoredOverwriteTest : ClusterTest {
  // Returns a function that restores the present state.
  auto back_up() {
    world.run_for(1min);
    EXPECT_TRUE(world.run(fetch_backup(*filesystem, false), 60s));
    cluster->kill_master();
    auto backup = cluster->copy_master();
    cluster->start_master();
    return [this, backup = std::move(backup)](Duration after = 1min) {
      world.run_for(after);
      cluster->kill_master();
      ASSERT_TRUE(world.run(cluster->put_back_master(backup), 60s));
      cluster->adopt_epoch = 0;
      cluster->start_master();
    };
  }
  Task<> write_to_chunks(std::string path, std::vector<std::uint64_t> indexes, std::string text) {
    const auto file = co_await filesystem->open(std::move(path), client::Filesystem::Open::create, 3);
    for (const std::uint64_t index : indexes) co_await file->write(index * filesystem->chunk_size(), Bytes::of(text));
    co_await file->close();
  }
  std::int64_t mtime_of(std::string path) { return world.run(filesystem->stat(std::move(path)), 60s).value().mtime_ms; }
  std::string doubts() {
    const bus::Diagnose::Reply health = world.run(filesystem->diagnose(), 60s).value();
    const auto found = std::ranges::find(health.findings, "GFS_FILES_IN_DOUBT", &bus::Diagnose::Finding::code);
    return found == health.findings.end() ? "" : found->text;
  }
};

TEST_F(RestoredOverwriteTest, TheNextLeaderStampsIt) {
  start(3);
  ASSERT_TRUE(put("/f", "old"));
  const auto restore = back_up();
  const std::int64_t mtime_ms = mtime_of("/f");
  ASSERT_TRUE(put("/f", "new"));
  cluster->kill_master();
  cluster->start_master();

  restore();
  world.run_for(90s);
  EXPECT_EQ(get("/f"), "new");
  EXPECT_NE(mtime_of("/f"), mtime_ms);
  EXPECT_EQ(doubts(), "");
}

TEST_F(RestoredOverwriteTest, ASlowStampDoesNotDelayOthers) {
  start(3);
  for (const char* path : {"/slow", "/f"}) ASSERT_TRUE(put(path, "old"));
  const auto restore = back_up();
  const std::int64_t mtime_ms = mtime_of("/f");
  std::optional<ChunkHandle> slow;
  network.set_message_faults([&slow](const std::string&, const std::string&, const bus::Frames& frames) {
    const Result<bus::Envelope> envelope = bus::decode<bus::Envelope>(frames.envelope);
    if (!envelope || envelope->kind != bus::TruncateChunk::kind) return bus::SimNetwork::Odds{};
    const ChunkHandle stamped = bus::decode<bus::TruncateChunk>(frames.body).value().handle;
    if (!slow) slow = stamped;
    return bus::SimNetwork::Odds{.loss = stamped == *slow ? 1.0 : 0.0};
  });
  ASSERT_TRUE(put("/slow", "new"));
  ASSERT_TRUE(world.run_until([&slow] { return slow.has_value(); }, 10s));
  ASSERT_TRUE(put("/f", "new"));
  world.run_for(20s);  // until then, the primary's own report could reach the restored master
  network.set_message_faults({});

  restore(0s);
  world.run_for(90s);
  EXPECT_EQ(get("/f"), "new");
  EXPECT_NE(mtime_of("/f"), mtime_ms);
}

TEST_F(RestoredOverwriteTest, ARollbackWaitsUntilItIsKnown) {
  plan.trash = 72h;
  start(3);
  ASSERT_TRUE(put("/f", "old"));
  ASSERT_TRUE(world.run(filesystem->create_snapshot("/f", "/good"), 60s));
  const auto restore = back_up();
  ASSERT_TRUE(put("/f", "bad"));

  restore();
  transfer::Rollback rollback{"/good", "/f", false, [](const std::string& why) { FAIL() << why; }};
  const auto early = world.run(transfer::roll_back(*filesystem, rollback), 120s);
  world.run_for(90s);
  if (!early) {
    EXPECT_EQ(early.error().code, Code::unavailable) << early.error().text();
    ASSERT_TRUE(world.run(transfer::roll_back(*filesystem, rollback), 120s));
  }
  EXPECT_EQ(get("/f"), "old");
}

TEST_F(RestoredOverwriteTest, AFileThatMayLackAFilledHoleIsInDoubt) {
  start(3);
  ASSERT_TRUE(world.run(write_to_chunks("/image", {1}, "old"), 60s));
  ASSERT_TRUE(world.run(write_to_chunks("/unchanged", {1}, "old"), 60s));
  const auto restore = back_up();
  const std::int64_t mtime_ms = mtime_of("/image");
  ASSERT_TRUE(world.run(write_to_chunks("/image", {0, 1}, "new"), 60s));

  restore();
  world.run_for(90s);
  EXPECT_NE(mtime_of("/image"), mtime_ms);
  EXPECT_TRUE(doubts().contains("/image"));
  EXPECT_FALSE(doubts().contains("/unchanged"));
}

}  // namespace
}  // namespace gfs::sim
