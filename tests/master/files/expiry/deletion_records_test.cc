// Which removals count as a mass deletion.
#include "master/state/deletion/deletion_records.h"

#include <gtest/gtest.h>

namespace gfs::master {
namespace {

TEST(DeletionRecords, SteadyTurnoverIsNoLoss) {
  DeletionRecords records;
  for (WallMs now = 0; now < 5000; ++now) records.note_removal("/cam", {200, 0, 2000}, {1, 0, 10}, false, now);
  EXPECT_TRUE(records.losses().empty());
  EXPECT_EQ(records.turnover("/cam", 2000, 5000), 50'000U);
}

TEST(DeletionRecords, ASlowAccidentIsALossAndNoTurnover) {
  DeletionRecords records;
  WallMs now = DeletionRecords::kDay;
  records.note_removal("/home", {1000, 0, 10'000}, {1, 0, 10}, true, now);
  for (std::uint64_t files = 1000; files > 300; --files)
    records.note_removal("/home", {files, 0, 10 * files}, {1, 0, 10}, false, now += 9000);
  EXPECT_EQ(records.losses().size(), 1U);
  EXPECT_EQ(records.turnover("/home", 3000, now), 0U);
}

TEST(DeletionRecords, ADailyCleanupIsReportedOnce) {
  DeletionRecords records;
  const auto is_reported = [&records](WallMs day, std::uint64_t files) {
    records.dismiss("GFS_MASS_DELETION");
    for (; files > 0; --files)
      records.note_removal("/spool", {.files = files}, {.files = 1}, false, day * DeletionRecords::kDay);
    return !records.losses().empty();
  };
  EXPECT_TRUE(is_reported(1, 150));
  for (WallMs day = 2; day < 100; ++day) EXPECT_FALSE(is_reported(day, day % 2 == 0 ? 1 : 180)) << day;
  EXPECT_TRUE(is_reported(100, 1000));
}

}  // namespace
}  // namespace gfs::master
