// DiskStrain: a busy disk is not impaired, however long its queue is; a worn or hung one is.
#include "chunkserver/disks/disk_strain.h"

#include <gtest/gtest.h>

#include <deque>

namespace gfs::chunkserver {
namespace {

constexpr DiskStrain::Work kSmallSync{.syncs = true};

class DiskStrainTest : public testing::Test {
 protected:
  // For a minute, `queue` operations are outstanding and one completes every `each`. Returns whether the disk ever counted
  // as impaired.
  bool run(DiskStrain::Work work, Duration each, std::size_t queue) {
    std::deque<std::uint64_t> running;
    bool impaired = false;
    for (const Instant end = now_ + 1min; now_ < end || !running.empty(); running.pop_front()) {
      while (now_ < end && running.size() < queue) running.push_back(strain_.begin(work, now_));
      now_ += each;
      impaired = impaired || strain_.impaired(now_);
      strain_.end(running.front(), now_);
    }
    return impaired;
  }

  DiskStrain strain_;
  Instant now_{1h};
};

TEST_F(DiskStrainTest, AHealthyCardIsNeverImpaired) {
  EXPECT_FALSE(run(kSmallSync, 150ms, 100));
  EXPECT_FALSE(run(kSmallSync, 500ms, 1));
  EXPECT_FALSE(run({1 << 20}, 300ms, 64));
  EXPECT_FALSE(run({64 << 20, true}, 20s, 1));
}

TEST_F(DiskStrainTest, SlowSyncsImpairADiskUntilTheyAreQuickAgain) {
  EXPECT_TRUE(run(kSmallSync, 1500ms, 1));
  run({}, 1ms, 1);
  EXPECT_TRUE(strain_.impaired(now_)) << "the page cache proves nothing";
  run(kSmallSync, 10ms, 1);
  EXPECT_FALSE(strain_.impaired(now_));
}

TEST_F(DiskStrainTest, ConcurrentSlowSyncsImpairADisk) { EXPECT_TRUE(run(kSmallSync, 1500ms / 4, 4)); }

TEST_F(DiskStrainTest, LowThroughputImpairsADisk) { EXPECT_TRUE(run({1 << 20}, 3s, 2)); }

TEST_F(DiskStrainTest, OneStuckOperationMakesADiskHungUntilItEnds) {
  const std::uint64_t stuck = strain_.begin(kSmallSync, now_);
  EXPECT_FALSE(strain_.stalled(now_ + 4s));
  EXPECT_TRUE(strain_.stalled(now_ + 6s));
  EXPECT_FALSE(strain_.hung(now_ + 59s));
  run({}, 1ms, 1);
  EXPECT_TRUE(strain_.hung(now_));
  strain_.end(stuck, now_);
  EXPECT_FALSE(strain_.hung(now_));
  EXPECT_FALSE(strain_.impaired(now_));
}

}  // namespace
}  // namespace gfs::chunkserver
