// The last log entries in memory: bounded and in order. A waiter returns with the next entry, or at its deadline.
#include "master/log/journal/recent_log.h"

#include <gtest/gtest.h>

#include "base/runtime/task_group.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::master {
namespace {

struct RecentLogTest : testing::Test {
  SimExecutor world;
  RecentLog recent{world, {.bytes_max = 1000}};
  TaskGroup group;
};

TEST_F(RecentLogTest, KeepsTheLastEntriesWithinItsBound) {
  recent.begin_after(10);
  EXPECT_EQ(recent.last(), 10u);
  EXPECT_FALSE(recent.has(10));
  for (std::uint64_t index = 11; index <= 40; ++index) recent.add(index, std::string(36, static_cast<char>(index)));
  EXPECT_EQ(recent.last(), 40u);
  for (std::uint64_t index = 31; index <= 40; ++index) {
    ASSERT_TRUE(recent.has(index)) << index;
    EXPECT_EQ(recent.at(index)[0], static_cast<char>(index));
  }
  EXPECT_FALSE(recent.has(30)) << "ten of them, at 100 bytes each, are the bound";
  EXPECT_FALSE(recent.has(41));
  EXPECT_FALSE(recent.has(0));
}

TEST_F(RecentLogTest, TheLastEntryStaysWhateverItsSize) {
  recent.add(1, "small");
  recent.add(2, std::string(5000, 'x'));
  EXPECT_FALSE(recent.has(1));
  EXPECT_EQ(recent.at(2).size(), 5000u);
}

TEST_F(RecentLogTest, WaitingEndsWithTheNextEntryOrTheDeadline) {
  const Instant began = world.now();
  Task<> timely = recent.wait(0, 300ms);
  ASSERT_TRUE(world.run(std::move(timely)));
  EXPECT_EQ(world.now() - began, 300ms);
  EXPECT_EQ(recent.waiting(), 0u);

  bool woken = false;
  group.spawn(recent.wait(0, 1h), [&](Result<> result) { woken = result.has_value(); });
  world.run_for(1ms);
  EXPECT_EQ(recent.waiting(), 1u);
  recent.add(1, "op");
  world.run_for(1ms);
  EXPECT_TRUE(woken);
  EXPECT_EQ(recent.waiting(), 0u);

  const Instant later = world.now();
  ASSERT_TRUE(world.run(recent.wait(0, 1h))) << "it is there already";
  EXPECT_EQ(world.now(), later);
}

TEST_F(RecentLogTest, ACancelledWaiterLeavesNothing) {
  group.spawn(recent.wait(0, 10s));
  group.spawn(recent.wait(0, 10s));
  world.run_for(1ms);
  ASSERT_EQ(recent.waiting(), 2u);
  group.cancel();
  EXPECT_EQ(recent.waiting(), 0u);
  world.run_for(20s);  // its timers are gone, too
  recent.add(1, "op");
}

}  // namespace
}  // namespace gfs::master
