// A group of masters on slow disks and long links, and members that answer but are of no use.
#include "master/log/consensus/raft/raft.h"
#include "tests/master/master_group_fixture.h"

namespace gfs::master {
namespace {

using testing::Contains;
using testing::Not;

class GroupHardwareTest : public MasterGroupTest {
 protected:
  void SetUp() override { make_group(); }
  // The group elects a leader, keeps it, and acknowledges changes.
  void expect_failover() {
    kill(*leader());
    ASSERT_TRUE(wait([&] { return leader() != nullptr; }));
    const Node* elected = leader();
    for (int i = 0; i < 10; ++i) {
      const auto made = call(elected->address, bus::CreateFile{fmt::format("/{}", i)}, {}, 10s);
      ASSERT_TRUE(made) << i << ": " << made.error().text();
    }
    EXPECT_FALSE(wait([&] { return leader() != elected; }, 60s));
  }
  bus::ClusterStatus::Reply status() { return call(leader()->address, bus::ClusterStatus{}).value(); }
};

TEST_F(GroupHardwareTest, SlowDisksElectALeader) {
  for (auto& node : nodes) node->platter.set_faults({.latency_min = 200ms, .latency_max = 250ms});
  expect_failover();
}

TEST_F(GroupHardwareTest, ALeaderAnswersWhenTheRoundTripIsLongerThanItsLease) {
  world.network.set_faults({.delay_min = 150ms, .delay_max = 155ms});
  ASSERT_TRUE(wait([&] { return leader() != nullptr; }));
  expect_failover();
}

TEST_F(GroupHardwareTest, ALeaderAnswersNoReadOnceAnotherOneMayLead) {
  ASSERT_TRUE(ask(bus::CreateFile{"/a"}));
  Node& cut_off = *leader();
  for (const auto& other : nodes) {
    if (other.get() != &cut_off) world.network.block(cut_off.host, other->host);
  }
  world.clock.run_for(raft::Settings().election_min + 5ms);
  ASSERT_TRUE(cut_off.master->leads());
  EXPECT_FALSE(call(cut_off.address, bus::Exists{"/a"}));
}

TEST_F(GroupHardwareTest, AnIdleLeaderSendsLessAndIsStillReplacedQuickly) {
  world.network.set_faults({.slow = 0});
  world.clock.run_for(5s);
  Node& old = *leader();
  int sent = 0;
  world.network.set_message_faults([&](const std::string& from, const std::string& to, const bus::Frames&) {
    if (from == old.host && to == nodes[1]->host) ++sent;
    return bus::SimNetwork::Odds{};
  });
  world.clock.run_for(10s);
  world.network.set_message_faults({});
  EXPECT_NEAR(sent, 110, 15);
  for (const auto& other : nodes) {
    if (other.get() != &old) world.network.block(old.host, other->host);
  }
  EXPECT_TRUE(wait([&] { return nodes[1]->master->leads() || nodes[2]->master->leads(); }, 400ms));
}

TEST_F(GroupHardwareTest, AStuckFollowerIsNoSpare) {
  nodes[2]->platter.set_faults({.latency_min = 20s, .latency_max = 20s});
  ASSERT_TRUE(ask(bus::CreateFile{"/a"}));
  world.clock.run_for(5s);
  EXPECT_EQ(status().masters_spare, 0U);
  EXPECT_THAT(status().codes, Contains("GFS_MASTERS_LAGGING"));
  EXPECT_THAT(status().codes, Not(Contains("GFS_MASTERS_AWAY")));
  EXPECT_FALSE(nodes[2]->master->ready());
  EXPECT_TRUE(nodes[1]->master->ready());
  EXPECT_EQ(call(nodes[0]->address, bus::RemoveMaster{nodes[1]->address}).error().code, Code::refused);

  nodes[2]->platter.set_faults({});
  EXPECT_TRUE(wait([&] { return nodes[2]->master->ready().has_value(); }, 60s));
  world.clock.run_for(2s);
  EXPECT_EQ(status().masters_spare, 1U);
}

TEST_F(GroupHardwareTest, MastersFindEachOtherFromOneHintAfterAllHaveMoved) {
  for (auto& node : nodes) {
    kill(*node);
    node->address += "-moved";
  }
  ASSERT_TRUE(start(*nodes[0], false));
  ASSERT_TRUE(start(*nodes[1], false, nodes[0]->address));
  ASSERT_TRUE(start(*nodes[2], false, nodes[1]->address));
  EXPECT_TRUE(ask(bus::CreateFile{"/a"}));
  world.clock.run_for(10s);
  EXPECT_EQ(status().masters_spare, 1U);
}

TEST_F(GroupHardwareTest, AMasterThatWasRemovedWhileItWasOffSaysSo) {
  kill(*nodes[2]);
  ASSERT_TRUE(ask(bus::RemoveMaster{nodes[2]->address}));
  ASSERT_TRUE(start(*nodes[2], false));
  world.clock.run_for(5s);
  EXPECT_THAT(nodes[2]->master->ready().error().message, testing::HasSubstr("removed"));
}

}  // namespace
}  // namespace gfs::master
