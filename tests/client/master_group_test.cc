// How a client chooses a master from the masters' replies.
#include "client_cli/client/cluster/master_group.h"

#include <gtest/gtest.h>

namespace gfs::client {
namespace {

bus::Hello::Reply said(std::uint64_t term, std::vector<std::string> masters) {
  bus::Hello::Reply reply;
  reply.term = term;
  reply.masters = std::move(masters);
  return reply;
}

TEST(KnownMasters, TheLatestTermCounts) {
  MasterGroup group("a");
  EXPECT_TRUE(group.learn(said(5, {"b", "a", "c"})));
  EXPECT_EQ(group.leader(), "b");
  EXPECT_FALSE(group.learn(said(4, {"c", "a", "b"})));
  EXPECT_FALSE(group.learn(said(0, {"c", "a", "b"}))) << "it knows no leader";
  EXPECT_EQ(group.leader(), "b");
}

// A follower that did not know the new leader redirected the client to the old leader, which hangs.
TEST(KnownMasters, TheSameTermIsHeardAgain) {
  MasterGroup group("a,b,c");
  ASSERT_TRUE(group.learn(said(5, {"b", "a", "c"})));
  group.turn_to("a");
  EXPECT_TRUE(group.learn(said(5, {"b", "a", "c"})));
  EXPECT_EQ(group.leader(), "b");
}

TEST(KnownMasters, AnotherNameOfTheLeaderStays) {
  MasterGroup group("gateway");
  ASSERT_TRUE(group.learn(said(5, {"b", "a", "c"})));
  group.move_on("b");  // it cannot be reached at that address
  group.turn_to("gateway");
  group.note_answer("gateway");
  EXPECT_FALSE(group.learn(said(5, {"b", "a", "c"})));
  EXPECT_EQ(group.leader(), "gateway");
}

TEST(KnownMasters, ARemovedMasterThatIsSilentDoesNotStay) {
  MasterGroup group("c,removed,a,b");
  ASSERT_FALSE(group.learn(said(5, {"c", "a", "b"})));
  group.move_on("c");  // its link broke for a moment
  ASSERT_EQ(group.leader(), "removed");
  EXPECT_TRUE(group.learn(said(5, {"c", "a", "b"})));
  EXPECT_EQ(group.leader(), "c");
}

TEST(KnownMasters, ANewLeaderTakesThePlaceOfOneThatIsGone) {
  MasterGroup group("first");
  for (std::size_t i = 1; i < MasterGroup::kMost; ++i) group.learn(said(i, {"m" + std::to_string(i)}));
  ASSERT_TRUE(group.learn(said(100, {"new", "m1", "m3"})));
  EXPECT_EQ(group.leader(), "new");
  const std::vector<bus::Address> others = group.others();
  EXPECT_EQ(others.size(), MasterGroup::kMost - 1);
  for (const char* kept : {"first", "m1", "m3"}) EXPECT_EQ(std::ranges::count(others, kept), 1) << kept;
  EXPECT_EQ(std::ranges::count(others, "m2"), 0);
}

}  // namespace
}  // namespace gfs::client
