// A queue of large mutations at one member does not make that member look slow.
#include "chunkserver/primary/apply_timer.h"

#include <gtest/gtest.h>

namespace gfs::chunkserver {
namespace {

TEST(ApplyTimer, LargeMutationsInFlightShareTheirTime) {
  const auto loads = std::make_shared<ApplyTimer::Loads>();
  const ServerId busy{{1}}, other{{2}};
  const Instant now{};
  {
    const ApplyTimer first(loads, busy, ApplyTimer::kLarge, now);
    const ApplyTimer second(loads, busy, ApplyTimer::kLarge, now);
    EXPECT_EQ(first.share(now + 10ms), 10ms);
    EXPECT_EQ(second.share(now + 20ms), 10ms);
    EXPECT_EQ(ApplyTimer(loads, busy, 4096, now).share(now + 20ms), 20ms);
    EXPECT_EQ(ApplyTimer(loads, other, ApplyTimer::kLarge, now).share(now + 20ms), 20ms);
  }
  EXPECT_TRUE(loads->empty());
}

}  // namespace
}  // namespace gfs::chunkserver
