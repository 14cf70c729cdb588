// The pure parts of a mount's files, each against a simple model or a table.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cerrno>

#include "base/random.h"
#include "client_cli/client/io/file_map.h"
#include "client_cli/mount/errors.h"
#include "client_cli/mount/files/dirty_ranges.h"
#include "client_cli/mount/files/lock_table.h"
#include "client_cli/mount/status.h"

namespace gfs::mount {
namespace {

using bus::FileLock;
using testing::ElementsAre;

using client::FileMap;

TEST(MountFileMap, SkipsTheGapsAfterSealedChunks) {
  const FileMap map(100, {60, 100, 290}, 0, 0);  // chunks of 60, 0 and 90 bytes
  EXPECT_EQ(map.locate(59).offset, 59U);
  EXPECT_EQ(map.locate(59).size, 1U);
  EXPECT_EQ(map.locate(60).offset, 200U);
  EXPECT_EQ(map.locate(60).size, 90U);
  EXPECT_EQ(map.locate(150).offset, 300U);
  EXPECT_EQ(map.stored_size(60), 60U);
  EXPECT_EQ(map.shown_size(150), 60U);
  EXPECT_TRUE(map.gap_ends_at(300));
  for (std::uint64_t size = 0; size < 400; ++size) EXPECT_EQ(map.shown_size(map.stored_size(size)), size);
}

TEST(MountFileMap, OffsetsStayWhenChunksExpire) {
  const FileMap before(100, {60, 290}, 0, 0), after(100, {290}, 200, 40);
  for (std::uint64_t offset = 160; offset < 400; ++offset)
    EXPECT_EQ(after.locate(offset).offset, before.locate(offset).offset);
  EXPECT_LT(after.locate(159).offset, after.begin());
}

TEST(MountDirtyRanges, HoldTheLatestBytes) {
  constexpr std::uint64_t kFirst = DirtyRanges::kBlock - 300, kSize = 700;
  Random random(1);
  for (int round = 0; round < 200; ++round) {
    DirtyRanges dirty;
    std::string model(kSize, '.');
    for (char letter = 'a'; letter < 'm'; ++letter) {
      const std::uint64_t at = random.below(kSize - 100), size = 1 + random.below(100);
      dirty.write(kFirst + at, std::string(size, letter));
      model.replace(at, size, size, letter);
    }
    std::vector<Patch> patches;
    dirty.collect({kFirst + 50, kSize - 100}, patches);
    std::string part(kSize - 100, '.'), all(kSize, '.');
    apply_patches(patches, kFirst + 50, part);
    EXPECT_EQ(part, model.substr(50, kSize - 100));
    while (const std::optional<DirtyRanges::Range> range = dirty.next(0)) {
      const Patch patch = dirty.take(range->offset);
      EXPECT_EQ(patch.offset / DirtyRanges::kBlock, (patch.end() - 1) / DirtyRanges::kBlock);
      apply_patches({patch}, kFirst, all);
    }
    EXPECT_EQ(all, model);
    EXPECT_EQ(dirty.cost(), 0U);
  }
}

TEST(MountDirtyRanges, ACursorFindsARangeThatHasGrownBackwards) {
  DirtyRanges dirty;
  dirty.write(100, std::string(100, 'a'));
  dirty.write(5, std::string(95, 'b'));
  EXPECT_EQ(dirty.next(10).value_or(DirtyRanges::Range()).offset, 5U);
  EXPECT_FALSE(dirty.next(200));
}

TEST(MountLockTable, SplitsAndMergesTheRangesOfOneOwner) {
  LockTable table;
  table.apply(1, {.owner = 7, .lock = {0, 10}});
  table.apply(1, {.owner = 7, .lock = {10, 30}});
  table.apply(1, {.owner = 7, .lock = {5, 8, true}});
  table.apply(1, {.owner = 7, .lock = {20, 25}, .unlock = true});
  EXPECT_THAT(table.locks(), ElementsAre(FileLock{0, 5}, FileLock{5, 8, true}, FileLock{8, 20}, FileLock{25, 30}));
  EXPECT_FALSE(table.conflict({.owner = 7, .lock = {0, 30, true}}));
  EXPECT_FALSE(table.conflict({.owner = 8, .lock = {8, 30}}));
  EXPECT_FALSE(table.conflict({.owner = 8, .lock = {20, 25, true}}));
  EXPECT_FALSE(table.conflict({.owner = 8, .lock = {.exclusive = true, .flock = true}}));
  EXPECT_TRUE(table.conflict({.owner = 8, .lock = {7, 9}}));
  table.release(1);
  EXPECT_TRUE(table.empty());
}

TEST(MountStatus, KeepsTimesBefore1970ToTheNanosecond) {
  AttributeChange change;
  change.add({.atime = timespec{-1, 1}, .mtime = timespec{-86400, 999'999'999}}, 1);
  bus::InodeRecord record;
  change.show_in(record);
  const Status status = status_of(2, record, {1000, 100}, {});
  EXPECT_EQ(std::pair(status.atime.tv_sec, status.atime.tv_nsec), std::pair(-1L, 1L));
  EXPECT_EQ(std::pair(status.mtime.tv_sec, status.mtime.tv_nsec), std::pair(-86400L, 999'999'999L));
  EXPECT_EQ(status.mode, S_IFREG | 0644U);
  EXPECT_EQ(status.uid, 1000U);
}

TEST(MountStatus, NewDirectoriesInheritTheSetGroupIdBit) {
  bus::InodeRecord directory;
  directory.attributes = {.mode = 02775, .gid = 50};
  const Result<bus::MountStep> step = creation_of({S_IFDIR | 0755, {1000, 100}}, directory, {}, 1);
  ASSERT_TRUE(step);
  EXPECT_EQ(step->attributes.mode, 02755);
  EXPECT_EQ(step->attributes.gid, 50);
}

TEST(MountErrors, DependOnTheCall) {
  const auto number = [](Code code, Call call) { return errno_of({code, "", {}}, call); };
  EXPECT_EQ(number(Code::not_found, Call::name), ENOENT);
  EXPECT_EQ(number(Code::not_found, Call::data), ESTALE);
  EXPECT_EQ(number(Code::too_large, Call::link), EMLINK);
  EXPECT_EQ(number(Code::conflict, Call::lock), EAGAIN);
  EXPECT_EQ(number(Code::conflict, Call::data), EIO);
}

}  // namespace
}  // namespace gfs::mount
