// The usage of a tree knows which of its bytes are holes, and quotas count only the others.
#include "master/state/holes/file_holes.h"

#include <gtest/gtest.h>

#include "tests/master/through_checkpoint.h"

namespace gfs::master {
namespace {

class FileHoles : public testing::Test {
 protected:
  static constexpr std::uint64_t kMiB = 1 << 20;

  explicit FileHoles(std::uint32_t level = kLevel) {
    run(SetLevelOp{level});
    top = run(MakeDirectoryOp{"/top"}).info.inode;
    file = run(CreateFileOp{"/top/f", 3}).info.inode;
  }

  Decision run(OpBody body) {
    Op op{{{}, 0, 1000}, std::move(body)};
    (void)encode_op(op);
    return state.apply(op);
  }
  Code allocate(std::uint32_t index) {
    return run(AllocateChunkOp{file, index, state.last_handle().next(), {server}, server, true, true}).code;
  }
  void measure(std::uint32_t index, std::uint64_t bytes) {
    run(NoteHolesOp{{{state.chunks().at(file, index), bytes}}, {file}});
  }
  Code truncate(std::uint64_t size) {
    TruncateOp op{"/top/f", file, size};
    if (size % kChunkSize != 0) op.cut = state.chunks().at(file, static_cast<std::uint32_t>(size / kChunkSize));
    op.version = {1};
    for (const ChunkHandle handle : state.chunks().range(file, 0, kChunksMax)) op.ended.push_back({handle, {1}});
    return run(op).code;
  }
  void limit(std::int64_t bytes) { run(SetDirectoryPolicyOp{"/top", {.quota_bytes = bytes}}); }
  std::uint64_t stored() const {
    EXPECT_EQ(state.names().holes().of(file), count_holes(state, file, state.names().inode(file)->size));
    return state.names().usage(top).stored();
  }

  MasterState state;
  Random random{1};
  ServerId server = ServerId::random(random);
  InodeId top, file;
};

TEST_F(FileHoles, AChunkCountsFullyUntilItIsMeasured) {
  allocate(3);
  run(SetSizeOp{file, 3 * kChunkSize + 10 * kMiB});
  EXPECT_EQ(stored(), 10 * kMiB);
  allocate(1);
  EXPECT_EQ(stored(), 10 * kMiB) << "a new chunk in a hole is still empty";
  EXPECT_EQ(state.take_unmeasured().size(), 2U);
  const std::int64_t ctime_ns = state.names().inode(file)->ctime_ns;
  measure(1, kMiB);
  EXPECT_EQ(stored(), 11 * kMiB);
  measure(1, NoteHolesOp::Measured::kFull);
  EXPECT_EQ(stored(), kChunkSize + 10 * kMiB);
  EXPECT_EQ(state.names().inode(file)->ctime_ns, ctime_ns);
}

TEST_F(FileHoles, AnExtensionStoresNothingAndNeedsNoQuota) {
  allocate(0);
  run(SetSizeOp{file, kMiB});
  limit(kMiB);
  EXPECT_EQ(truncate(10ULL << 40), Code::ok);
  EXPECT_EQ(stored(), kMiB);
  EXPECT_EQ(allocate(7), Code::quota_exceeded);
  EXPECT_EQ(truncate(1000), Code::ok);
  EXPECT_EQ(stored(), 1000U);
}

TEST_F(FileHoles, ChunksBeyondTheLoggedSizeCountAgainstAQuota) {
  limit(100 * kMiB);
  EXPECT_EQ(allocate(10), Code::ok);
  EXPECT_EQ(allocate(20), Code::ok);
  EXPECT_EQ(allocate(30), Code::quota_exceeded);
  measure(10, kMiB);
  EXPECT_EQ(allocate(30), Code::ok);
}

TEST_F(FileHoles, TheTrashAndACheckpointKeepThem) {
  allocate(0);
  run(SetSizeOp{file, 5 * kChunkSize});
  measure(0, kMiB);
  run(RemoveOp{"/top/f", false, 1000});
  EXPECT_EQ(state.names().usage(top), Usage());
  EXPECT_EQ(state.names().trashed().stored(), kMiB);
  const Result<MasterState> loaded = through_checkpoint(state);
  ASSERT_TRUE(loaded);
  EXPECT_EQ(loaded->dump(), state.dump());
  EXPECT_EQ(loaded->names().trashed().stored(), kMiB);
}

struct FileHolesAtLevelNine : FileHoles {
  FileHolesAtLevelNine() : FileHoles(9) {}
};

TEST_F(FileHolesAtLevelNine, CountAsDataUntilTheLevelRises) {
  ASSERT_EQ(truncate(100 * kChunkSize), Code::ok);
  limit(kMiB);
  EXPECT_EQ(truncate(101 * kChunkSize), Code::quota_exceeded);
  EXPECT_EQ(allocate(0), Code::quota_exceeded);
  run(SetLevelOp{10});
  EXPECT_EQ(stored(), 0U);
  EXPECT_EQ(allocate(0), Code::ok);
}

TEST_F(FileHolesAtLevelNine, AreFoundBeforeAndBehindChunks) {
  const InodeId behind = file;
  allocate(0);
  run(SetSizeOp{file, kChunkSize + kMiB});
  file = run(CreateFileOp{"/top/before", 3}).info.inode;
  allocate(1);
  run(SetSizeOp{file, kChunkSize + kMiB});
  run(SetLevelOp{10});
  EXPECT_EQ(state.names().holes().of(behind), kMiB);
  EXPECT_EQ(state.names().holes().of(file), kChunkSize);
}

TEST_F(FileHolesAtLevelNine, AreFoundBehindAPartOfAPack) {
  file = run(BeginFileOp{"/top/pack", 3}).info.inode;
  allocate(0);
  ASSERT_EQ(run(FinishPackOp{file, state.chunks().at(file, 0), {1}, {{"/top/small", 0, 100}}}).code, Code::ok);
  file = state.names().find("/top/small").value();
  run(SetSizeOp{file, kMiB});
  run(SetLevelOp{10});
  EXPECT_EQ(stored(), 100U);
}

}  // namespace
}  // namespace gfs::master
