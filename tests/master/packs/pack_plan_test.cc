// Which files leave a pack, and which packs are kept for a backup.
#include "master/packs/pack_plan.h"

#include <gtest/gtest.h>

#include "master/packs/state/pack_holds.h"

namespace gfs::master {
namespace {

using Moves = std::vector<std::vector<InodeId>>;

TEST(PackPlan, CountsBytesAndCountsSharedBytesOnce) {
  const std::vector<PackedFile> files{{{1}, {0, 20}, 3}, {{2}, {20, 5}, 3}, {{9}, {0, 20}, 3}};
  EXPECT_EQ(plan_pack(files, 99).moves, Moves{});
  const PackPlan plan = plan_pack(files, 100);
  EXPECT_EQ(plan.moves, (Moves{{InodeId{1}, InodeId{9}}, {InodeId{2}}}));
  EXPECT_EQ(plan.goal, 0U);
}

TEST(PackPlan, FollowsTheReplicaCountOfMostFiles) {
  const PackPlan plan = plan_pack({{{1}, {0, 10}, 2}, {{2}, {10, 10}, 5}, {{3}, {20, 10}, 2}}, 30);
  EXPECT_EQ(plan.goal, 2U);
  EXPECT_EQ(plan.moves, Moves{{InodeId{2}}});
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
