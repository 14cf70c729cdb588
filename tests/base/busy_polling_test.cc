// BusyPolling lets a loop poll only while that is likely to succeed and the cores are free. All times are made up.
#include "base/runtime/busy_polling.h"

#include <gtest/gtest.h>

namespace gfs {
namespace {

class BusyPollingTest : public testing::Test {
 protected:
  void wait(int times, Duration each) {
    for (int i = 0; i < times; ++i) polling_.note_wait(each);
    polling_.note_small_read();
  }
  void poll(int times, Duration each) {
    for (int i = 0; i < times; ++i, now_ += each) polling_.note_poll(now_, now_ + each);
  }
  bool polls() const { return polling_.should_poll(now_); }
  // Returns the length of the pause that a slow poll causes, and advances the time to its end.
  std::int64_t pause_ms_after_slow_poll() {
    poll(1, 3ms);
    const Instant begun = now_;
    while (!polls() && now_ < begun + 10s) now_ += 1ms;
    return to_ms(now_ - begun);
  }

  BusyPolling polling_;
  Instant now_{1h};
};

TEST_F(BusyPollingTest, PollsWhileHalfOfTheRecentWaitsAreShort) {
  wait(7, BusyPolling::kWindow);
  EXPECT_FALSE(polls());
  wait(1, BusyPolling::kWindow);
  EXPECT_TRUE(polls());
  wait(8, 1ms);
  EXPECT_TRUE(polls());
  wait(1, 1ms);
  EXPECT_FALSE(polls());
}

TEST_F(BusyPollingTest, PollsOnlyShortlyAfterASmallRead) {
  wait(16, 50us);
  for (int i = 0; i < 4; ++i) {
    EXPECT_TRUE(polls());
    polling_.note_wait(50us);
  }
  EXPECT_FALSE(polls());
  announce_read(4096);
  EXPECT_TRUE(take_small_read());
  announce_read(1 << 20);
  EXPECT_FALSE(take_small_read());
}

TEST_F(BusyPollingTest, HeartbeatsOfAnIdleNodeNeverStartPolling) {
  for (int beat = 0; beat < 10; ++beat) {
    wait(1, 30ms);
    wait(7, 50us);
    EXPECT_FALSE(polls());
  }
}

TEST_F(BusyPollingTest, BusyCoresDoubleThePauseUpToALimit) {
  wait(16, 50us);
  for (const int expected : {5, 10, 20, 40, 80, 160, 320, 640, 1280, 2000, 2000}) {
    poll(10, 100us);
    EXPECT_EQ(pause_ms_after_slow_poll(), expected);
  }
}

TEST_F(BusyPollingTest, OnlyUndisturbedPollingShortensThePause) {
  wait(16, 50us);
  EXPECT_EQ(pause_ms_after_slow_poll(), 5);
  now_ += 1min;
  EXPECT_EQ(pause_ms_after_slow_poll(), 10);
  poll(100, 100us);
  EXPECT_TRUE(polls());
  EXPECT_EQ(pause_ms_after_slow_poll(), 5);
}

}  // namespace
}  // namespace gfs
