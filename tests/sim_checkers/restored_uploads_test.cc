// A file is finished and opened, and the master is then restored to a time when the file was still being uploaded.
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using RestoredUploads = ClusterTest;

TEST_F(RestoredUploads, AnOpenFileDoesNotEndWhereTheBackupDoes) {
  constexpr std::uint64_t kChunk = 256 << 10;
  plan.chunk_size = plan.fragment = plan.window = kChunk;
  start(3);
  const auto upload = world.run(filesystem->begin_file("/f", 3), 60s).value();
  ASSERT_TRUE(world.run(upload->append(Bytes::of(std::string(kChunk, 'a'))), 60s));
  ASSERT_TRUE(world.run(upload->sync(), 60s));
  cluster->kill_master();
  const auto backup = cluster->copy_master();
  cluster->start_master();
  ASSERT_TRUE(world.run(upload->append(Bytes::of(std::string(kChunk, 'b'))), 60s));
  ASSERT_TRUE(world.run(filesystem->finish_file(upload, "/f", {}), 60s));
  const auto file = world.run(filesystem->open("/f", client::Filesystem::Open::read), 60s).value();

  cluster->kill_master();
  ASSERT_TRUE(world.run(cluster->put_back_master(backup), 60s));
  cluster->adopt_epoch = 0;
  cluster->start_master();
  world.run_for(90s);
  const Result<Bytes> read = world.run(file->read(0, file->size()), 60s);
  ASSERT_FALSE(read) << read->size() << " bytes";
  EXPECT_EQ(read.error().code, Code::not_found);
}

}  // namespace
}  // namespace gfs::sim
