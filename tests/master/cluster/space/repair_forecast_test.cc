// How much space repair needs and lacks, and how many bytes of files fit on unequal servers.
#include "master/cluster/space/repair_forecast.h"

#include <gtest/gtest.h>

namespace gfs::master {
namespace {

ServerId server(int number) { return ServerId{{static_cast<std::uint8_t>(number)}}; }

ReplicaSet on(std::initializer_list<int> numbers, std::uint32_t goal = 3) {
  ReplicaSet set{.holders = {}, .goal = goal};
  for (const int number : numbers) set.holders.push_back(server(number));
  return set;
}

// The servers from 1 on have these amounts of space. All others are gone.
RepairForecast forecast_with(const ReplicaSets& sets, std::initializer_list<std::uint64_t> rooms) {
  RepairServers servers;
  for (const std::uint64_t room : rooms) {
    const ServerId id = server(static_cast<int>(servers.staying.size()) + 1);
    servers.staying.insert(id);
    servers.takers[id] = room;
  }
  return forecast_repair(sets, servers);
}

TEST(RepairForecastTest, OnlyServersWithoutAReplicaCanHelp) {
  const ReplicaSets sets{{on({1, 2, 9}), {.kept = 100}}, {on({1, 2, 3}), {.kept = 500}}};
  const RepairForecast forecast = forecast_with(sets, {1000, 1000, 30});
  EXPECT_EQ(forecast.needed, 100U);
  EXPECT_EQ(forecast.missing, 70U);
  EXPECT_EQ(forecast.short_of_space, std::set{server(3)});
  EXPECT_EQ(forecast_with(sets, {0, 0, 30, 70}).missing, 0U);
}

TEST(RepairForecastTest, AServerTakesOneReplicaOfEachByte) {
  const ReplicaSets sets{{on({1, 8, 9}), {.kept = 100}}};
  EXPECT_EQ(forecast_with(sets, {0, 1000, 40}).missing, 60U);
  EXPECT_EQ(forecast_with(sets, {0, 1000, 60, 40}).missing, 0U);
}

TEST(RepairForecastTest, SetsWithLittleChoiceGetTheSpaceFirst) {
  const ReplicaSets sets{{on({1, 9}, 2), {.kept = 100}}, {on({1, 2, 9}), {.kept = 100}}};
  EXPECT_EQ(forecast_with(sets, {0, 100, 100}).missing, 0U);
}

TEST(RepairForecastTest, TooFewServersAreNoLackOfSpace) {
  const RepairForecast forecast = forecast_with({{on({1, 2, 9}), {.kept = 100}}}, {0, 0});
  EXPECT_EQ(forecast.missing, 0U);
  EXPECT_EQ(forecast.unplaceable, 100U);
}

TEST(RepairForecastTest, TheTrashNeedsNoSpace) {
  EXPECT_EQ(forecast_with({{on({1, 2, 9}), {.removed = 100}}}, {0, 0, 0}).needed, 0U);
}

TEST(ReplicatedRoom, EachReplicaNeedsAnotherServer) {
  EXPECT_EQ(replicated_room({72, 72, 72}, 3), 72U);
  EXPECT_EQ(replicated_room({10, 100, 100}, 3), 10U);
  EXPECT_EQ(replicated_room({10, 10, 100}, 2), 20U);
  EXPECT_EQ(replicated_room({30, 30, 30, 30}, 3), 40U);
  EXPECT_EQ(replicated_room({1000, 20, 20, 20}, 3), 30U);
  EXPECT_EQ(replicated_room({10, 100}, 3), 10U) << "a machine is off";
  EXPECT_EQ(replicated_room({}, 3), 0U);
}

}  // namespace
}  // namespace gfs::master
