// A file's first chunk is prepared before it is logged, and a shared chunk follows the goals of its files.
#include "bus/messages/client/policy.h"
#include "bus/messages/client/snapshot.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

struct FirstChunks : ChunksTest {
  FirstChunks() {
    add_servers(3);
    first = locate(make_file("/first")).value().handle;  // this reserves further handles
  }
  ChunkHandle first;
};

TEST_F(FirstChunks, OneEntryGivesAnActiveChunk) {
  const InodeId file = make_file("/f");
  const std::uint64_t before = call(bus::ClusterStatus{})->index;
  EXPECT_EQ(index_of(bus::LocateForWrite{file}), before + 1);
  EXPECT_EQ(orders(), 2u);
}

TEST_F(FirstChunks, AChunkThatWasNotAdoptedStaysUnwritten) {
  for (const auto& one : servers) one->configure_answers.assign(50, Code::overloaded);
  const InodeId file = make_file("/f");
  EXPECT_FALSE(locate(file));
  for (const auto& one : servers) one->configure_answers.clear();
  const Result<bus::ChunkLayout> layout = call_until_ok(bus::LocateForWrite{file});
  ASSERT_TRUE(layout);
  EXPECT_TRUE(last_order(layout->primary).virgin);
}

TEST_F(FirstChunks, TheNextLeaderSkipsAHandleThatServersHaveSeen) {
  for (const auto& one : servers) one->configure_takes = 300ms;
  const InodeId file = make_file("/f");
  EXPECT_FALSE(call(bus::LocateForWrite{file}, {}, 50ms));
  restart_master();
  EXPECT_GT(locate(file)->handle, first.next());
}

TEST_F(FirstChunks, ABurstShowsOnlyReservedHandlesToServers) {
  for (const auto& one : servers) one->configure_takes = 450ms;
  std::vector<InodeId> files;
  for (std::uint64_t i = 0; i <= kHandlesAhead; ++i) files.push_back(make_file(fmt::format("/{}", i)));
  const std::uint64_t before = call(bus::ClusterStatus{})->index;
  for (const InodeId file : files) EXPECT_FALSE(call(bus::LocateForWrite{file}, {}, 40ms));
  EXPECT_EQ(call(bus::ClusterStatus{})->index, before + 1) << "only the last handle is logged before its activation";
}

TEST_F(FirstChunks, AGoalFallsWithItsLastFileAlsoAfterARestart) {
  ASSERT_TRUE(call(bus::CreateSnapshot{"/first", "monday"}));
  ASSERT_TRUE(call(bus::SetReplicas{"/first", 2}));
  ASSERT_TRUE(call(bus::CreateSnapshot{"/first", "tuesday"}));
  ASSERT_TRUE(call(bus::SetReplicas{"/first", 1}));
  world.clock.run_for(30s);
  EXPECT_EQ(members(first).size(), 3u);
  ASSERT_TRUE(call(bus::RemoveSnapshot{"monday"}));
  restart_master();
  world.clock.run_for(60s);
  EXPECT_EQ(members(first).size(), 2u);
  ASSERT_TRUE(call(bus::RemoveSnapshot{"tuesday"}));
  EXPECT_TRUE(settled(first, 1, 60s));
}

}  // namespace
}  // namespace gfs::master
