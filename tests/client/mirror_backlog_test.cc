// The mirror's backlog: it never lets the cursor pass unfinished work, and its memory is bounded.
#include <gtest/gtest.h>

#include <algorithm>

#include "client_cli/mirror/state/backlog.h"
#include "client_cli/transfer/tree_cursor.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::mirror {
namespace {

struct MirrorBacklog : testing::Test {
  static bus::EventPosition at(std::uint64_t index) { return {1, index, bus::EventPosition::kWhole}; }

  SimExecutor world;
  Backlog backlog{world, 16 << 10};
};

TEST_F(MirrorBacklog, AFailedNameHoldsTheCursorButNoOtherName) {
  backlog.add(Lane::compare, {.name = "bad", .since = at(1)});
  backlog.add(Lane::compare, {.name = "good", .since = at(2)});
  backlog.advance(at(9));
  backlog.finish(backlog.take(Lane::compare, 1).at(0), fail(Code::no_space, "full"));
  const std::vector<Work> others = backlog.take(Lane::compare, 10);
  ASSERT_EQ(others.size(), 1U);
  EXPECT_EQ(others[0].name, "good");
  backlog.finish(others[0]);
  EXPECT_EQ(backlog.summary().done, at(1));
  EXPECT_EQ(backlog.summary().problem, "full");

  world.run_for(1s);
  const Work retry = backlog.take(Lane::compare, 10).at(0);
  EXPECT_EQ(backlog.summary().done, at(1));
  backlog.finish(retry);
  EXPECT_EQ(backlog.summary().done, at(9));
}

TEST_F(MirrorBacklog, TooManyNamesBecomeAWalkOfTheirDirectory) {
  for (std::uint64_t i = 0; i < 10'000; ++i) {
    backlog.add(Lane::compare, {.name = fmt::format("photos/2026/{}", i), .since = at(5 + i)});
    ASSERT_LT(backlog.waiting(Lane::compare), 64U);
  }
  const std::vector<Work> walks = backlog.take(Lane::walk, 10);
  ASSERT_EQ(walks.size(), 1U);
  EXPECT_EQ(walks[0].name, "photos/2026");
  EXPECT_EQ(walks[0].since, at(5));
}

TEST_F(MirrorBacklog, CollapsedNamesDoNotWaitForAFailedWalk) {
  backlog.add(Lane::walk, {.name = "photos", .since = at(1)});
  backlog.finish(backlog.take(Lane::walk, 1).at(0), fail(Code::no_space, "full"));
  ASSERT_TRUE(backlog.take(Lane::walk, 1).empty());
  for (std::uint64_t i = 0; i < 1000; ++i)
    backlog.add(Lane::compare, {.name = fmt::format("photos/{}", i), .since = at(2 + i)});
  EXPECT_EQ(backlog.take(Lane::walk, 1).size(), 1U);
}

TEST_F(MirrorBacklog, ARecalledFileDoesNotJoinABatchOfSmallFiles) {
  backlog.add(Lane::file, {.name = "database"});
  ASSERT_EQ(backlog.take(Lane::file, 1).size(), 1U);
  backlog.recall("database");
  EXPECT_TRUE(backlog.take(Lane::compare, 1).at(0).alone);
}

TEST_F(MirrorBacklog, RecallAffectsOnlyNamesAtOrBelowTheDirectory) {
  for (const char* name : {"a", "a.b", "a/b", "ab"}) backlog.add(Lane::file, {.name = name});
  backlog.recall("a");
  EXPECT_EQ(backlog.waiting(Lane::compare), 2U);
  EXPECT_TRUE(backlog.is_waiting(Lane::compare, "a") && backlog.is_waiting(Lane::compare, "a/b"));
}

TEST(TreeOrder, ContentsOfADirectoryComeBeforeItsSiblings) {
  const std::vector<std::string> names{"", "a", "a/z", "a.b", "b", "\xff"};
  EXPECT_TRUE(std::ranges::is_sorted(names, transfer::listed_before));
}

}  // namespace
}  // namespace gfs::mirror
