// A simulated CPU takes time for each message and byte, and is fair between its queues.
#include "tests/sim/environment/sim_cpu.h"

#include <gtest/gtest.h>

namespace gfs {
namespace {

struct SimCpuTest : testing::Test {
  void handle(SimCpu::Queue& queue, std::size_t size, Duration& done) {
    cpu.handle(queue, size, [this, &done] { done = world.now().time_since_epoch(); });
  }

  SimExecutor world;
  SimCpu cpu{world, {.rate = 1'000'000, .per_message = 1ms}};
  SimCpu::Queue first, second;
  Duration large{}, small{};
};

TEST_F(SimCpuTest, MessagesOfOneQueueWaitInOrder) {
  for (int i = 0; i < 10; ++i) handle(first, 99'000, large);
  handle(first, 0, small);
  world.run_for(1min);
  EXPECT_EQ(large, 1s);
  EXPECT_EQ(small, 1001ms);
}

TEST_F(SimCpuTest, AnotherQueueWaitsOnlyForTheCurrentMessage) {
  for (int i = 0; i < 10; ++i) handle(first, 99'000, large);
  world.run_for(450ms);
  handle(second, 0, small);
  world.run_for(1min);
  EXPECT_EQ(small, 501ms);
}

TEST_F(SimCpuTest, BusyQueuesGetEqualTime) {
  for (int i = 0; i < 5000; ++i) handle(second, 0, small);
  for (int i = 0; i < 10; ++i) handle(first, 99'000, large);
  world.run_for(1min);
  EXPECT_EQ(large, 2s);
  EXPECT_EQ(small, 6s);
}

}  // namespace
}  // namespace gfs
