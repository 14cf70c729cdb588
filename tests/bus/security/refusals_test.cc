// When failed handshakes count as the refusal of a key.
#include "bus/security/refusals.h"

#include <gtest/gtest.h>

#include "bus/dial_errors.h"

namespace gfs::bus {
namespace {

class RefusalsTest : public testing::Test {
 protected:
  bool counts(std::string_view reason, Duration at) {
    return refusals.judge("tcp://m:7500", {true, std::string(reason)}, nullptr, Instant(1h) + at)
        .reason.starts_with(kNotLetIn);
  }
  Refusals refusals;
};

TEST_F(RefusalsTest, OnlyAFailureThatLastsIsARefusal) {
  EXPECT_FALSE(counts(kKeyRefused, 0s));
  EXPECT_FALSE(counts(kKeyRefused, 1s));
  EXPECT_TRUE(counts(kKeyRefused, 2s));
  refusals.connected("tcp://m:7500");
  EXPECT_FALSE(counts(kKeyRefused, 3s));
}

TEST_F(RefusalsTest, ATimeoutIsNeverARefusal) {
  for (Duration at = 0s; at < 60s; at += 1s) EXPECT_FALSE(counts(kHandshakeSlow, at));
}

}  // namespace
}  // namespace gfs::bus
