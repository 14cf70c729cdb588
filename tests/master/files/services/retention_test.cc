// Retention of appended files: which chunks are deleted, the accounting afterwards, and which ops are refused.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "master/files/services/retention_planner.h"
#include "master/log/checkpoint/frozen_state.h"
#include "master/state/state.h"
#include "master/state/tree_chunks.h"

namespace gfs::master {
namespace {

constexpr WallMs kHour = 3600 * 1000;

class RetentionTest : public testing::Test {
 protected:
  Decision run(OpBody body) {
    Op op{{{}, 0, time}, std::move(body)};
    (void)encode_op(op);
    return state.apply(op);
  }
  // An appended file; all of its chunks but the last one are sealed.
  InodeId log(const std::string& path, std::uint32_t chunks) {
    const InodeId file = run(CreateFileOp{path, 3}).info.inode;
    run(MarkAppendOp{file});
    for (std::uint32_t i = 0; i < chunks; ++i) grow(file);
    return file;
  }
  void grow(InodeId file) {
    const std::uint32_t end = state.chunks().end(file);
    if (end > 0) run(SealChunkOp{state.chunks().at(file, end - 1), {1}, kChunkSize});
    ServerId server;
    server.bytes[0] = 1;
    const Decision made = run(AllocateChunkOp{file, end, {state.last_handle().value + 1}, {server}, server});
    EXPECT_TRUE(made.ok()) << made.text;
    run(ActivateOp{made.handle, {1}});
  }
  // Does the work of RetentionLoop.
  void look(InodeId file) {
    for (int round = 0; round < 3; ++round) {
      if (std::optional<TrimHeadOp> op = plan_retention(state, file, time)) EXPECT_TRUE(run(*op).ok());
    }
  }
  std::uint64_t first(InodeId file) { return state.names().retention().begin(file) / kChunkSize; }

  MasterState state;
  WallMs time = 1000;
};

TEST_F(RetentionTest, KeepsTheLastBytesAndTheirOffsets) {
  const InodeId file = log("/f", 6);
  look(file);
  EXPECT_EQ(first(file), 0u) << "there is no rule";
  run(SetRetentionOp{"/", 0, 2 * kChunkSize});
  look(file);
  EXPECT_EQ(first(file), 3u) << "5 full chunks: the last 2 stay";
  EXPECT_EQ(state.names().inode(file)->size, 5 * kChunkSize);
  EXPECT_EQ(state.names().usage(Namespace::kRoot).bytes, 2 * kChunkSize);
  EXPECT_EQ(state.check_kept(file, 2).error().code, Code::not_kept);
  EXPECT_TRUE(state.check_kept(file, 3));
  run(SetRetentionOp{"/", 0, 1});
  look(file);
  EXPECT_EQ(first(file), 4u) << "the append records are in the last sealed chunk";
}

TEST_F(RetentionTest, ChunksGoWhenAllInThemIsOldEnough) {
  run(SetRetentionOp{"/", kHour, 0});
  const InodeId file = log("/f", 3);
  look(file);
  time += kHour / 2;
  grow(file);
  look(file);
  time += kHour / 2 - 1;
  look(file);
  EXPECT_EQ(first(file), 0u);
  time += 1;
  look(file);
  EXPECT_EQ(first(file), 2u);
  time += kHour;
  look(file);
  EXPECT_EQ(first(file), 2u) << "the last sealed chunk stays";
}

TEST_F(RetentionTest, TheNearestRuleHolds) {
  run(MakeDirectoryOp{"/a/b", true});
  run(SetRetentionOp{"/a", 0, 1});
  run(SetRetentionOp{"/a/b/f", 0, 0});
  const InodeId kept = log("/a/b/f", 4), other = log("/a/b/g", 4);
  EXPECT_TRUE(run(SetRetentionOp{"/a/b/f", 0, 0}).ok());
  look(kept);
  look(other);
  EXPECT_EQ(first(kept), 0u);
  EXPECT_EQ(first(other), 2u);
  run(SetRetentionOp{"/a/b/f", 0, 0, true});
  look(kept);
  EXPECT_EQ(first(kept), 2u);
}

TEST_F(RetentionTest, ChunksThatMayStillGrowStay) {
  const InodeId file = log("/f", 3);
  EXPECT_EQ(run(TrimHeadOp{file, 2}).code, Code::conflict) << "no sealed chunk would follow";
  EXPECT_EQ(run(TrimHeadOp{file, 9}).code, Code::conflict);
  EXPECT_TRUE(run(TrimHeadOp{file, 1}).ok());
  const InodeId plain = run(CreateFileOp{"/p", 3}).info.inode;
  EXPECT_EQ(run(TrimHeadOp{plain, 1}).code, Code::conflict);
}

TEST_F(RetentionTest, WhatWentComesBackOnlyInAnEmptyFile) {
  const InodeId file = log("/f", 5);
  run(TrimHeadOp{file, 2});
  ServerId server;
  const Decision refused = run(AllocateChunkOp{file, 1, {state.last_handle().value + 1}, {server}, server});
  EXPECT_EQ(refused.code, Code::not_kept);
  EXPECT_EQ(run(TruncateOp{"/f", file, kChunkSize}).code, Code::not_kept);
  std::vector<EndedChunk> ended;
  for (ChunkHandle handle : state.chunks().range(file, 0, 100)) ended.push_back({handle, {1}});
  const Decision cut = run(TruncateOp{"/f", file, 0, {}, {}, ended});
  ASSERT_TRUE(cut.ok()) << cut.text;
  EXPECT_EQ(first(file), 0u);
  EXPECT_EQ(state.names().usage(Namespace::kRoot).bytes, 0u);
  grow(file);
  EXPECT_EQ(state.chunks().end(file), 1u);
}

TEST_F(RetentionTest, SnapshotsAndCheckpointsKnowWhereFilesBegin) {
  const InodeId file = log("/f", 5);
  run(SetRetentionOp{"/f", kHour, 77});
  run(TrimHeadOp{file, 2, 4});
  const std::uint64_t frozen = tree_chunks(state, file).value().digest;
  ASSERT_TRUE(run(SnapshotOp{"/f", "/g", false, frozen}).ok());
  const InodeId copy = state.names().find("/g").value();
  EXPECT_EQ(first(copy), 2u);
  EXPECT_TRUE(run(TrimHeadOp{file, 3}).ok());
  EXPECT_NE(state.chunks().at(copy, 2), ChunkHandle{});

  FrozenState pieces(state);
  StateLoader loader(kChunkSize);
  PieceKind kind{};
  for (std::string piece; pieces.next(kind, piece);) ASSERT_TRUE(loader.add(kind, piece));
  Result<MasterState> loaded = loader.finish();
  ASSERT_TRUE(loaded) << loaded.error().text();
  EXPECT_EQ(loaded->dump(), state.dump());
  EXPECT_EQ(loaded->names().usage(Namespace::kRoot), state.names().usage(Namespace::kRoot));
}

}  // namespace
}  // namespace gfs::master
