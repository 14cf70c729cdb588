// When a client believes that its key was refused.
#include "client_cli/client/cluster/key_verdict.h"

#include <gtest/gtest.h>

namespace gfs::client {
namespace {

class KeyVerdictTest : public testing::Test {
 protected:
  bool refuses(const bus::Address& from) {
    return verdict.after(from, {Code::not_allowed, "revoked", {}, Cause::key_revoked}, masters).has_value();
  }
  bool is_off(const bus::Address& from) {
    return verdict.after(from, {Code::unreachable, "connection refused", {}}, masters).has_value();
  }
  std::vector<bus::Address> masters{"a", "b", "c"};
  KeyVerdict verdict;
};

// It had just joined, and knew no client's key yet.
TEST_F(KeyVerdictTest, TheOnlyRunningMasterOfThreeDoesNotDecide) {
  EXPECT_FALSE(is_off("a"));
  EXPECT_FALSE(is_off("b"));
  EXPECT_FALSE(refuses("c"));
  EXPECT_FALSE(refuses("c"));
}

TEST_F(KeyVerdictTest, TwoOfThreeDecideOnceTheThirdIsKnownToBeOff) {
  EXPECT_FALSE(refuses("a"));
  EXPECT_FALSE(refuses("b"));
  EXPECT_TRUE(is_off("c"));
}

TEST_F(KeyVerdictTest, AnAnswerStartsTheCountAgain) {
  EXPECT_FALSE(refuses("a"));
  EXPECT_FALSE(refuses("b"));
  EXPECT_FALSE(verdict.after("c", {Code::not_leader, "", {}}, masters));
  EXPECT_FALSE(is_off("c"));
}

TEST_F(KeyVerdictTest, ASingleMasterDecides) {
  masters = {"a"};
  EXPECT_TRUE(refuses("a"));
}

}  // namespace
}  // namespace gfs::client
