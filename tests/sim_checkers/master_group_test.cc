// Chunkservers and clients of a Raft group that are configured with only the first master's address.
#include <gtest/gtest.h>

#include "client_cli/client/subscriber.h"
#include "tests/sim/cluster/group_operator.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct MasterGroupTest : ClusterTest {
  void start_group() {
    plan.masters = kMastersMax;
    plan.one_address = true;
    plan.chunkservers = 3;
    cluster.emplace(world, network, plan);
    // The servers start before the other masters join.
    cluster->start_master();
    for (int i = 0; i < plan.chunkservers; ++i) cluster->start_chunkserver(i);
    ASSERT_TRUE(world.run_until([this] { return cluster->registered() == plan.chunkservers; }, 60s));
    for (int i = 1; i < plan.masters; ++i) cluster->start_master(i);
    people.emplace(world, network, *cluster, plan);
    wait_for_group();
    filesystem.emplace(node, random, bus, client_settings(plan));
    world.run_for(5s);
  }
  void wait_for_group() {
    ASSERT_TRUE(world.run(people->until_whole(), 60s));
    ASSERT_TRUE(world.run_until([this] { return cluster->whole(); }, 60s));
  }

  std::optional<GroupOperator> people;
};

TEST_F(MasterGroupTest, TheFirstMasterIsNotNeeded) {
  start_group();
  ASSERT_TRUE(put("/before", "a"));
  cluster->kill_master(0);
  const Instant began = world.now();
  const Result<> written = put("/after", "b");
  ASSERT_TRUE(written) << written.error().text();
  EXPECT_LT(world.now() - began, 5s);
  EXPECT_EQ(get("/before").value_or(""), "a");
  EXPECT_EQ(cluster->registered(), 3);
}

TEST_F(MasterGroupTest, AReplacedMasterKnowsPastEvents) {
  start_group();
  ASSERT_TRUE(put("/file", "a"));
  people->replace(0);
  world.run_for(1s);
  wait_for_group();
  ASSERT_TRUE(world.run(filesystem->transfer_lead(master_address(0)), 60s));
  client::Subscription all;
  all.from = bus::ReadFrom::beginning;
  client::Subscriber subscriber(*filesystem, all);
  const Result<std::vector<bus::Event>> events = world.run(subscriber.next(), 60s);
  ASSERT_TRUE(events) << events.error().text();
  ASSERT_FALSE(events->empty());
  EXPECT_EQ(events->front().index, 1u);
}

TEST_F(MasterGroupTest, CollectionContinuesWhenTheLeadersMachineFails) {
  start_group();
  ASSERT_TRUE(put("/before", "a"));
  world.run_for(60s);
  cluster->kill_master(cluster->leader());
  cluster->kill_chunkserver(0);
  world.run_for(8s);
  EXPECT_EQ(world.run(filesystem->collection_status(), 60s).value().held_back, "");
}

}  // namespace
}  // namespace gfs::sim
