// A disk's generation: each start begins one, which stays the same until a master has confirmed it.
#include "chunkserver/disks/disk_generation.h"

#include <gtest/gtest.h>

#include "base/log.h"
#include "tests/sim/environment/sim_disk.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::chunkserver {
namespace {

struct GenerationTest : testing::Test {
  GenerationTest() { log::set_level(log::Level::off); }
  DiskGeneration begin() { return world.run(begin_generation(*disk, random)).value(); }
  DiskGeneration confirm(DiskGeneration generation) {
    return world.run(confirm_generation(*disk, std::move(generation), disk->boot_id())).value();
  }
  void power_cut() {
    disk.reset();
    platter.power_cut();
    disk = platter.mount(world);
  }

  SimExecutor world;
  SimDisk platter{world, 1};
  std::unique_ptr<Disk> disk = platter.mount(world);
  Random random{3};
};

TEST_F(GenerationTest, StaysTheSameUntilItIsConfirmed) {
  const DiskGeneration first = begin();
  EXPECT_EQ(first.confirmed, 0u);
  EXPECT_NE(first.next, 0u);
  power_cut();
  EXPECT_EQ(begin(), first);
  const DiskGeneration confirmed = confirm(first);
  EXPECT_EQ(confirmed.present(), first.next);
  EXPECT_EQ(confirmed.boot, disk->boot_id());
  power_cut();
  const DiskGeneration second = begin();
  EXPECT_EQ(second.confirmed, first.next);
  EXPECT_NE(second.present(), first.next);
  EXPECT_EQ(second.boot, confirmed.boot) << "that of the last confirmation";
}

TEST_F(GenerationTest, AFullDiskKeepsItsGeneration) {
  const DiskGeneration confirmed = confirm(begin());
  platter.set_capacity(1);
  EXPECT_EQ(begin(), confirmed);
}

TEST_F(GenerationTest, ADamagedFileCountsAsNone) {
  (void)confirm(begin());
  ASSERT_TRUE(platter.flip_bit("generation", 20, 1));
  EXPECT_EQ(begin().confirmed, 0u);
}

}  // namespace
}  // namespace gfs::chunkserver
