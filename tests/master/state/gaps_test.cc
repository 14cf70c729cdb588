// The gaps of appended files in the master's state: sizes, usage and events leave them out from log level 10 on, and older
// logs replay as before. Each test ends with a checkpoint, from which the same gaps must be derived.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "master/files/services/answers/name_answers.h"
#include "master/state/event_builder.h"
#include "master/state/tree_chunks.h"
#include "tests/master/through_checkpoint.h"

namespace gfs::master {
namespace {

using testing::ElementsAre;

class GapsTest : public testing::Test {
 protected:
  void TearDown() override {
    const Result<MasterState> loaded = through_checkpoint(state);
    ASSERT_TRUE(loaded) << loaded.error().text();
    EXPECT_TRUE(loaded->names().usage(Namespace::kRoot) == state.names().usage(Namespace::kRoot));
    EXPECT_TRUE(loaded->names().trashed() == state.names().trashed());
    EXPECT_EQ(loaded->names().gaps().all().size(), state.names().gaps().all().size());
    for (const auto& [file, map] : state.names().gaps().all())
      EXPECT_EQ(loaded->names().gaps().of(file).gaps_from(0, SIZE_MAX), map.gaps_from(0, SIZE_MAX));
  }

  Decision run(OpBody body) {
    const Decision decision = state.apply({{{}, 0, ++time}, std::move(body)});
    EXPECT_TRUE(decision.ok()) << decision.text;
    events = builder.take();
    return decision;
  }
  ChunkHandle allocate(std::uint32_t index) {
    const ServerId server{.bytes = {1}};
    const ChunkHandle handle = state.last_handle().next();
    run(AllocateChunkOp{log, index, handle, {server}, server});
    run(ActivateOp{handle, {1}});
    return handle;
  }
  // Each sealed chunk has 600 of 1000 bytes, and the last chunk has 100.
  void make_log(std::uint32_t level, std::uint32_t sealed = 3) {
    run(SetLevelOp{level});
    log = run(CreateFileOp{"/log", 1}).info.inode;
    run(MarkAppendOp{log});
    for (std::uint32_t index = 0; index < sealed; ++index) run(SealChunkOp{allocate(index), {1}, 600});
    allocate(sealed);
    run(SetSizeOp{log, sealed * std::uint64_t{1000} + 100});
  }
  std::uint64_t used() const { return state.names().usage(Namespace::kRoot).bytes; }
  std::uint64_t frozen() const { return tree_chunks(state, log)->digest; }

  MasterState state{1000};
  EventBuilder builder{state};
  WallMs time = 1'000'000;
  InodeId log;
  std::vector<bus::Event> events;
};

TEST_F(GapsTest, SizesUsageAndEventsLeaveThemOut) {
  make_log(kLevel);
  EXPECT_EQ(events.back().kind, "file.grown");
  EXPECT_EQ(events.back().size, 1900u);
  EXPECT_EQ(state.info(log, {}).size, 1900u);
  EXPECT_EQ(used(), 1900u);
  run(TrimHeadOp{log, 2});
  EXPECT_EQ(events.back().length, 1200u);
  EXPECT_EQ(events.back().size, 1900u);
  EXPECT_EQ(state.info(log, {}).begin, 1200u);
  EXPECT_EQ(used(), 700u);
  EXPECT_EQ(state.end_address(log, 1200), 2000u);
  EXPECT_EQ(state.end_address(log, 1800), 2600u);
  EXPECT_EQ(state.end_address(log, 1801), 3001u);
}

TEST_F(GapsTest, AnOlderLogCountsThemUntilItsLevelIsRaised) {
  make_log(9);
  EXPECT_EQ(events.back().size, 3100u);
  EXPECT_EQ(events.back().gaps, 0u);
  EXPECT_EQ(used(), 3100u);
  EXPECT_EQ(run(TrimHeadOp{log, 1}).info.size, 3100u);
  EXPECT_EQ(state.info(log, {}).size, 1900u) << "a shadow may serve this state";
  EXPECT_EQ(through_checkpoint(state).value().names().usage(Namespace::kRoot).bytes, 2100u);
  run(SetLevelOp{kLevel});
  EXPECT_EQ(used(), 1300u);
}

TEST_F(GapsTest, ATruncationMovesOne) {
  make_log(kLevel);
  const ChunkTable& chunks = state.chunks();
  run(TruncateOp{"/log", log, 1200, chunks.at(log, 1), {1}, {{chunks.at(log, 2), {1}}, {chunks.at(log, 3), {1}}}});
  EXPECT_EQ(events.back().size, 800u);
  EXPECT_EQ(used(), 800u);
  EXPECT_THAT(gaps_of(state, log, 0).gaps, ElementsAre(600, 1200));
}

TEST_F(GapsTest, ASnapshotKeepsItsOwn) {
  make_log(kLevel);
  const InodeId copy = run(SnapshotOp{"/log", "/copy", false, frozen()}).info.inode;
  EXPECT_EQ(used(), 3800u);
  run(SealChunkOp{state.chunks().at(log, 3), {1}, 100});
  run(TrimHeadOp{log, 1});
  run(RemoveOp{"/log", false, 1000});
  EXPECT_EQ(used(), 1900u);
  EXPECT_EQ(state.names().trashed().bytes, 1300u);
  EXPECT_THAT(gaps_of(state, copy, 0).gaps, ElementsAre(600, 1600, 2600, 3100));
}

TEST_F(GapsTest, TheirNumberHasNoLimit) {
  make_log(kLevel, bus::ListGaps::kPageMax + 1);
  const bus::ListGaps::Reply first = gaps_of(state, log, 0);
  ASSERT_TRUE(first.more);
  const bus::ListGaps::Reply rest = gaps_of(state, log, bus::ListGaps::kPageMax * 1000);
  EXPECT_FALSE(rest.more);
  EXPECT_THAT(rest.gaps, ElementsAre(first.gaps.back() + 1000));
  EXPECT_EQ(rest.before, bus::ListGaps::kPageMax * 400);
}

}  // namespace
}  // namespace gfs::master
