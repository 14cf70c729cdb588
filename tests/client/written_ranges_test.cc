// The checksums of unsynced writes: merged when they are adjacent, unknown where they overlap.
#include "client_cli/client/io/written_ranges.h"

#include <gtest/gtest.h>

#include "base/encoding/crc32c.h"

namespace gfs::client {
namespace {

class WrittenRangesTest : public testing::Test {
 protected:
  void write(std::uint64_t offset, std::string_view text, Version version = {1}) {
    written.note({{1}, version}, offset, {text.size(), crc32c(text)});
  }
  WrittenRanges written;
};

TEST_F(WrittenRangesTest, AdjacentWritesMergeInAnyOrder) {
  write(5, "three");
  write(0, "one");
  ASSERT_EQ(written.ranges().size(), 2u);
  write(3, "--");
  ASSERT_EQ(written.ranges().size(), 1u);
  EXPECT_EQ(written.ranges().at(0).size, 10u);
  EXPECT_EQ(written.ranges().at(0).crc, crc32c("one--three"));
}

TEST_F(WrittenRangesTest, AnOverwrittenRangeHasNoChecksum) {
  write(0, "one");
  write(2, "two");
  write(5, "three");
  EXPECT_FALSE(written.ranges().at(0).known);
  EXPECT_EQ(written.ranges().at(0).size, 5u);
  EXPECT_EQ(written.ranges().at(5).crc, crc32c("three"));
}

TEST_F(WrittenRangesTest, ASyncCoversOnlyWritesOfItsVersion) {
  write(0, "one", {2});
  write(3, "two", {3});
  EXPECT_TRUE(written.all_in({{1}, {2}}));
  EXPECT_FALSE(written.all_in({{1}, {3}}));
}

}  // namespace
}  // namespace gfs::client
