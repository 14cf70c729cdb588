// When failed handshakes count as the refusal of a key.
#include "bus/security/refusals.h"

#include <gtest/gtest.h>

#include "bus/dial_errors.h"
#include "bus/security/keyring.h"

namespace gfs::bus {
namespace {

class RefusalsTest : public testing::Test {
 protected:
  bool counts(Cause cause, Duration at) {
    return refusals.judge("tcp://m:7500", {true, "", cause}, nullptr, Instant(1h) + at).reason.starts_with(kNotLetIn);
  }
  Refusals refusals;
};

TEST_F(RefusalsTest, OnlyAFailureThatLastsIsARefusal) {
  EXPECT_FALSE(counts(Cause::key_refused, 0s));
  EXPECT_FALSE(counts(Cause::key_refused, 1s));
  EXPECT_TRUE(counts(Cause::key_refused, 2s));
  refusals.connected("tcp://m:7500");
  EXPECT_FALSE(counts(Cause::key_refused, 3s));
}

TEST_F(RefusalsTest, ATimeoutIsNeverARefusal) {
  for (Duration at = 0s; at < 60s; at += 1s) EXPECT_FALSE(counts(Cause::handshake_slow, at));
}

TEST_F(RefusalsTest, OnlyAMasterRefusesAKey) {
  Keyring keys(KeyPair::random());
  ASSERT_TRUE(keys.update({{{KeyPair::random().key, "master", kMaster, {}}, {"tcp://m:7500"}},
                           {{KeyPair::random().key, "one", kChunkserver, "1"}, {"tcp://s:7510"}}},
                          false, 1));
  for (const Cause cause : {Cause::key_refused, Cause::handshake_closed}) {
    const auto refused_at = [&](const Address& address) {
      Refusals fresh;
      (void)fresh.judge(address, {true, "", cause}, &keys, Instant(1h));
      return fresh.judge(address, {true, "", cause}, &keys, Instant(1h) + 3s).reason.starts_with(kNotLetIn);
    };
    EXPECT_TRUE(refused_at("tcp://m:7500")) << std::to_underlying(cause);
    EXPECT_FALSE(refused_at("tcp://s:7510")) << std::to_underlying(cause);
    EXPECT_FALSE(refused_at("tcp://new:7510")) << std::to_underlying(cause);
  }
}

}  // namespace
}  // namespace gfs::bus
