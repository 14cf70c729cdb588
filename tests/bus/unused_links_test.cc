// An unused connection is closed early, unless it was needed again soon after that.
#include "bus/zmq/unused_links.h"

#include <gtest/gtest.h>

namespace gfs::bus {
namespace {

TEST(UnusedLinks, AConnectionThatWasNeededAgainIsKeptLonger) {
  UnusedLinks links({.unused = 300s, .unused_at_first = 10s});
  const auto sweep = [&links](Duration last_used, Duration now) {
    const bool closes = links.should_close("tcp://pi1:7510", Instant(last_used), Instant(now));
    links.end_sweep(Instant(now));
    return closes;
  };
  EXPECT_FALSE(sweep(0s, 10s));
  EXPECT_TRUE(sweep(0s, 11s));
  EXPECT_FALSE(sweep(60s, 71s));
  EXPECT_FALSE(sweep(60s, 360s));
  EXPECT_TRUE(sweep(60s, 361s));
  EXPECT_TRUE(sweep(1000s, 1011s));
}

}  // namespace
}  // namespace gfs::bus
