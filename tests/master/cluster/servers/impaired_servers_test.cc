// ImpairedServers: only a server that is far slower than the others is impaired, and never many of them.
#include "master/cluster/servers/impaired_servers.h"

#include <gtest/gtest.h>

#include "base/random.h"

namespace gfs::master {
namespace {

class ImpairedServersTest : public testing::Test {
 protected:
  void report(Duration a, Duration b, Duration c) {
    servers_.note_disk(a_, a, a >= 1s, now_);
    servers_.note_disk(b_, b, b >= 1s, now_);
    servers_.note_disk(c_, c, c >= 1s, now_);
  }
  ServerId slow_link(std::uint64_t a, std::uint64_t b, std::uint64_t c) const {
    constexpr std::uint64_t kMbit = 125'000;
    return ImpairedServers::slow_link({{{a_, a * kMbit}, {b_, b * kMbit}, {c_, c * kMbit}}})
        .value_or(ImpairedServers::Link())
        .server;
  }

  Random random_{1};
  const ServerId a_ = ServerId::random(random_), b_ = ServerId::random(random_), c_ = ServerId::random(random_);
  ImpairedServers servers_;
  Instant now_{};
};

TEST_F(ImpairedServersTest, EquallySlowDisksImpairNoServer) {
  report(2s, 3s, 4s);
  report(2s, 3s, 4s);
  EXPECT_FALSE(servers_.any(now_));
}

TEST_F(ImpairedServersTest, UnmeasuredDisksDoNotCountAsFast) {
  report(0s, 0s, 2s);
  EXPECT_FALSE(servers_.any(now_));
}

TEST_F(ImpairedServersTest, OnlyOneOfThreeIsImpaired) {
  report(1ms, 1ms, 2s);
  servers_.note_slow_link({a_, 1000}, now_);
  EXPECT_EQ(servers_.why(c_, now_), "its disk takes 2000 ms for an operation");
  EXPECT_FALSE(servers_.contains(a_, now_));
}

TEST_F(ImpairedServersTest, ARelapseDoublesTheTime) {
  for (const int times : {1, 2, 4}) {
    report(1ms, 1ms, 2s);
    now_ += times * ImpairedServers::kDiskHold;
    EXPECT_TRUE(servers_.contains(c_, now_ - 1ms));
    EXPECT_FALSE(servers_.contains(c_, now_));
  }
}

TEST_F(ImpairedServersTest, ALinkMustBeSlowAndFarSlowerThanBothOthers) {
  EXPECT_EQ(slow_link(100, 10, 100), b_);
  EXPECT_EQ(slow_link(1, 8, 8), a_);
  EXPECT_TRUE(slow_link(1000, 100, 1000).nil());
  EXPECT_TRUE(slow_link(8, 4, 8).nil());
  EXPECT_TRUE(slow_link(1, 1, 100).nil());
}

}  // namespace
}  // namespace gfs::master
