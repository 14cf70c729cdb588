// The page's estimates: days until full, the end of repair, rates between two counts.
#include "master/health/web/trends.h"

#include <gtest/gtest.h>

#include "bus/monitoring/rates.h"
#include "master/health/web/page_history.h"

namespace gfs::master {
namespace {

bus::ServerInfo filled(std::uint8_t number, std::uint64_t used, std::uint64_t capacity = 10000) {
  return {.server = ServerId{{number}}, .disks = {{.capacity = capacity, .used = used}}};
}

TEST(PageTrends, GrowthIsThatOfTheLastDay) {
  Trends trends;
  trends.note_space({filled(1, 0)}, Instant());
  trends.note_space({filled(1, 5000)}, Instant(1min));
  EXPECT_FALSE(trends.days_until_full(2400));
  for (int hour = 1; hour < 30; ++hour) trends.note_space({filled(1, 5000 + 10 * hour)}, Instant(hour * 1h));
  EXPECT_NEAR(trends.days_until_full(2400).value_or(0), 10, 0.001);
}

TEST(PageTrends, NewServersDisksAndRepairAreNoGrowth) {
  Trends trends;
  trends.note_space({filled(1, 100)}, Instant());
  trends.note_space({filled(1, 900, 20000), filled(2, 500)}, Instant(1h));
  trends.note_repair(3, false, Instant(2h));
  trends.note_space({filled(2, 1400)}, Instant(2h));
  EXPECT_EQ(trends.growth_per_day(), 0);
  EXPECT_FALSE(trends.days_until_full(1000));
}

TEST(PageTrends, RepairEndsAtThePaceSinceItBegan) {
  Trends trends;
  trends.note_repair(0, false, Instant());
  trends.note_repair(0, false, Instant(100s));
  EXPECT_FALSE(trends.repair_seconds(30));
  trends.note_repair(5, true, Instant(110s));
  EXPECT_EQ(trends.repair_seconds(30), 60);
}

TEST(PageTrends, ASlowStartOfRepairIsSoonForgotten) {
  Trends trends;
  for (int second = 0; second <= 60; ++second) trends.note_repair(second / 60, true, Instant(second * 1s));
  EXPECT_FALSE(trends.repair_seconds(84)) << "one copy is no pace";
  for (int second = 1; second <= 8; ++second) trends.note_repair(1 + 2 * second, true, Instant(60s + second * 1s));
  EXPECT_NEAR(trends.repair_seconds(68).value_or(0), 34, 1);
}

TEST(PageTrends, AFollowerContinuesTheLeadersHistory) {
  PageHistory leader, follower;
  const MasterState state;
  const Duration skew = 7h;  // between the two monotonic clocks
  for (int minute = 0; minute <= 10; ++minute) {
    const Instant now(minute * 1min);
    leader.add_load({.written = static_cast<std::uint64_t>(minute)}, now);
    leader.trends().note_space({filled(1, 10 * minute)}, now);
    leader.events().add({minute, 1, "server.lost", "pi1"});
    if (minute % 5 == 0) follower.take(leader.reply(follower.request({}, now + skew), {}, state, now), now + skew);
  }
  EXPECT_EQ(follower.load_json(Instant(10min + skew)), leader.load_json(Instant(10min)));
  EXPECT_EQ(follower.events().of_machines().size(), 11u);
  follower.trends().note_space({filled(1, 100)}, Instant(10min + skew));
  EXPECT_NEAR(follower.trends().growth_per_day().value_or(0), 14400, 1);
}

TEST(PageTrends, ANodeThatStartedAgainCountsFromZero) {
  const bus::AskCounts::Reply before{1, 1000, {{"chunk.read", true, 1, {100}}}, 500};
  bus::Rates rates;
  rates.add(before, {1, 3000, {{"chunk.read", true, 3, {110, 10}}, {"replica.apply", false, 0, {7}}}, 700});
  EXPECT_EQ(std::tuple(rates.of_clients().all, rates.of_clients().failed, rates.read), std::tuple(10, 1, 100));
  rates.add(before, {2, 500, {{"chunk.read", true, 0, {4}}}, 10});
  EXPECT_EQ(std::tuple(rates.of_clients().all, rates.read), std::tuple(18, 120));
}

}  // namespace
}  // namespace gfs::master
