// The time limits that the simulated clients apply to their own operations.
#include "tests/sim/workload/workload.h"

#include <gmock/gmock.h>

#include "tests/sim/cluster/cluster.h"

namespace gfs::sim {
namespace {

TEST(WorkloadLimits, APauseOfTheClientDoesNotCountAgainstAStepOnPacks) {
  Plan plan{.seed = 1, .think = 1ms, .packs = 1, .deadline = 1s};
  plan.names = plan.writes = plan.appends = plan.reads = plan.kept = 0;
  plan.records = plan.scans = plan.truncates = plan.snapshots = 0;
  SimExecutor world;
  bus::SimNetwork network(world, plan.seed);
  Shared shared(plan);
  Cluster cluster(world, network, plan);
  Workload workload(world, network, shared);
  cluster.start_master(0);
  for (int i = 0; i < kChunkservers; ++i) cluster.start_chunkserver(i);
  ASSERT_TRUE(world.run_until([&] { return cluster.whole(); }, 1min));
  for (int i = 0; i < kClients; ++i) workload.start_client(i);
  ASSERT_TRUE(world.run_until([&] { return workload.under_way().contains("packs") && shared.last_tree >= 3; }, 1min));

  for (int i = 0; i < kClients; ++i) ASSERT_TRUE(workload.pause(fmt::format("client{}", i)));
  world.run_for(40s);
  for (int i = 0; i < kClients; ++i) workload.resume(fmt::format("client{}", i));
  workload.stop();
  ASSERT_TRUE(world.run_until([&] { return workload.done(); }, 1min));
  EXPECT_THAT(shared.history.violations, testing::IsEmpty());
}

}  // namespace
}  // namespace gfs::sim
