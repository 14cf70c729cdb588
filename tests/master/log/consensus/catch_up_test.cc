// Whether a follower keeps up is a matter of time, not of the number of entries that it lacks.
#include "master/log/consensus/catch_up.h"

#include <gtest/gtest.h>

namespace gfs::master {
namespace {

TEST(CatchUp, AFollowerThatAlwaysLacksManyEntriesUnderLoadKeepsUp) {
  Instant now{1h};
  CatchUp log(0, now);
  for (std::uint64_t end = 10'000; end < 1'000'000; end += 10'000) log.observe(end - 10'000, end, now += 100ms);
  EXPECT_LE(log.lag(now), 200ms);
}

TEST(CatchUp, AFollowerThatLacksOneEntryForLongDoesNot) {
  Instant now{1h};
  CatchUp log(7, now);
  log.observe(7, 7, now);
  for (int second = 0; second < 60; ++second) log.observe(7, 8, now += 1s);
  EXPECT_EQ(log.lag(now), 60s);
  log.observe(8, 8, now);
  EXPECT_EQ(log.lag(now), 0s);
}

}  // namespace
}  // namespace gfs::master
