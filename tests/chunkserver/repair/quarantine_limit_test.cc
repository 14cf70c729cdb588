// How many replicas may go into quarantine with and without an operator's permission.
#include "chunkserver/repair/quarantine_limit.h"

#include <gtest/gtest.h>

namespace gfs::chunkserver {
namespace {

class LimitTest : public testing::Test {
 protected:
  // How many of `wanted` replicas go, one after another, on a server that holds them.
  std::uint64_t take(std::uint64_t wanted) {
    std::uint64_t went = 0;
    while (went < wanted && limit.left(held, quarantined, now) > 0) {
      limit.took(1, now);
      --held;
      ++quarantined;
      ++went;
    }
    return went;
  }

  Instant now{100s};
  std::uint64_t held = 1000, quarantined = 0;
  QuarantineLimit limit{{.chunks = 100, .percent = 5, .window = 1h}};
};

TEST_F(LimitTest, SmallServersAreNotLimited) {
  held = 50;
  EXPECT_EQ(take(50), 50u);
}

// C21
TEST_F(LimitTest, HundredReplicasOrFivePercentAnHour) {
  EXPECT_EQ(take(1000), 100u);
  held = 100000;
  quarantined = 0;
  now += 2h;
  EXPECT_EQ(take(10000), 5000u) << "of the replicas held when the hour began";
  now += 30min;
  EXPECT_EQ(take(10000), 0u);
  now += 31min;
  EXPECT_EQ(take(10000), 4750u);
}

TEST_F(LimitTest, AtMostHalfIsInQuarantine) {
  held = 10000;
  std::uint64_t went = 0;
  for (int hour = 0; hour < 70; ++hour) {  // nothing is purged so soon
    went += take(10000);
    now += 61min;
  }
  EXPECT_EQ(went, 5000u);
}

TEST_F(LimitTest, PermissionIsLimitedInNumberAndTime) {
  EXPECT_EQ(take(1000), 100u);
  limit.allow(50, now + 10min);
  EXPECT_EQ(take(1000), 50u);
  EXPECT_EQ(take(1000), 0u);
  limit.allow(50, now + 10min);
  limit.allow(20, now + 10min);
  EXPECT_EQ(take(1000), 20u) << "the new permission replaces the old one";
  limit.allow(50, now + 10min);
  now += 10min;
  EXPECT_EQ(take(1000), 0u) << "it has expired";
  limit.allow(50, now + 10min);
  limit.allow(0, now + 10min);
  EXPECT_EQ(take(1000), 0u) << "it was withdrawn";
}

TEST_F(LimitTest, PermissionIsUsedOnlyBeyondTheLimit) {
  limit.allow(50, now + 3h);
  EXPECT_EQ(take(100), 100u);
  now += 2h;
  EXPECT_EQ(take(1000), 150u);
}

// A recorder keeps its last 20 files, for a week. Quarantine is never emptied.
TEST_F(LimitTest, AsManyMayGoAsCome) {
  held = 20;
  for (int i = 0; i < 10'000; ++i) {
    now += 60s;
    limit.came(1, ++held, now);
    ASSERT_EQ(take(1), 1u) << i;
  }
  EXPECT_EQ(held, 20u);
  EXPECT_EQ(quarantined, 10'000u);
}

// Ten minutes' worth of a stream waits for collection when it ends, which is far more than its live files.
TEST_F(LimitTest, AFastStreamIsCollectedAfterItsEndAndARestart) {
  held = 0;
  for (int second = 0; second < 3 * 3600; ++second) {
    now += 1s;
    limit.came(1, ++held, now);
    if (held > 605) (void)take(held - 605);
  }
  ASSERT_EQ(held, 605U);
  const QuarantineLimit::Turnover saved = limit.turnover();
  limit.resume({}, 0s, now);
  limit.resume(saved, 1min, now);
  EXPECT_GE(take(600), 500U);
  now += 61min;
  (void)take(held - 5);
  EXPECT_EQ(held, 5U);
}

// It keeps the files of a week, and deletes those of the oldest day at once, every night.
TEST_F(LimitTest, ADaysWorthGoesAtOnce) {
  held = 70'000;
  for (int day = 0; day < 5; ++day) {
    for (int hour = 0; hour < 24; ++hour) {
      now += 1h;
      held += 10'000 / 24;
      limit.came(10'000 / 24, held, now);
    }
    quarantined = 0;
    EXPECT_GE(take(10'000), 9'900u) << day;
  }
}

// C21: all files were written today, and the master takes them all for garbage.
TEST_F(LimitTest, C21_AnImportDoesNotLiftTheLimit) {
  held = 0;
  for (int i = 0; i < 1000; ++i) {
    now += 1s;
    held += 100;
    limit.came(100, held, now);
  }
  EXPECT_EQ(take(100'000), 25'000u + 3'750u) << "a quarter, and 5 % of the rest";
}

TEST_F(LimitTest, WhatCameIsForgottenAfterADay) {
  limit.came(200, held, now);
  now += 25h;
  EXPECT_EQ(take(1000), 100u);
}

TEST_F(LimitTest, ReplicasOfEarlierProcessesCount) {
  limit.took(90, now);
  EXPECT_EQ(take(1000), 10u);
}

}  // namespace
}  // namespace gfs::chunkserver
