// When a written chunk is reported: after a pause, or after a minute of writing; and what is remembered until then.
#include "chunkserver/primary/written_chunks.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace gfs::chunkserver {
namespace {

using Taken = std::vector<std::pair<ChunkHandle, WrittenChunks::Written>>;

constexpr ChunkHandle kOne{1}, kTwo{2};
constexpr std::size_t kMany = 100;

std::vector<std::uint64_t> handles(const Taken& taken) {
  std::vector<std::uint64_t> out;
  for (const auto& [handle, written] : taken) out.push_back(handle.value);
  return out;
}

TEST(WrittenChunks, AreDueAfterAPauseOrAMinute) {
  WrittenChunks chunks;
  const Instant begun{};
  for (int second = 0; second < 200; ++second) {
    const Instant now = begun + std::chrono::seconds(second);
    if (second <= 150) chunks.note(kOne, now, 0);
    if (second == 5) chunks.note(kTwo, now, 0);
    std::vector<std::uint64_t> due;
    if (second == 15) due = {2};
    if (second == 60 || second == 121 || second == 160) due = {1};
    EXPECT_EQ(handles(chunks.take(now, kMany)), due) << "at " << second << " s";
  }
}

TEST(WrittenChunks, AtMostSoManyAreTakenAndTheOldestComeFirst) {
  WrittenChunks chunks;
  const Instant begun{};
  chunks.note(kTwo, begun, 0);
  chunks.note(kOne, begun + 1s, 0);
  EXPECT_THAT(handles(chunks.take(begun + 1min, 1)), testing::ElementsAre(2));
  EXPECT_THAT(handles(chunks.take(begun + 1min, 1)), testing::ElementsAre(1));
  EXPECT_THAT(handles(chunks.take(begun + 1min, 1)), testing::IsEmpty());
}

TEST(WrittenChunks, RememberOverwritingAndWhetherItWasSynced) {
  WrittenChunks chunks;
  Instant now{};
  chunks.note(kOne, now, 70);
  chunks.note(kOne, now, 0);
  chunks.note_synced(kOne);
  chunks.note_synced(kTwo);  // not written to
  Taken taken = chunks.take(now += 1min, kMany);
  ASSERT_EQ(taken.size(), 1u);
  EXPECT_EQ(taken[0].second.overwritten_ms, 70);
  EXPECT_TRUE(taken[0].second.synced);

  // The report failed. Without further writes, the entry is unchanged.
  chunks.put_back(kOne, taken[0].second, now);
  taken = chunks.take(now += 1min, kMany);
  ASSERT_EQ(taken.size(), 1u);
  EXPECT_EQ(taken[0].second.overwritten_ms, 70);
  EXPECT_TRUE(taken[0].second.synced);

  // New bytes, or a new version, do not make the synced overwrite count again. It would change the file's mtime.
  chunks.put_back(kOne, taken[0].second, now);
  chunks.note(kOne, now, 0);
  taken = chunks.take(now += 1min, kMany);
  ASSERT_EQ(taken.size(), 1u);
  EXPECT_TRUE(taken[0].second.synced);

  // Meanwhile more was overwritten, and not synced.
  chunks.note(kOne, now, 70);
  chunks.put_back(kOne, taken[0].second, now);
  taken = chunks.take(now += 1min, kMany);
  ASSERT_EQ(taken.size(), 1u);
  EXPECT_EQ(taken[0].second.overwritten_ms, 70);
  EXPECT_FALSE(taken[0].second.synced);
}

}  // namespace
}  // namespace gfs::chunkserver
