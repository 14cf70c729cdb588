// Which files leave a pack, and which packs are kept for a backup.
#include "master/cluster/packs/pack_plan.h"

#include <gtest/gtest.h>

#include "master/state/packs/pack_holds.h"

namespace gfs::master {
namespace {

// The files of each new pack or chunk, with the parts apart.
std::string moves_of(const PackPlan& plan) {
  std::string text;
  for (const std::vector<RepackOp::Part>& parts : plan.moves) {
    text += "[";
    for (const RepackOp::Part& part : parts) {
      for (const InodeId file : part.files) text += std::to_string(file.value);
      text += &part == &parts.back() ? "]" : " ";
    }
  }
  return text;
}

const std::vector<PackedFile> kQuarterOfAHundred{{{1}, {0, 20}, 3}, {{2}, {20, 5}, 3}, {{9}, {0, 20}, 3}};

TEST(PackPlan, CountsBytesAndCountsSharedBytesOnce) {
  EXPECT_EQ(moves_of(plan_pack(kQuarterOfAHundred, 99, 1)), "");
  const PackPlan plan = plan_pack(kQuarterOfAHundred, 100, 1);
  EXPECT_EQ(moves_of(plan), "[19 2]");
  EXPECT_EQ(plan.goal, 0U);
}

TEST(PackPlan, FilesMoveTogetherAndSoonerOnAFullDisk) {
  constexpr std::uint64_t kGiB = 1 << 30;
  const auto moves = [](std::uint64_t length, std::uint64_t percent_free) {
    return moves_of(plan_pack(kQuarterOfAHundred, length, sparse_quarters_on({100 * kGiB, percent_free * kGiB})));
  };
  EXPECT_EQ(moves(100, 50), "[19 2]");
  EXPECT_EQ(moves(50, 50), "");
  EXPECT_EQ(moves(50, 9), "[19 2]");
  EXPECT_EQ(moves(34, 9), "");
  EXPECT_EQ(moves(34, 7), "[19 2]");
  EXPECT_EQ(moves(33, 0), "");
}

TEST(PackPlan, FollowsTheReplicaCountOfMostFiles) {
  const PackPlan plan = plan_pack({{{1}, {0, 10}, 2}, {{2}, {10, 10}, 5}, {{3}, {20, 10}, 2}}, 30, 1);
  EXPECT_EQ(plan.goal, 2U);
  EXPECT_EQ(moves_of(plan), "[2]");
}

TEST(PackHolds, HoldsOnlyPacksThatARecentBackupMayNeed) {
  PackHolds holds;
  holds.note_move(InodeId{1}, 10, 20);
  holds.note_backup(100);
  holds.note_move(InodeId{2}, 10, 200);
  holds.note_move(InodeId{3}, 150, 200);
  holds.note_move(InodeId{4}, 10, 101 + PackHolds::kHoldMax);
  EXPECT_EQ(holds.dump(), fmt::format("backup at 100\npack {} is held since 200\n", InodeId{2}));
  EXPECT_FALSE(holds.expired(300));
  EXPECT_TRUE(holds.expired(201 + PackHolds::kHoldMax));

  PackHolds loaded;
  ASSERT_TRUE(loaded.load(holds.freeze()));
  EXPECT_EQ(loaded.dump(), holds.dump());
  EXPECT_FALSE(PackHolds().load(holds.freeze().substr(0, 20)));

  EXPECT_TRUE(holds.release(200).empty());
  EXPECT_EQ(holds.release(201), std::vector{InodeId{2}});
}

}  // namespace
}  // namespace gfs::master
