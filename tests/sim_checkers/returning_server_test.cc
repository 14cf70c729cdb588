// A server that was away costs only the chunks that were written meanwhile, or whose write it interrupted.
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct ReturningServerTest : ClusterTest {
  void SetUp() override {
    start(3);
    ASSERT_TRUE(put("/cold", "old"));
    ASSERT_TRUE(put("/written", "old"));
    world.run_for(1min);
  }
  bus::ListChunks::Chunk chunk_of(const std::string& path) { return world.run(filesystem->chunks(path)).value().at(0); }
};

TEST_F(ReturningServerTest, OnlyAWrittenChunkGetsANewVersion) {
  const Version cold = chunk_of("/cold").version, written = chunk_of("/written").version;
  for (int server = 0; server < 3; ++server) {
    cluster->power_cut_chunkserver(server);
    world.run_for(20min);
    ASSERT_TRUE(put("/written", "new"));
    cluster->start_chunkserver(server);
    world.run_for(1min);
    EXPECT_EQ(chunk_of("/cold").version, cold);
    EXPECT_GT(chunk_of("/written").version, written);
    EXPECT_EQ(world.run(filesystem->status()).value().chunks_full, 2U);
  }
}

TEST_F(ReturningServerTest, AnInterruptedOverwriteEndsOnAllReplicasOrNone) {
  const std::shared_ptr<client::File> file =
      world.run(filesystem->open("/written", client::Filesystem::Open::write)).value();
  network.set_message_faults([](const std::string&, const std::string&, const bus::Frames& frames) {
    const Result<bus::Envelope> envelope = bus::decode<bus::Envelope>(frames.envelope);
    return bus::SimNetwork::Odds{.loss = envelope && envelope->kind == "replica.apply" ? 1.0 : 0.0};
  });
  TaskGroup writer;
  writer.spawn(file->write(0, Bytes::of(std::string("new"))));
  writer.spawn(file->sync());
  world.run_for(200ms);
  writer.cancel();
  const Version before = chunk_of("/written").version;
  for (int server = 0; server < 3; ++server) cluster->kill_chunkserver(server);
  network.set_message_faults({});
  for (int server = 0; server < 3; ++server) cluster->start_chunkserver(server);
  world.run_for(1min);
  EXPECT_GT(chunk_of("/written").version, before);
}

}  // namespace
}  // namespace gfs::sim
