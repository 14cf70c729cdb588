// When a master says that its group has lost the quorum.
#include "master/log/consensus/quorum_watch.h"

#include <gtest/gtest.h>

namespace gfs::master {
namespace {

using enum QuorumWatch::News;

TEST(QuorumWatch, ALossIsLoggedOnceAndSoIsItsEnd) {
  QuorumWatch watch;
  const QuorumWatch::View alone{false, 3, {"pi1", "pi2"}};
  EXPECT_EQ(watch.observe(alone, Instant(0s)), none);
  EXPECT_EQ(watch.loss(), "the masters have lost their quorum: 2 of 3 are needed, and pi1 and pi2 do not answer");
  EXPECT_EQ(watch.observe(alone, Instant(5s)), lost);
  EXPECT_EQ(watch.observe({false, 3, {"pi1"}}, Instant(6s)), none) << "an election is possible, but has not ended";
  EXPECT_EQ(watch.loss(), "");
  EXPECT_EQ(watch.observe(alone, Instant(7s)), none);
  EXPECT_EQ(watch.observe(alone, Instant(1h)), none);
  EXPECT_EQ(watch.observe({true, 3, {"pi1"}}, Instant(2h)), restored);
  EXPECT_EQ(watch.observe({true, 3, {}}, Instant(3h)), none);
}

TEST(QuorumWatch, ALossSaysWhichSideToUpgrade) {
  QuorumWatch watch;
  watch.observe({.voters = 3, .silent = {"pi2"}, .older = {"pi3"}}, Instant(0s));
  EXPECT_TRUE(watch.loss().ends_with("pi2 does not answer, and pi3 runs an older version of gfs and must be upgraded"));
  watch.observe({.voters = 3, .silent = {}, .newer = {"pi2", "pi3"}}, Instant(1s));
  EXPECT_TRUE(watch.loss().ends_with("pi2 and pi3 run a newer version of gfs, so this master must be upgraded"));
}

}  // namespace
}  // namespace gfs::master
