// Which masters a shadow may follow, and in which order.
#include "master/files/shadow/masters_to_follow.h"

#include <gtest/gtest.h>

namespace gfs::master {
namespace {

TEST(MastersToFollow, AMasterAloneHasNoOther) {
  MastersToFollow masters({"a"});
  masters.learn({});
  EXPECT_FALSE(masters.has_others());
  masters.go_to_next();
  EXPECT_EQ(masters.current(), "a");
  EXPECT_TRUE(masters.reject()) << "its log is the only one";
}

TEST(MastersToFollow, OneAddressIsEnoughToReachAllMembers) {
  MastersToFollow masters({"a"});
  masters.learn({"b", "a", "c"});
  std::string order;
  for (int i = 0; i < 4; ++i) {
    masters.go_to_next();
    order += masters.current();
  }
  EXPECT_EQ(order, "cbac");
}

TEST(MastersToFollow, GivenAddressesStayWhenTheMembersChange) {
  MastersToFollow masters({"a", "b"});
  masters.learn({"c", "d"});
  masters.go_to_next();
  EXPECT_EQ(masters.current(), "b");
  masters.go_to_next();
  EXPECT_EQ(masters.current(), "c");
  masters.learn({});  // it has become a single master
  masters.go_to_next();
  EXPECT_EQ(masters.current(), "a");
  masters.go_to_next();
  EXPECT_EQ(masters.current(), "b");
  masters.go_to_next();
  EXPECT_EQ(masters.current(), "c");
}

TEST(MastersToFollow, OnlyAllMastersTogetherRejectALog) {
  MastersToFollow masters({"a", "b"});
  EXPECT_FALSE(masters.reject());
  EXPECT_FALSE(masters.reject()) << "the same one again";
  masters.go_to_next();
  masters.accept();
  EXPECT_FALSE(masters.reject());
  masters.go_to_next();
  EXPECT_TRUE(masters.reject());
}

}  // namespace
}  // namespace gfs::master
