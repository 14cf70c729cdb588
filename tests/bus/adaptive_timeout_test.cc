// A deadline that follows how long calls take.
#include "bus/adaptive_timeout.h"

#include <gtest/gtest.h>

namespace gfs::bus {
namespace {

TEST(AdaptiveTimeout, GrowsToItsLimitAndReturnsToItsBase) {
  AdaptiveTimeout timeout(1s, 5s);
  timeout.answered(800ms);
  EXPECT_EQ(timeout.get(), 1600ms);
  timeout.expired();
  EXPECT_EQ(timeout.get(), 3200ms);
  timeout.expired();
  EXPECT_EQ(timeout.get(), 5s);
  for (int call = 0; call < 20; ++call) timeout.answered(1ms);
  EXPECT_EQ(timeout.get(), 1s);
}

}  // namespace
}  // namespace gfs::bus
