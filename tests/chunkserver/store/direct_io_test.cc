// Which reads and writes bypass the page cache, on a simulated disk whose direct writes take a known time.
#include "chunkserver/store/direct_io.h"

#include <gtest/gtest.h>

#include "tests/chunkserver/store_fixture.h"

namespace gfs::chunkserver {
namespace {

constexpr std::uint64_t kPart = 256 << 10;

struct DirectIoTest : StoreTest {
  void begin(Duration per_part, std::uint64_t seed = 1) {
    fresh(seed);
    serial = 0;
    ASSERT_TRUE(adopt(kChunk, 1));
    platter->set_faults({.direct_per_mib = 4 * per_part});
  }
  // Starts all writes at once, and returns how long they took together.
  Duration write_all(const std::vector<std::uint64_t>& offsets, std::uint64_t size = kPart) {
    const Instant begun = world.now();
    std::vector<Task<std::uint64_t>> writes;
    for (std::uint64_t offset : offsets) {
      ++serial;
      const std::string text(size, static_cast<char>('a' + serial));
      put_into(model, offset, text);
      writes.push_back(store().writes().write(mutation(kChunk, 1, serial, offset, text)));
    }
    const auto results = world.run(all_of(std::move(writes)));
    for (const Result<std::uint64_t>& written : results.value()) EXPECT_TRUE(written) << written.error().text();
    return world.now() - begun;
  }
  Duration extend(std::uint64_t size = kPart) { return write_all({info().length}, size); }

  std::uint64_t serial = 0;
  std::string model;
};

TEST_F(DirectIoTest, OnlyLargeAlignedWritesWaitForTheDevice) {
  begin(100ms);
  EXPECT_GE(extend(), 100ms);
  EXPECT_LT(extend(kPart - 4096), 50ms) << "small";
  EXPECT_LT(write_all({0}), 50ms) << "an overwrite";
  EXPECT_LT(extend(kPart + 1), 50ms) << "unaligned size";
  EXPECT_LT(extend(), 50ms) << "unaligned offset";
  EXPECT_TRUE(read_all() == model);
}

TEST_F(DirectIoTest, TheSettingTurnsItOff) {
  settings.direct_io_min = 0;
  begin(100ms);
  EXPECT_LT(extend(), 50ms);
}

TEST_F(DirectIoTest, AChunkThatIsBeingReadStaysInThePageCache) {
  begin(100ms);
  extend();
  ASSERT_TRUE(read(0, 1));
  EXPECT_LT(extend(), 50ms);
  world.run_for(11s);
  EXPECT_GE(extend(), 100ms);
}

TEST_F(DirectIoTest, ASlowDeviceGetsThePageCacheForAWhile) {
  begin(1100ms);
  std::vector<std::uint64_t> apart;
  for (std::uint64_t i = 0; i < 8; ++i) apart.push_back(2 * i * kPart);
  EXPECT_LT(write_all(apart), 1200ms) << "only the first write waits for the device";
  EXPECT_LT(extend(), 50ms);
  world.run_for(12s);
  EXPECT_GE(extend(), 1100ms);
  EXPECT_TRUE(read_all() == model);
}

TEST_F(DirectIoTest, MergedWritesKeepTheirPlaces) {
  begin(10ms);
  std::vector<std::uint64_t> offsets;
  for (std::uint64_t i = 0; i < 24; ++i) {
    if (i != 3) offsets.push_back(i * kPart);
  }
  write_all(offsets);
  EXPECT_TRUE(read_all() == model);
}

TEST_F(DirectIoTest, SyncedDirectWritesSurviveAPowerCut) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    model.clear();
    begin(1ms, seed);
    write_all({0, kPart, 2 * kPart});
    ASSERT_TRUE(sync());
    platter->power_cut();
    open();
    EXPECT_TRUE(read_all() == model) << "seed " << seed;
  }
}

TEST_F(DirectIoTest, OnlyTheFirstLargeReadOfARangeIsDirect) {
  TaskGroup tasks;
  DirectIo direct(world, tasks, kPart);
  EXPECT_FALSE(direct.note_read(kChunk, 0, kPart - 1));
  EXPECT_TRUE(direct.note_read(kChunk, 0, kPart));
  EXPECT_TRUE(direct.note_read(kChunk, kPart, kPart));
  EXPECT_TRUE(direct.note_read(kChunk, kChunkSize - kPart, kPart));
  EXPECT_FALSE(direct.note_read(kChunk, 0, kPart));
  for (std::uint64_t other = 1000; other < 3000; ++other) direct.note_read(ChunkHandle{other}, 0, 1);
  EXPECT_TRUE(direct.note_read(kChunk, 0, kPart)) << "the history is bounded";
}

}  // namespace
}  // namespace gfs::chunkserver
