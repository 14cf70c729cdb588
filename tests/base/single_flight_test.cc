// SingleFlight: callers with the same key share one run of the work, and none of them can take it from the others.
#include "base/runtime/single_flight.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "tests/sim/environment/sim_executor.h"

namespace gfs {
namespace {

struct SingleFlightTest : testing::Test {
  Task<int> work(int value) {
    ++started;
    co_await world.sleep(1s);
    if (value < 0) co_await fail(Code::not_found, "nothing for {}", value);
    co_return value;
  }
  // Joins, and keeps the result.
  std::uint64_t join(const std::string& key, int value) {
    SingleFlight<std::string, int>::Joined joined = flights.join(key, work(value));
    own.push_back(joined.own);
    return callers.spawn(std::move(joined.landing),
                         [this](Result<int> result) { results.push_back(std::move(result)); });
  }

  SimExecutor world;
  int started = 0;
  std::vector<bool> own;
  std::vector<Result<int>> results;
  SingleFlight<std::string, int> flights;
  TaskGroup callers;
};

TEST_F(SingleFlightTest, CallersWithOneKeyShareOneRun) {
  join("a", 1);
  join("a", 2);
  join("b", 3);
  EXPECT_EQ(own, (std::vector<bool>{true, false, true}));
  EXPECT_TRUE(flights.flies("a"));
  EXPECT_EQ(flights.size(), 2u);
  world.run_for(2s);
  EXPECT_EQ(started, 2);
  ASSERT_EQ(results.size(), 3u);
  EXPECT_EQ(results[0].value(), 1);
  EXPECT_EQ(results[1].value(), 1) << "the second caller gets the result of the first one's work";
  EXPECT_EQ(results[2].value(), 3);
  EXPECT_FALSE(flights.flies("a"));
  EXPECT_EQ(flights.size(), 0u);
}

TEST_F(SingleFlightTest, ALaterCallerStartsAnew) {
  join("a", 1);
  world.run_for(2s);
  join("a", 2);
  world.run_for(2s);
  EXPECT_EQ(started, 2);
  ASSERT_EQ(results.size(), 2u);
  EXPECT_EQ(results[1].value(), 2);
}

TEST_F(SingleFlightTest, AnErrorReachesAllCallers) {
  join("a", -1);
  join("a", 2);
  world.run_for(2s);
  ASSERT_EQ(results.size(), 2u);
  for (const Result<int>& result : results) EXPECT_EQ(result.error().code, Code::not_found);
}

TEST_F(SingleFlightTest, TheWorkGoesOnWhenItsCallerIsCancelled) {
  const std::uint64_t first = join("a", 1);
  join("a", 2);
  callers.cancel(first);
  world.run_for(2s);
  EXPECT_EQ(started, 1);
  ASSERT_EQ(results.size(), 1u);
  EXPECT_EQ(results[0].value(), 1);
}

TEST_F(SingleFlightTest, WorkThatFinishesAtOnceLeavesNoFlight) {
  SingleFlight<int> at_once;
  auto nothing = []() -> Task<> { co_return; };
  SingleFlight<int>::Joined joined = at_once.join(1, nothing());
  EXPECT_FALSE(at_once.flies(1));
  EXPECT_TRUE(world.run(std::move(joined.landing)).has_value());
}

TEST_F(SingleFlightTest, RunsAreFoundByARangeOfKeys) {
  join("b", 1);
  EXPECT_TRUE(flights.flies_between("a", "c"));
  EXPECT_TRUE(flights.flies_between("b", "b"));
  EXPECT_FALSE(flights.flies_between("a", "az"));
  EXPECT_FALSE(flights.flies_between("ba", "c"));
  world.run_for(2s);
  EXPECT_FALSE(flights.flies_between("a", "c"));
}

}  // namespace
}  // namespace gfs
