// The free space that `df`, `status` and the page show rises as soon as a file is removed, and does not fall again while
// its chunks pass through the trash, the garbage collector and the quarantine.
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct ShownSpace : ClusterTest {
  static constexpr std::uint64_t kMiB = 1 << 20;
  static constexpr std::uint64_t kSlack = kMiB / 3;  // for journals and metadata files

  ShownSpace() {
    plan.chunk_size = kMiB;
    plan.journal_segment = 64 << 10;
    plan.fragment = plan.window = kMiB;
    plan.disk_capacity = 100 * kMiB;
    plan.collect_after = 20s;
    plan.quarantine_time = plan.trash = 20s;
    plan.deadline = 30s;
  }

  std::uint64_t shown() { return world.run(filesystem->status()).value().room.free; }
  void store_clip() {
    ASSERT_TRUE(put("/clip", std::string(8 * kMiB + kMiB / 2, 'x')));
    world.run_for(5s);
  }
  void expect_to_stay_above(std::uint64_t least, Duration time = 90s) {
    for (const Instant end = world.now() + time; world.now() < end; world.run_for(50ms))
      ASSERT_GE(shown() + kSlack, least) << to_ms(end - world.now()) << " ms before the end";
  }
  void store_photos(const std::string& directory, int count, std::size_t size) {
    ASSERT_TRUE(world.run(filesystem->make_directory(directory)));
    for (int first = 0; first < count; first += 10) {
      std::vector<client::Filesystem::SmallFile> files;
      for (int i = first; i < first + 10; ++i)
        files.push_back({fmt::format("{}/{}", directory, i), Bytes::of(std::string(size, 'p')), {}});
      ASSERT_TRUE(world.run(filesystem->store_small(std::move(files))));
    }
    world.run_for(30s);
  }
};

TEST_F(ShownSpace, StaysFreeAfterTheTrash) {
  start(3);
  store_clip();
  const std::uint64_t before = shown();
  ASSERT_TRUE(world.run(filesystem->remove("/clip")));
  expect_to_stay_above(before + 8 * kMiB + kMiB / 2);
  EXPECT_LT(cluster->disk(0).used(), 4 * kMiB);
  EXPECT_LE(shown(), before + 9 * kMiB);
}

TEST_F(ShownSpace, StaysFreeWithoutTheTrashAndThroughARestartOfTheMaster) {
  plan.collect_after = 60s;
  start(3);
  store_clip();
  const std::uint64_t before = shown();
  ASSERT_TRUE(world.run(filesystem->remove_now("/clip")));
  world.run_for(50ms);
  expect_to_stay_above(before + 8 * kMiB + kMiB / 2, 5s);
  cluster->kill_master();
  cluster->start_master();
  ASSERT_TRUE(world.run_until([this] { return cluster->whole(); }, 60s));
  world.run_for(1100ms);
  expect_to_stay_above(before + 8 * kMiB + kMiB / 2, 120s);
  EXPECT_LE(shown(), before + 9 * kMiB);
}

TEST_F(ShownSpace, WhatASnapshotKeepsIsNotFree) {
  start(3);
  store_clip();
  ASSERT_TRUE(world.run(filesystem->create_snapshot("/clip", "/copy")));
  world.run_for(2s);
  const std::uint64_t before = shown();
  ASSERT_TRUE(world.run(filesystem->remove("/clip")));
  EXPECT_LT(shown(), before + kSlack);
}

TEST_F(ShownSpace, StaysFreeAfterSmallFiles) {
  start(3);
  store_photos("/photos", 400, 10'000);
  const std::uint64_t before = shown();
  ASSERT_TRUE(world.run(filesystem->remove("/photos", true)));
  expect_to_stay_above(before + 4'000'000);
}

TEST_F(ShownSpace, ARemovalDuringACensusCountsOnce) {
  plan.trash = 1h;
  start(3);
  store_photos("/photos", 2500, 10);
  for (int i = 0; i < 12; ++i) ASSERT_TRUE(put(fmt::format("/{}", i), std::string(kMiB, 'x')));
  world.run_for(30s);
  const std::uint64_t before = shown();
  for (std::uint64_t removed = 1; removed <= 12; ++removed) {
    ASSERT_TRUE(world.run(filesystem->remove(fmt::format("/{}", removed - 1))));
    for (int sample = 0; sample < 3; ++sample, world.run_for(50ms))
      ASSERT_NEAR(static_cast<double>(shown()), static_cast<double>(before + removed * kMiB), kSlack) << removed;
  }
}

TEST_F(ShownSpace, ALargeTableShowsARemovalBeforeItsNextCensus) {
  start(3);
  store_photos("/photos", 2500, 10);
  store_clip();
  const std::uint64_t before = shown();
  ASSERT_TRUE(world.run(filesystem->remove("/clip")));
  expect_to_stay_above(before + 8 * kMiB + kMiB / 2);
  EXPECT_LE(shown(), before + 9 * kMiB);
}

}  // namespace
}  // namespace gfs::sim
