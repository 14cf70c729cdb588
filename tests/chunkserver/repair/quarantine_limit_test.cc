// How many replicas may go into quarantine with and without an operator's permission.
#include "chunkserver/repair/quarantine_limit.h"

#include <gtest/gtest.h>

namespace gfs::chunkserver {
namespace {

class LimitTest : public testing::Test {
 protected:
  static constexpr std::uint64_t kTiny = 9, kWhole = 64 << 20;

  // How many of `wanted` replicas go, one after another, on a server that holds them.
  std::uint64_t take(std::uint64_t wanted, std::uint64_t length = kWhole) {
    std::uint64_t went = 0;
    while (went < wanted && limit.allows(length, stock(), now)) {
      limit.took(length, stock(), now);
      --(length == kTiny ? tiny : held);
      ++quarantined;
      ++went;
    }
    return went;
  }
  QuarantineLimit::Stock stock() const {
    return {.held = {held + tiny, held * kWhole + tiny * kTiny}, .quarantined = {quarantined, quarantined * kWhole}};
  }
  void come(std::uint64_t count, std::uint64_t length = kWhole) {
    (length == kTiny ? tiny : held) += count;
    limit.came({count, count * length}, stock().held, now);
  }

  Instant now{100s};
  std::uint64_t held = 1000, tiny = 0, quarantined = 0;
  QuarantineLimit limit{{}};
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
    come(1);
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
    come(1);
    if (held > 605) (void)take(held - 605);
  }
  ASSERT_EQ(held, 605U);
  const QuarantineLimit::Turnover saved = limit.turnover();
  limit.resume({}, now);
  limit.resume(saved, now - 1min);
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
      come(10'000 / 24);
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
    come(100);
  }
  EXPECT_EQ(take(100'000), 25'000u + 3'750u) << "a quarter, and 5 % of the rest";
}

TEST_F(LimitTest, WhatCameIsForgottenAfterADay) {
  come(200);
  now += 25h;
  EXPECT_EQ(take(1000), 100u);
}

TEST_F(LimitTest, ReplicasOfEarlierProcessesCount) {
  for (int i = 0; i < 90; ++i) limit.took_earlier(kWhole, now);
  EXPECT_EQ(take(1000), 10u);
}

TEST_F(LimitTest, ChunksThatReplaceOneAnotherPayForThemselves) {
  for (const std::uint64_t length : {kTiny, kWhole}) {
    for (int i = 0; i < 5000; ++i) {
      come(1, length);
      limit.note_deleted(length, now);
    }
    now += 10min;
    EXPECT_EQ(take(5000, length), 5000U);
  }
}

TEST_F(LimitTest, DeletingAnImportEarnsNothing) {
  held = 0;
  come(1000);
  for (int i = 0; i < 1000; ++i) limit.note_deleted(kWhole, now);
  EXPECT_EQ(take(1000), 250U + 100U);
}

TEST_F(LimitTest, TheCapDoesNotKeepNewFilesOnAFullDisk) {
  held = 0;
  come(1000);
  held += 1000;
  const FreeSpace low{.capacity = 2100 * kWhole, .free = 100 * kWhole};
  for (int i = 0; i < 2000; ++i) limit.note_deleted(kWhole, now, low);
  EXPECT_EQ(take(2000), 1000U + 100U) << "what came today, and the allowance";
}

TEST_F(LimitTest, TinyReplicasLeaveTheLimitToLargeOnes) {
  tiny = 1000;
  EXPECT_EQ(take(1000, kTiny), 100U);
  EXPECT_EQ(take(1000), 100U);
}

TEST_F(LimitTest, TinyChunksNeverPayForLargeOnes) {
  std::uint64_t went = 0;
  for (int i = 0; i < 100'000; ++i) {
    come(1, kTiny);
    if (i % 2 == 0) limit.note_deleted(kTiny, now);
    went += take(1);
  }
  EXPECT_EQ(went, 100U);
}

}  // namespace
}  // namespace gfs::chunkserver
