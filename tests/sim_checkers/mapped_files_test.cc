// A power cut of the cluster loses a mapped page that the kernel has written back, and the mount stays up.
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

struct MappedFiles : MountFixture {
  static constexpr std::uint64_t kSize = 4 << 20, kStep = 128 << 10;

  // The file is a hole, because chunkservers sync an overwrite of synced data at once.
  Task<> create(std::string name) {
    file = co_await calls().open(std::move(name), Access::create_new);
    co_await file->allocate(kSize);
  }
  // Unsynced bytes sometimes survive, so this may take several power cuts.
  void lose_write(bool mapped) {
    for (; offset < kSize; offset += kStep) {
      for (const std::uint64_t at : {offset - kStep / 2, offset}) {  // the first write after a sync is durable
        ASSERT_TRUE(world.run(process->volume.write(file->handle(), at, page, {.mapped = mapped}), 60s));
        world.run_for(1100ms);
      }
      for (int i = 0; i < 3; ++i) scene.cluster.power_cut_chunkserver(i);
      for (int i = 0; i < 3; ++i) scene.cluster.start_chunkserver(i);
      world.run_for(20s);
      if (!world.run(file->sync(), 120s)) return;
    }
    FAIL() << "no write was lost";
  }
  Result<Bytes> read_page() { return world.run(process->volume.read(file->handle(), offset, kPageSize), 60s); }

  const std::string page = std::string(kPageSize, 'x');
  std::uint64_t offset = kStep;  // of the lost write
};

TEST_F(MappedFiles, CannotBeReadUntilTheirWriterHasClosedThem) {
  ASSERT_TRUE(world.run(create("file"), 60s));
  lose_write(true);
  EXPECT_FALSE(read_page());
  EXPECT_FALSE(world.run(calls().read_file("file"), 60s));
  EXPECT_FALSE(world.run(file->close(), 60s));
  EXPECT_TRUE(world.run(calls().read_file("file"), 60s));
}

TEST_F(MappedFiles, OtherFilesShowTheStoredBytes) {
  ASSERT_TRUE(world.run(create("file"), 60s));
  lose_write(false);
  EXPECT_TRUE(read_page().value().view() != page);
}

TEST_F(MappedFiles, TheWalIndexKeepsItsLatestBytes) {
  ASSERT_TRUE(world.run(create("db-shm"), 60s));
  ASSERT_TRUE(world.run(file->lock({.lock = {.begin = 128, .end = 129}}), 60s));
  lose_write(true);
  EXPECT_TRUE(read_page().value().view() == page);
}

}  // namespace
}  // namespace gfs::sim::mounts
