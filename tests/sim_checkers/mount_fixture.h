// MountFixture: one simulated mount of a cluster with three masters and keys.
#pragma once

#include <gtest/gtest.h>

#include "base/log.h"
#include "tests/sim/mount/mount_process.h"
#include "tests/sim/scenarios/liveness.h"

namespace gfs::sim::mounts {

struct MountFixture : testing::Test {
  static Plan site_plan() {
    log::set_level(log::Level::off);
    Plan plan = plan_liveness(7, 5);
    plan.masters = plan.chunkservers = 3;
    plan.keys = true;
    plan.chunk_size = 64 << 20;
    return plan;
  }
  explicit MountFixture(Plan plan = site_plan()) : scene(world, std::move(plan)) {}
  void SetUp() override {
    ASSERT_TRUE(world.run(scene.start(), 120s));
    process.emplace(scene, 0, 1);
    scene.stopping = true;  // the kernel keeps its caches
    world.run_for(15s);
  }
  void TearDown() override { ASSERT_TRUE(world.run(unmount(), 120s)); }
  Task<> unmount() {
    file.reset();
    co_await process->unmount();
    process.reset();
  }
  SystemCalls& calls() { return process->calls; }

  SimExecutor world;
  Scene scene;
  std::optional<MountProcess> process;
  OpenFile file;
};

}  // namespace gfs::sim::mounts
