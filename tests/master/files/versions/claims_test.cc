// What the end of a claim does to its file. After each op, a checkpoint must load to the same state.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "master/state/event_builder.h"
#include "master/state/expiry/write_order.h"
#include "tests/master/through_checkpoint.h"

namespace gfs::master {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

class ClaimsTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kWriter = 7;

  explicit ClaimsTest(std::uint32_t level = kLevel) {
    run(SetLevelOp{level});
    run(OpenMountOp{kWriter});
    file = run(CreateFileOp{"/f", 3}).info.inode;
    run(SetSizeOp{file, 10, false, true});
  }

  Decision run(OpBody body) {
    const Decision decision = state.apply({{{}, 0, time += 10}, std::move(body)});
    EXPECT_TRUE(decision.ok()) << decision.text;
    events.clear();
    for (const bus::Event& event : builder.take()) events.push_back(event.kind + " " + event.path);
    const Result<MasterState> loaded = through_checkpoint(state);
    EXPECT_TRUE(loaded && loaded->dump() == state.dump());
    return decision;
  }
  void claim(std::uint64_t from = 0, std::uint64_t writer = kWriter) { run(ClaimFileOp{{file, writer, from}}); }
  void lapse() {
    time += bus::ClaimFile::kLastsMs;
    run(LapseClaimsOp{});
  }
  Inode inode() const { return *state.names().inode(file); }
  void expect_change_by(const std::function<void()>& end) {
    const Inode before = inode();
    end();
    EXPECT_THAT(events, ElementsAre("file.changed /f"));
    EXPECT_EQ(+inode().mtime, time);
    EXPECT_NE(+inode().revision, +before.revision);
    EXPECT_EQ(order_of(inode()), order_of(before));
    EXPECT_EQ(+inode().written, +before.written);
  }
  void expect_silent_lapse() {
    const Inode before = inode();
    lapse();
    EXPECT_THAT(events, IsEmpty());
    EXPECT_TRUE(inode() == before);
    EXPECT_FALSE(state.claims().since(file));
  }

  MasterState state{1000};
  EventBuilder builder{state};
  WallMs time = 1'000'000;
  InodeId file;
  std::vector<std::string> events;
};

TEST_F(ClaimsTest, ALapseIsAChangeEvenAfterAReportAndARenewal) {
  claim();
  run(SetSizeOp{.inode = file, .size = 10, .changed = true, .writing = true});
  claim(UINT64_MAX);
  expect_change_by([this] { lapse(); });
}

TEST_F(ClaimsTest, AnotherWritersCloseDoesNotHideTheChange) {
  claim();
  claim(10, 8);
  run(SetSizeOp{.inode = file, .size = 20, .complete = true, .writer = 8});
  expect_change_by([this] { lapse(); });
}

TEST_F(ClaimsTest, AFenceIsAChangeOnlyOnce) {
  claim();
  expect_change_by([this] { run(RevokeLocksOp{kWriter}); });
  run(ReleaseLocksOp{kWriter, 2, true});
  EXPECT_THAT(events, IsEmpty());
  expect_silent_lapse();
}

TEST_F(ClaimsTest, ACloseEndsTheRewriteOfAFencedWriterOnly) {
  const auto is_rewritten_after_close = [this] {
    run(SetSizeOp{.inode = file, .complete = true});
    return write_state(state, file, time).rewritten;
  };
  claim();
  EXPECT_TRUE(is_rewritten_after_close());
  run(RevokeLocksOp{kWriter});
  EXPECT_TRUE(write_state(state, file, time).rewritten);
  EXPECT_FALSE(is_rewritten_after_close());
}

TEST_F(ClaimsTest, AClaimThatFollowsAFenceCountsAgain) {
  run(RevokeLocksOp{kWriter});
  claim();
  run(ReleaseLocksOp{kWriter, 2});
  EXPECT_THAT(events, IsEmpty());
  expect_change_by([this] { run(CloseMountOp{kWriter}); });
}

TEST_F(ClaimsTest, AFenceLeavesOtherWritersAlone) {
  claim(0, 8);
  run(RevokeLocksOp{kWriter});
  EXPECT_THAT(events, IsEmpty());
}

TEST_F(ClaimsTest, AClaimOnAnEmptyFileCoversItsLaterBytes) {
  file = run(CreateFileOp{"/empty", 3}).info.inode;
  claim();
  expect_silent_lapse();
  claim();
  run(SetSizeOp{file, 10});
  lapse();
  EXPECT_THAT(events, ElementsAre("file.changed /empty"));
}

TEST_F(ClaimsTest, AClaimOnNewBytesIsNoChange) {
  claim(10);
  claim(0, 8);
  run(SetSizeOp{.inode = file, .size = 10, .changed = true, .complete = true, .writer = 8});
  expect_silent_lapse();
}

TEST_F(ClaimsTest, AWriterThatEndsItsClaimKeepsItsMtime) {
  claim();
  run(SetAttributesOp{.path = "/f", .attributes = {.mtime_ms = 5}});
  run(ClaimFileOp{{.inode = file, .writer = kWriter, .closing = true}});
  expect_silent_lapse();
  EXPECT_EQ(+inode().mtime, 5);
}

TEST_F(ClaimsTest, AClaimInTheBackupIsNoChangeSinceTheRestore) {
  claim();
  run(BeginEpochOp{2});
  EXPECT_THAT(state.claims().rewritten_files(), ElementsAre(file));
  EXPECT_THAT(state.deletions().losses(), IsEmpty());
  expect_silent_lapse();
}

TEST_F(ClaimsTest, ARestoreNamesAClaimedFileThatIsStillPacked) {
  const ServerId server{.bytes = {1}};
  const InodeId pack = run(BeginFileOp{"/pack", 3}).info.inode;
  const ChunkHandle handle = state.last_handle().next();
  run(AllocateChunkOp{pack, 0, handle, {server}, server});
  run(ActivateOp{handle, {1}});
  const bus::MountStep store{
      .kind = bus::MountStep::Kind::store, .inode = file, .pack = pack, .size = 5, .base_size = 10};
  ASSERT_EQ(run(MountBatchOp{kWriter, 1, 1, {store}, {}, {}, 3, 0}).batch->results.at(0).code, 0);
  claim();
  run(BeginEpochOp{2});
  EXPECT_EQ(state.deletions().losses().size(), 1U);
}

TEST_F(ClaimsTest, TheClaimOfADeletedFileLapses) {
  run(CloseMountOp{kWriter});
  claim();
  run(RemoveOp{"/f"});
  ASSERT_EQ(state.names().inode(file), nullptr);
  lapse();
  EXPECT_THAT(events, IsEmpty());
}

struct ClaimsAtLevelEight : ClaimsTest {
  ClaimsAtLevelEight() : ClaimsTest(8) {}
};

TEST_F(ClaimsAtLevelEight, ALapseChangesNothing) {
  claim();
  expect_silent_lapse();
}

}  // namespace
}  // namespace gfs::master
