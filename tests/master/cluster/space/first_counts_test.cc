// A new leader's answers about a chunk table that is too large to be counted in one piece.
#include "master/cluster/repair/chunk_census.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

struct FirstCounts : ChunksTest {
  static constexpr std::uint32_t kChunks = ChunkCensus::kPiece + 1;

  FirstCounts() {
    add_servers(1);
    const InodeId file = make_file("/f");
    for (std::uint32_t index = 0; index < kChunks; ++index) EXPECT_TRUE(locate(file, index));
  }
  void restart_without_server() {
    servers[0]->die();
    kill_master();
    ASSERT_TRUE(start_master());
  }
  void start_server() {
    servers[0]->live();
    ASSERT_TRUE(wait([this] { return servers[0]->registered(); }));
    world.clock.run_for(100ms);
  }
  bus::ClusterStatus::Reply status() { return call(bus::ClusterStatus{}).value(); }
};

TEST_F(FirstCounts, FollowTheServersFirstReport) {
  servers[0]->held.erase(servers[0]->held.begin());
  restart_without_server();
  EXPECT_EQ(status().chunks_total, kChunks);
  start_server();
  EXPECT_EQ(status().chunks_lost, 1U);

  restart_without_server();
  ASSERT_TRUE(wait([this] { return status().chunks_lost == kChunks; }));
  start_server();
  EXPECT_EQ(status().chunks_lost, 1U) << "the server has started late";
}

}  // namespace
}  // namespace gfs::master
