// The master learns of an overwrite that its writer never syncs, even if a snapshot shares the chunk first.
#include "client_cli/client/filesystem_parts.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct UnsyncedOverwriteTest : ClusterTest {
  void SetUp() override {
    start(3);
    ASSERT_TRUE(put("/f", "old"));
    world.run_for(30s);
    file = world.run(filesystem->open("/f", client::Filesystem::Open::write)).value();
    ASSERT_TRUE(world.run(file->write(0, Bytes::of(std::string("new")))));
    world.run_for(2s);
    ASSERT_TRUE(world.run(filesystem->create_snapshot("/f", "s")));
    ASSERT_EQ(get("/.snapshots/s").value(), "new");
    before = stat();
  }
  bus::FileInfo stat() { return world.run(filesystem->stat("/f")).value(); }

  std::shared_ptr<client::File> file;
  bus::FileInfo before;
};

TEST_F(UnsyncedOverwriteTest, IsReportedForASharedChunk) {
  world.run_for(30s);
  EXPECT_GT(stat().mtime_ms, before.mtime_ms);
}

TEST_F(UnsyncedOverwriteTest, IsReportedForTheChunkThatReplacesIt) {
  client::Context& context = filesystem->parts().context;
  ASSERT_TRUE(world.run(context.master.change_aside(bus::LocateForWrite{before.inode, 0}, "copy", context.deadline())));
  world.run_for(30s);
  EXPECT_GT(stat().mtime_ms, before.mtime_ms);
}

}  // namespace
}  // namespace gfs::sim
