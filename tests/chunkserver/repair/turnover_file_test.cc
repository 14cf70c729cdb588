// The counts of the limit on bulk deletion survive a restart.
#include "chunkserver/repair/turnover_file.h"

#include <gtest/gtest.h>

#include "tests/sim/environment/sim_disk.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::chunkserver {
namespace {

struct TurnoverFileTest : testing::Test {
  std::string save(const QuarantineLimit::Turnover& counts) {
    EXPECT_TRUE(world.run(TurnoverFile(*disk).save({1'000'000, counts})));
    return platter.read_now("turnover").value_or("");
  }
  QuarantineLimit::Turnover load() { return world.run(TurnoverFile(*disk).load()).value().turnover; }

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

TEST_F(TurnoverFileTest, PartsOfDifferentWritesAreNotCombined) {
  constexpr std::size_t kFirstPart = 56;
  const std::string tail = save(all).substr(kFirstPart);
  ++all.large.credit;
  const std::string head = save(all).substr(0, kFirstPart);
  for (const std::string& content : {head, head + tail}) {
    platter.set_content("turnover", content);
    EXPECT_FALSE(world.run(TurnoverFile(*disk).load()));
  }
}

}  // namespace
}  // namespace gfs::chunkserver
