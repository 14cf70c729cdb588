// Small disks with default settings and no operator: a recorder that removes its old files can run forever, and one
// full disk of three blocks no writer.
#include <gmock/gmock.h>

#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct FullDisk : ClusterTest {
  FullDisk() {
    plan.chunk_size = 1 << 20;
    plan.journal_segment = 256 << 10;
    plan.fragment = plan.window = 1 << 20;
    plan.collect_after = 10min;
    plan.quarantine_time = plan.trash = 72h;
    plan.collect_limit = 100;
    plan.deadline = 30s;
  }

  static Task<> remove(client::Filesystem& from, std::string path, bool now) {
    (void)co_await (now ? from.remove_now(std::move(path)) : from.remove(std::move(path)));
  }
  // Writes and removes many times what the disks can hold.
  void record(bool now) {
    constexpr int kFiles = 400, kKept = 10;
    plan.disk_capacity = 20 << 20;
    start(3);
    const std::string text(256 << 10, 'x');
    for (int i = 0; i < kFiles; ++i) {
      const Result<> written = put("/" + std::to_string(i), text);
      ASSERT_TRUE(written) << "file " << i << ": " << written.error().text();
      if (i >= kKept) ASSERT_TRUE(world.run(remove(*filesystem, "/" + std::to_string(i - kKept), now), 60s));
      world.run_for(300ms);
    }
    for (int i = kFiles - kKept; i < kFiles; ++i) EXPECT_EQ(get("/" + std::to_string(i)).value_or(""), text) << i;
  }
};

TEST_F(FullDisk, ARingOfFilesRunsForEver) { record(true); }

TEST_F(FullDisk, AFloodLosesItsOwnTrashFirstAndOtherPurgesAreReported) {
  plan.disk_capacity = 40 << 20;
  start(3);
  const std::string text(256 << 10, 'x');
  const auto is_reported = [&] {
    return std::ranges::count(world.run(filesystem->status())->codes, "GFS_TRASH_PURGED") > 0;
  };
  for (const char* directory : {"/home", "/camera"}) ASSERT_TRUE(world.run(filesystem->make_directory(directory)));
  ASSERT_TRUE(put("/home/thesis", text) && world.run(remove(*filesystem, "/home/thesis", false)));
  for (int i = 0; i < 250; ++i, world.run_for(500ms))
    ASSERT_TRUE(put("/camera/clip", text) && world.run(remove(*filesystem, "/camera/clip", false))) << i;
  EXPECT_EQ(world.run(filesystem->trash_page())->items.at(0).path, "/home/thesis");
  EXPECT_FALSE(is_reported());
  for (int i = 0; i < 200 && !is_reported() && put("/camera/" + std::to_string(i), text); ++i) world.run_for(500ms);
  EXPECT_TRUE(is_reported());
}

TEST_F(FullDisk, AFloodThatIsReadAndFreedLateSparesOtherTrash) {
  plan.disk_capacity = 16 << 20;
  plan.deadline = 50s;
  start(3);
  const std::string text(256 << 10, 'x');
  for (const char* directory : {"/home", "/camera"}) ASSERT_TRUE(world.run(filesystem->make_directory(directory)));
  ASSERT_TRUE(put("/home/thesis", text) && world.run(remove(*filesystem, "/home/thesis", false)));
  for (int i = 0; i < 80; ++i, world.run_for(200ms)) {
    ASSERT_TRUE(put("/camera/clip", text) && get("/camera/clip")) << i;
    ASSERT_TRUE(world.run(remove(*filesystem, "/camera/clip", false)));
  }
  EXPECT_EQ(world.run(filesystem->trash_page())->items.at(0).path, "/home/thesis");
}

TEST_F(FullDisk, ATrickleOfTurnoverDoesNotShieldOtherTrash) {
  plan.disk_capacity = 24 << 20;
  plan.deadline = 5s;
  start(3);
  const std::string text(256 << 10, 'x');
  for (const char* directory : {"/old", "/sensor"}) ASSERT_TRUE(world.run(filesystem->make_directory(directory)));
  for (int i = 0; i < 100; ++i, world.run_for(700ms)) {
    if (i == 50) ASSERT_TRUE(world.run(filesystem->remove("/old", true)));
    ASSERT_TRUE(put((i < 50 ? "/old/" : "/") + std::to_string(i), text)) << i;
    ASSERT_TRUE(put("/sensor/value", "1") && world.run(remove(*filesystem, "/sensor/value", false))) << i;
  }
}

TEST_F(FullDisk, OneOfThreeStopsNoWriter) {
  start(3);
  constexpr int kFiles = 9;
  for (int i = 0; i < kFiles; ++i) ASSERT_TRUE(put("/" + std::to_string(i), std::string(1000, 'a')));
  cluster->disk(0).set_capacity(cluster->disk(0).used());
  world.run_for(2s);
  for (int i = 0; i < kFiles; ++i) {
    const Result<> written = put("/" + std::to_string(i), std::string(100'000, 'b'));
    EXPECT_TRUE(written) << i << ": " << written.error().text();
    EXPECT_EQ(get("/" + std::to_string(i)).value_or(""), std::string(100'000, 'b'));
  }
  EXPECT_TRUE(put("/new", "new"));
}

}  // namespace
}  // namespace gfs::sim
