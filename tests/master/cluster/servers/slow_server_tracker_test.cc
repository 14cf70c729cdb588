// SlowServerTracker: a server that most primaries measure as slow is slow; where all are slow, none is.
#include "master/cluster/servers/slow_server_tracker.h"

#include <gtest/gtest.h>

namespace gfs::master {
namespace {

class SlowServerTest : public testing::Test {
 protected:
  static ServerId server(int number) {
    ServerId id;
    id.bytes[0] = static_cast<std::uint8_t>(number);
    return id;
  }
  // What a primary measures: pairs of a server and milliseconds.
  void report(int primary, const std::vector<std::pair<int, int>>& paces) {
    std::vector<bus::Heartbeat::Pace> measured;
    for (const auto& [number, ms] : paces) measured.push_back({server(number), static_cast<std::uint64_t>(ms) * 1000});
    table.report(server(primary), measured, now);
  }
  // The primaries report the same once a second.
  template <class Reports>
  void repeat(Duration time, Reports reports) {
    for (const Instant end = now + time; now < end; now += 1s) {
      reports();
      table.update(servers, now);
    }
  }
  bool slow(int number) const { return table.slow(server(number), now); }

  Instant now{100s};
  std::size_t servers = 5;
  SlowServerTracker table;
};

// P11: its heartbeats arrive in time, but its orders take a hundred times as long as elsewhere.
TEST_F(SlowServerTest, P11_AServerMuchSlowerThanItsPeersIsNoticedIn30Seconds) {
  auto gray = [&] {
    report(1, {{1, 2}, {2, 3}, {4, 250}});
    report(2, {{2, 2}, {3, 3}, {4, 310}});
    report(3, {{3, 2}, {1, 2}, {4, 280}});
  };
  repeat(9s, gray);
  EXPECT_FALSE(slow(4)) << "a moment is not enough";
  repeat(10s, gray);
  EXPECT_TRUE(slow(4));
  for (int other : {1, 2, 3}) EXPECT_FALSE(slow(other));
  EXPECT_NE(table.why(server(4), now).find("280 ms"), std::string::npos) << table.why(server(4), now);
  EXPECT_EQ(table.count_slow(now), 1u);
}

TEST_F(SlowServerTest, OneBadLinkIsNotASlowServer) {
  repeat(60s, [&] {
    report(1, {{1, 2}, {2, 3}, {4, 250}});
    report(2, {{2, 2}, {3, 3}, {4, 3}});
  });
  EXPECT_FALSE(slow(4));
}

TEST_F(SlowServerTest, OnePrimaryIsEnoughIfItMeasuresOthersToo) {
  repeat(20s, [&] { report(1, {{4, 250}}); });
  EXPECT_FALSE(slow(4)) << "there is nothing to compare with";
  repeat(20s, [&] { report(1, {{1, 2}, {4, 250}}); });
  EXPECT_TRUE(slow(4));
}

TEST_F(SlowServerTest, WhereAllAreSlowNoneIs) {
  repeat(60s, [&] {
    report(1, {{1, 900}, {2, 1000}, {3, 950}});
    report(2, {{2, 800}, {3, 1000}, {1, 950}});
  });
  for (int number : {1, 2, 3}) EXPECT_FALSE(slow(number));
}

// The primary is slow itself, so all others seem slow to it.
TEST_F(SlowServerTest, ASlowPrimaryMakesNoOtherSlow) {
  repeat(60s, [&] {
    report(1, {{1, 2}, {2, 300}, {3, 300}, {4, 300}});
    report(2, {{2, 2}, {1, 300}, {3, 3}, {4, 3}});
    report(3, {{3, 2}, {1, 300}, {2, 3}, {4, 3}});
  });
  EXPECT_TRUE(slow(1));
  for (int number : {2, 3, 4}) EXPECT_FALSE(slow(number));
}

TEST_F(SlowServerTest, AtMostAQuarterIsSlowAndTheWorstOfThem) {
  servers = 8;
  repeat(60s, [&] {
    report(1, {{1, 2}, {2, 2}, {3, 2}, {4, 2}, {6, 100}, {7, 200}, {8, 300}});
    report(2, {{1, 2}, {2, 2}, {3, 2}, {4, 2}, {6, 100}, {7, 200}, {8, 300}});
  });
  EXPECT_EQ(table.count_slow(now), 2u);
  EXPECT_TRUE(slow(7) && slow(8));
}

TEST_F(SlowServerTest, SmallDifferencesDoNotMatter) {
  repeat(60s, [&] { report(1, {{1, 1}, {2, 1}, {4, 15}}); });
  EXPECT_FALSE(slow(4));
}

TEST_F(SlowServerTest, ASlowServerIsTriedAgainAfterGrowingPauses) {
  auto gray = [&] {
    report(1, {{1, 2}, {2, 3}, {4, 250}});
    report(2, {{2, 2}, {3, 3}, {4, 310}});
  };
  repeat(15s, gray);
  ASSERT_TRUE(slow(4));
  // It gets nothing new, so nobody measures it.
  repeat(70s, [&] { report(1, {{1, 2}, {2, 3}}); });
  EXPECT_FALSE(slow(4));
  repeat(15s, gray);
  ASSERT_TRUE(slow(4));
  repeat(70s, [&] { report(1, {{1, 2}, {2, 3}}); });
  EXPECT_TRUE(slow(4)) << "it was slow before";
  repeat(60s, [&] { report(1, {{1, 2}, {2, 3}}); });
  EXPECT_FALSE(slow(4));
}

}  // namespace
}  // namespace gfs::master
