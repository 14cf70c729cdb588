// A copy that is built in steps shows its source as it was at the beginning, whatever happens between the steps.
#include "master/state/stepwise_copy.h"

#include <gtest/gtest.h>

#include "tests/master/random_ops.h"
#include "tests/master/through_checkpoint.h"
#include "tests/sanitized.h"

namespace gfs::master {
namespace {

// All that a copy takes from its source.
std::string describe_tree(const MasterState& state, InodeId id, const std::string& path = {}) {
  const Namespace& names = state.names();
  const bus::FileInfo info = state.info(id, {});
  std::string text = fmt::format("{} {} {} {} {} {} {} {} {} {} {} {} {}", path, static_cast<int>(info.type), info.size,
                                 info.replicas, info.mtime_ms, info.mtime_ns, info.mode, info.uid, info.gid,
                                 info.target, info.begin, static_cast<int>(info.ack), names.inode(id)->appends);
  text += fmt::format(" {} {} {}", static_cast<int>(info.special), names.inode(id)->atime_ns, names.xattrs().find(id));
  state.chunks().walk_file(id, 0, [&](std::uint32_t index, ChunkHandle handle) {
    if (state.chunks().find(handle)->configuration.unwritten) return true;
    const ChunkPart part = state.chunks().part(id).value_or(ChunkPart{});
    text += index > 0 ? fmt::format(" {}:{}", index, handle) : fmt::format(" {}@{}+{}", handle, part.offset, part.size);
    return true;
  });
  text += '\n';
  names.list(id, {}, [&](std::string_view name, InodeId child) {
    if (child != names.snapshots().directory()) text += describe_tree(state, child, fmt::format("{}/{}", path, name));
    return true;
  });
  return text;
}

// Only a restore, which ends the copy, changes whether a chunk is written without activating it. And the leader packs
// only files whose chunk has been written. A file of the copy that moves with its bytes would only change its description.
bool leader_would_log(const MasterState& state, const Op& op) {
  if (std::holds_alternative<RestoreChunkOp>(op.body)) return false;
  const auto is_in_copy = [&state](InodeId file) {
    return state.names().pending_copy() && file >= state.names().pending_copy()->head;
  };
  std::vector<InodeId> moved;
  if (const auto* move = std::get_if<ReplaceChunkOp>(&op.body)) moved = {move->inode};
  if (const auto* move = std::get_if<RepackOp>(&op.body)) moved = move->parts.front().files;
  if (const auto* move = std::get_if<MovePackedOp>(&op.body)) {
    moved = move->sharers;
    moved.push_back(move->first.inode);
  }
  if (std::ranges::any_of(moved, is_in_copy)) return false;
  const auto* pack = std::get_if<FinishPackOp>(&op.body);
  const std::optional<Chunk> chunk = pack != nullptr ? state.chunks().find(pack->handle) : std::nullopt;
  return !chunk || !chunk->configuration.unwritten;
}

TEST(StepwiseCopy, RandomOpsBetweenTheStepsChangeNothingInIt) {
  std::size_t disturbed = 0;
  for (std::uint64_t seed = 1; seed <= (kSanitized ? 5 : 30); ++seed) {
    MasterState state;
    RandomOps ops(seed, 3);
    if (seed % 2 == 0) ops.with_mounts();
    std::string expected;
    InodeId source;
    for (int i = 0; i < 2500 && state.names().inodes().size() < 1000; ++i) {
      const Op op = ops.next(state);
      if (!leader_would_log(state, op)) continue;
      const bool was_pending = state.names().pending_copy().has_value();
      const InodeId head = was_pending ? state.names().pending_copy()->head : InodeId{};
      const Decision decision = state.apply(op);
      if (!was_pending && state.names().pending_copy()) {
        source = std::get<BeginCopyOp>(op.body).inode;
        expected = describe_tree(state, source);
      } else if (was_pending && !state.names().pending_copy() && decision.ok()) {
        ASSERT_EQ(describe_tree(state, head), expected) << "seed " << seed;
        disturbed += state.names().inode(source) == nullptr || describe_tree(state, source) != expected;
      } else if (was_pending && i % 100 == 0) {
        Result<MasterState> loaded = through_checkpoint(state);
        ASSERT_TRUE(loaded) << "seed " << seed << ": " << loaded.error().text();
        ASSERT_EQ(loaded->dump(), state.dump()) << "seed " << seed;
        state = *std::move(loaded);
      }
    }
  }
  EXPECT_GT(disturbed, kSanitized ? 10u : 100u);
}

class StepwiseCopyTest : public testing::Test {
 protected:
  // /a/d0/f0 ... /a/d2/f2, with one chunk each.
  StepwiseCopyTest() {
    const ServerId server{.bytes = {1}};
    for (int i = 0; i < 9; ++i) {
      run(MakeDirectoryOp{fmt::format("/a/d{}", i / 3), true});
      const InodeId file = run(CreateFileOp{fmt::format("/a/d{}/f{}", i / 3, i % 3), 3}).info.inode;
      const ChunkHandle handle{state.last_handle().value + 1};
      run(AllocateChunkOp{file, 0, handle, {server}, server});
      run(ActivateOp{handle, {1}});
      run(SetSizeOp{file, 10});
    }
  }
  Decision run(OpBody body) { return state.apply({{{}, 0, ++time}, std::move(body)}); }
  InodeId find(std::string_view path) const { return state.names().find(path).value(); }
  void begin(const std::string& target, WallMs every = 0) {
    ASSERT_TRUE(run(BeginCopyOp{.source = "/a",
                                .target = target,
                                .named = !target.starts_with('/'),
                                .inode = find("/a"),
                                .every = every})
                    .ok());
    head = state.names().pending_copy()->head;
  }
  Decision finish() {
    run(ContinueCopyOp{head, 1000});
    return run(FinishCopyOp{head, "/a"});
  }
  void expect_nothing_left() {
    run(PurgeOp{1000});
    EXPECT_FALSE(state.names().pending_copy());
    EXPECT_EQ(state.names().inode(head), nullptr);
    EXPECT_EQ(state.chunks().places(), 9u);
    EXPECT_EQ(state.names().trashed(), Usage());
    EXPECT_TRUE(through_checkpoint(state));
  }

  MasterState state;
  WallMs time = 0;
  InodeId head;
};

TEST_F(StepwiseCopyTest, AStepDoesBoundedWork) {
  begin("s");
  const std::uint64_t before = state.names().inodes().size();
  run(ContinueCopyOp{head, 5});
  EXPECT_EQ(state.names().inodes().size(), before + 3) << "a directory, and two files with a chunk each";
  EXPECT_FALSE(awaits_copy(state.names(), find("/a/d0/f1")));
  EXPECT_TRUE(awaits_copy(state.names(), find("/a/d0/f2")));
  EXPECT_EQ(run(FinishCopyOp{head, "/a"}).code, Code::conflict);
  EXPECT_EQ(run(BeginCopyOp{"/a", "t", true, find("/a")}).code, Code::conflict);
  const Decision made = finish();
  EXPECT_EQ(made.files, 9u);
  EXPECT_EQ(made.directories, 4u);
  EXPECT_EQ(made.handle.value, 9u);
}

TEST_F(StepwiseCopyTest, ItIsInvisibleAndUnchangeableUntilItIsComplete) {
  const Usage before = state.names().usage(Namespace::kRoot);
  begin("/b");
  run(ContinueCopyOp{head, 5});
  EXPECT_EQ(state.names().usage(Namespace::kRoot), before);
  EXPECT_EQ(state.names().trashed(), Usage());
  const InodeId copied = state.names().inodes().last();
  EXPECT_EQ(run(SetSizeOp{copied, 99}).code, Code::refused);
  ASSERT_TRUE(finish().ok());
  EXPECT_TRUE(run(SetSizeOp{copied, 99}).ok());
}

TEST_F(StepwiseCopyTest, TruncationsAndPurgesOfTheSourceDoNotReachIt) {
  const std::string expected = describe_tree(state, find("/a"));
  begin("s");
  const InodeId file = find("/a/d2/f0");
  const TruncateOp in_place{
      .path = "/a/d2/f0", .inode = file, .size = 5, .cut = state.chunks().at(file, 0), .version = {1}};
  EXPECT_EQ(run(in_place).code, Code::conflict) << "the chunk is shared now";
  EXPECT_TRUE(run(TruncateOp{.path = "/a/d1/f0", .inode = find("/a/d1/f0")}).ok());
  run(ExpireOp{{run(RemoveOp{"/a", true, 1000}).info.inode}});
  run(PurgeOp{1000});
  ASSERT_EQ(state.names().trash().size(), 0u);
  ASSERT_TRUE(finish().ok());
  EXPECT_EQ(describe_tree(state, head), expected);
}

TEST_F(StepwiseCopyTest, ItIsDeletedIfItsTargetIsTakenMeanwhile) {
  begin("/b");
  run(MakeDirectoryOp{"/b", false});
  EXPECT_EQ(finish().code, Code::already_exists);
  expect_nothing_left();
}

TEST_F(StepwiseCopyTest, ItIsDeletedIfAQuotaForbidsItMeanwhile) {
  begin("s");
  run(SetDirectoryPolicyOp{"/", {.quota_files = 20}});
  EXPECT_EQ(finish().code, Code::quota_exceeded);
  expect_nothing_left();
}

TEST_F(StepwiseCopyTest, ItIsDeletedWhenTheMasterIsRestored) {
  begin("s");
  run(ContinueCopyOp{head, 5});
  ASSERT_TRUE(run(BeginEpochOp{2}).ok());
  expect_nothing_left();
}

TEST_F(StepwiseCopyTest, AScheduleKeepsItsPhaseAndSkipsMissedTimes) {
  ASSERT_TRUE(run(SetScheduleOp{"/a", 1000, 2}).ok());
  const WallMs first = time;
  time += 3500;
  begin("s", 1000);
  ASSERT_TRUE(finish().ok());
  const SnapshotSchedules::Schedule& schedule = state.schedules().all().begin()->second;
  EXPECT_EQ(schedule.due, first + 4000);
  EXPECT_EQ(schedule.snapshots, std::vector{head});
  run(RemoveSnapshotOp{"s"});
  EXPECT_TRUE(schedule.snapshots.empty());
}

TEST_F(StepwiseCopyTest, ImpossibleSchedulesAreRefused) {
  EXPECT_EQ(run(SetScheduleOp{"/none", 1000, 2}).code, Code::not_found);
  EXPECT_EQ(run(SetScheduleOp{"/a", 0, 0}).code, Code::not_found);
  for (const WallMs every : {WallMs{-1000}, WallMs{999}, WallMs{1} << 62})
    EXPECT_EQ(run(SetScheduleOp{"/a", every, 2}).code, Code::invalid_argument) << every;
  EXPECT_EQ(run(SetScheduleOp{"/a", 1000, UINT32_MAX}).code, Code::too_large);
  ASSERT_TRUE(run(SetScheduleOp{"/a", 1000, 999}).ok());
  EXPECT_EQ(run(SetScheduleOp{"/a", 2000, 1}).code, Code::too_large) << "all schedules share the limit";
  begin("s");
  ASSERT_TRUE(finish().ok());
  EXPECT_EQ(run(SetScheduleOp{"/.snapshots", 1000, 1}).code, Code::invalid_argument);
}

}  // namespace
}  // namespace gfs::master
