// The pure parts of the simulation of full disks: what fits, what counts as a lack of space, and what was acknowledged.
#include "tests/sim/full_disks/space_rules.h"

#include <gtest/gtest.h>

#include "tests/sim/full_disks/live_files.h"

namespace gfs::sim::full_disks {
namespace {

TEST(SpaceRules, MachineHoldsOnlyOneReplica) {
  EXPECT_EQ(raw_bytes_that_fit({{100}, {100}, {100}}, 2), 150u);
  EXPECT_EQ(raw_bytes_that_fit({{500, 500}, {40}, {60}}, 2), 100u);
  EXPECT_EQ(raw_bytes_that_fit({{500, 500}, {40}, {60}}, 3), 40u);
  EXPECT_EQ(raw_bytes_that_fit({{500, 500}, {40}}, 3), 0u);
}

TEST(SpaceRules, EachDiskKeepsItsMargin) {
  EXPECT_EQ(bytes_that_fit({{100 * kChunk}}, 1), 89 * kChunk);
  EXPECT_EQ(bytes_that_fit({{20 * kChunk, 20 * kChunk}}, 1), 30 * kChunk);
}

TEST(SpaceRules, FullDiskIsFoundAmongTheReasons) {
  EXPECT_TRUE(is_lack_of_space({Code::no_space, "disk full", {}}));
  EXPECT_TRUE(is_lack_of_space({Code::not_enough_servers, "too few", {{"pi1", "no_space: its disks are full"}}}));
  EXPECT_FALSE(is_lack_of_space({Code::not_enough_servers, "too few servers with free space are up", {}}));
}

TEST(LiveFiles, OnlyAnUnknownAppendMayAddBytes) {
  LiveFiles files;
  files["/log"].content = "abc";
  EXPECT_EQ(files.check("/log", "abc"), "");
  for (const char* wrong : {"ab", "abd", "abcd"}) EXPECT_NE(files.check("/log", wrong), "") << wrong;
  files["/log"].may_be_longer = true;
  EXPECT_EQ(files.check("/log", "abcd"), "");
  EXPECT_NE(files.check("/log", "ab"), "");
}

}  // namespace
}  // namespace gfs::sim::full_disks
