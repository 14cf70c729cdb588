// The counts of the limit on bulk deletion survive a restart, an upgrade and a rollback.
#include "chunkserver/repair/turnover_file.h"

#include <gtest/gtest.h>

#include "tests/sim/environment/sim_disk.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::chunkserver {
namespace {

struct TurnoverFileTest : testing::Test {
  static constexpr std::size_t kReleasedSize = 56;
  static constexpr std::uint64_t kChunk = 1000;

  std::string save(const QuarantineLimit::Turnover& counts) {
    EXPECT_TRUE(world.run(TurnoverFile(*disk, kChunk).save({1'000'000, counts})));
    return platter.read_now("turnover").value_or("");
  }
  QuarantineLimit::Turnover load() { return world.run(TurnoverFile(*disk, kChunk).load()).value().turnover; }

  SimExecutor world;
  SimDisk platter{world, 1};
  std::unique_ptr<Disk> disk = platter.mount(world);
  QuarantineLimit::Turnover all{{1, 2, 3, 4, 5}, {6, 7, 8, 9, 10}, {11, 12, 13, 14, 15}};
};

TEST_F(TurnoverFileTest, AllCountsAreKept) {
  save(all);
  EXPECT_EQ(load(), all);
}

TEST_F(TurnoverFileTest, ALargeChangeSurvivesAPowerCut) {
  for (int round = 0; round < 10; ++round) {
    all.small.set_aside += 300;
    save(all);
    disk.reset();
    platter.power_cut();
    disk = platter.mount(world);
    ASSERT_EQ(load(), all);
  }
}

TEST_F(TurnoverFileTest, CountsOfTheLastReleaseApplyToAllSizes) {
  const std::string tail = save(all).substr(kReleasedSize);
  const DeletionBudget::Saved released{.credit = 20, .spent = 30, .taken = 40, .charged = 50};
  const std::string head = save({released, {}, {}}).substr(0, kReleasedSize);
  const QuarantineLimit::Turnover expected{released, {.credit = 20 * kChunk, .spent = 30 * kChunk}, released};
  platter.set_content("turnover", head);
  EXPECT_EQ(load(), expected);
  platter.set_content("turnover", head + tail);
  EXPECT_EQ(load(), expected) << "it was rewritten after a rollback";
}

}  // namespace
}  // namespace gfs::chunkserver
