// A claim that lapses changes its file, so a writer must end it exactly when the master knows of all its writes.
#include "bus/messages/client/inode.h"
#include "client_cli/mirror/mirror.h"
#include "client_cli/transfer/target/target.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct ClaimedOverwrites : MountFixture {
  static constexpr Duration kPastLapse = std::chrono::milliseconds(bus::ClaimFile::kLastsMs) + 10s;
  static constexpr std::size_t kSize = 2 << 20;

  void SetUp() override {
    MountFixture::SetUp();
    const std::shared_ptr<client::File> created = open_in_library();
    ASSERT_TRUE(world.run(created->write(0, Bytes::of(std::string(kSize, 'o'))), 60s));
    ASSERT_TRUE(world.run(created->close(), 60s));
    world.run_for(30s);
  }
  std::shared_ptr<client::File> open_in_library() {
    return world.run(scene.client().open(path, client::Filesystem::Open::create), 60s).value();
  }
  void overwrite_in_mount() {
    if (!file) file = world.run(calls().open("f", Access::write), 60s).value();
    ASSERT_TRUE(world.run(file->write(0, "new"), 60s));
  }
  static Task<> crash(std::optional<MountProcess>* mount) {
    mount->reset();
    co_return;
  }
  std::int64_t mtime() { return world.run(scene.client().stat(path), 60s).value().mtime_ms; }
  bool lapse_changes_mtime() {
    world.run_for(30s);  // the primary reports the write
    const std::int64_t before = mtime();
    world.run_for(kPastLapse);
    return mtime() != before;
  }
  // Returns the number of files that were copied.
  std::uint64_t mirror_once() {
    const std::unique_ptr<transfer::Target> target = transfer::cluster_target(scene.client(), "/copy");
    mirror::Mirror once(scene.client(), *target, random,
                        {.name = "m", .source = kTop, .target = "/copy", .once = true});
    EXPECT_TRUE(world.run(once.run(), 120s));
    return once.totals().files;
  }

  const std::string path = in_cluster("f");
  Random random{3};
};

TEST_F(ClaimedOverwrites, AnIdleMountThatHasSyncedKeepsTheMtime) {
  overwrite_in_mount();
  ASSERT_TRUE(world.run(file->sync(), 60s));
  EXPECT_FALSE(lapse_changes_mtime());
  overwrite_in_mount();
  EXPECT_TRUE(lapse_changes_mtime()) << "this write has a new claim, and is not synced";
}

TEST_F(ClaimedOverwrites, AnIdleLibraryThatHasSyncedKeepsTheMtime) {
  const std::shared_ptr<client::File> open = open_in_library();
  ASSERT_TRUE(world.run(open->write(0, Bytes::of(std::string("new"))), 60s));
  ASSERT_TRUE(world.run(open->sync(), 60s));
  EXPECT_FALSE(lapse_changes_mtime());
  ASSERT_TRUE(world.run(open->write(0, Bytes::of(std::string("two"))), 60s));
  EXPECT_TRUE(lapse_changes_mtime()) << "this write has a new claim, and is not synced";
}

TEST_F(ClaimedOverwrites, ACloseKeepsTheMtimeThatItsProgramSet) {
  overwrite_in_mount();
  ASSERT_TRUE(world.run(calls().change("f", {.mtime = timespec{.tv_sec = 5}}), 60s));
  ASSERT_TRUE(world.run(file->close(), 60s));
  world.run_for(kPastLapse);
  EXPECT_EQ(mtime(), 5000);
}

TEST_F(ClaimedOverwrites, AnEvictedMountClaimsItsFileAgain) {
  overwrite_in_mount();
  ASSERT_TRUE(world.run(file->sync(), 60s));
  const std::uint64_t id = world.run(scene.ask_master(bus::ListMounts{}), 60s).value().mounts.at(0).mount;
  ASSERT_TRUE(world.run(scene.ask_master(bus::MountClose{.mount = id, .evict = true}), 60s));
  world.run_for(5s);
  overwrite_in_mount();
  EXPECT_TRUE(lapse_changes_mtime());
}

TEST_F(ClaimedOverwrites, AnOpenReaderSeesTheOverwriteOfADeadMount) {
  file = world.run(calls().open("f", Access::read), 60s).value();
  std::optional<MountProcess> writer(std::in_place, scene, 1, 2);
  world.run_for(5s);
  OpenFile& written = writer->kept_open["f"] = world.run(writer->calls.open("f", Access::write), 60s).value();
  ASSERT_EQ(world.run(file->read(0, 3), 60s).value(), "ooo");
  ASSERT_TRUE(world.run(written->write(0, "new"), 60s));
  world.run_for(3s);
  ASSERT_TRUE(world.run(crash(&writer), 60s));
  for (int i = 0; i < 3; ++i) scene.cluster.kill_chunkserver(i);
  for (int i = 0; i < 3; ++i) scene.cluster.start_chunkserver(i);
  world.run_for(40s);
  EXPECT_EQ(world.run(file->read(0, 3), 60s).value(), "new");
}

TEST_F(ClaimedOverwrites, AScanFindsAChangeWithTheOldSizeAndMtime) {
  ASSERT_EQ(mirror_once(), 1U);
  const bus::FileInfo before = world.run(scene.client().stat(path), 60s).value();
  overwrite_in_mount();
  ASSERT_TRUE(world.run(file->close(), 60s));
  world.run_for(30s);
  ASSERT_TRUE(world.run(scene.client().set_attributes(path, {.mtime_ms = before.mtime_ms}), 60s));
  ASSERT_TRUE(world.run(scene.client().remove_cursor(mirror::cursor_name("m")), 60s));
  EXPECT_EQ(mirror_once(), 1U);
  const auto order = [this](const std::string& of) {
    return world.run(scene.client().stat(of), 60s).value().written_ms;
  };
  EXPECT_EQ(order("/copy/f"), order(path));
}

}  // namespace
}  // namespace gfs::sim::mounts
