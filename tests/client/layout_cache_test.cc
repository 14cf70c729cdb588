// LayoutCache: expiry, bounds, and rules for versions. ReplicaChoice: the order of replicas.
#include "client_cli/client/cluster/layout_cache.h"

#include <gtest/gtest.h>

#include <set>

#include "client_cli/client/cluster/replica_choice.h"

namespace gfs::client {
namespace {

using Use = LayoutCache::Use;
constexpr InodeId kFile{7}, kOther{8};
constexpr Instant kStart{};

bus::ChunkLayout layout(std::uint32_t index, std::uint64_t version, std::uint64_t handle = 0) {
  bus::ChunkLayout made;
  made.index = index;
  made.handle = {handle == 0 ? 100 + index : handle};
  made.version = {version};
  return made;
}

// Puts an answer to a question that was asked just now.
void put(LayoutCache& cache, InodeId inode, const bus::ChunkLayout& layout, Use use, Instant now) {
  cache.put(inode, layout, use, cache.question(), now);
}

TEST(LayoutCache, DropsExpiredLayouts) {
  LayoutCache cache(30s, 10);
  put(cache, kFile, layout(0, 1), Use::write, kStart);
  EXPECT_TRUE(cache.find(kFile, 0, Use::write, kStart + 29s));
  EXPECT_FALSE(cache.find(kFile, 0, Use::write, kStart + 30s));
  EXPECT_EQ(cache.size(), 0u);
}

TEST(LayoutCache, OnlyLayoutsForWritingServeWrites) {
  LayoutCache cache(30s, 10);
  put(cache, kFile, layout(0, 1), Use::read, kStart);
  EXPECT_TRUE(cache.find(kFile, 0, Use::read, kStart));
  EXPECT_FALSE(cache.find(kFile, 0, Use::write, kStart));
  put(cache, kFile, layout(0, 1), Use::write, kStart);
  put(cache, kFile, layout(0, 1), Use::read, kStart);
  EXPECT_TRUE(cache.find(kFile, 0, Use::write, kStart)) << "a layout for reading does not replace it";
  put(cache, kFile, layout(0, 2), Use::read, kStart);
  EXPECT_FALSE(cache.find(kFile, 0, Use::write, kStart));
}

// A write with a ticket for reading would be refused.
TEST(LayoutCache, AReadLeavesTheTicketForWriting) {
  LayoutCache cache(10min, 10);
  bus::ChunkLayout writing = layout(0, 1), reading = layout(0, 1);
  writing.ticket = "w";
  reading.ticket = "r";
  put(cache, kFile, writing, Use::write, kStart);
  put(cache, kFile, reading, Use::read, kStart + 20s);
  EXPECT_EQ(cache.find(kFile, 0, Use::write, kStart + 29s)->ticket, "w");
  EXPECT_FALSE(cache.find(kFile, 0, Use::write, kStart + 30s)) << "its ticket is old";
}

TEST(LayoutCache, NeverReturnsToAnOlderVersion) {
  LayoutCache cache(30s, 10);
  put(cache, kFile, layout(0, 5), Use::write, kStart);
  put(cache, kFile, layout(0, 4), Use::write, kStart);
  EXPECT_EQ(cache.find(kFile, 0, Use::read, kStart)->version.value, 5u);
  cache.drop(kFile, 0, {{100}, {4}});
  EXPECT_TRUE(cache.find(kFile, 0, Use::read, kStart)) << "the version that failed is older than the cached one";
  cache.drop(kFile, 0, {{100}, {5}});
  EXPECT_FALSE(cache.find(kFile, 0, Use::read, kStart));
}

TEST(LayoutCache, ACopyReplacesASharedChunkWhateverItsVersion) {
  LayoutCache cache(30s, 10);
  put(cache, kFile, layout(0, 7), Use::write, kStart);
  put(cache, kFile, layout(0, 1, 205), Use::read, kStart);
  EXPECT_EQ(cache.find(kFile, 0, Use::read, kStart)->handle.value, 205u);
  EXPECT_FALSE(cache.find(kFile, 0, Use::write, kStart)) << "the layout for writing was of another chunk";
  put(cache, kFile, layout(0, 8), Use::write, kStart);
  EXPECT_EQ(cache.find(kFile, 0, Use::read, kStart)->handle.value, 205u) << "the shared chunk never comes back";
  cache.note_sealed(kFile, 0, {{100}, {1}}, 5);
  EXPECT_FALSE(cache.find(kFile, 0, Use::read, kStart)->sealed);
  cache.drop(kFile, 0, {{100}, {9}});
  EXPECT_TRUE(cache.find(kFile, 0, Use::read, kStart)) << "the original failed, not the copy";
  cache.note_sealed(kFile, 0, {{205}, {1}}, 5);
  EXPECT_TRUE(cache.find(kFile, 0, Use::read, kStart)->sealed);
  cache.drop(kFile, 0, {{205}, {1}});
  EXPECT_FALSE(cache.find(kFile, 0, Use::read, kStart));
}

TEST(LayoutCache, IgnoresAnswersFromBeforeTheFileWasOpened) {
  LayoutCache cache(30s, 10);
  const LayoutCache::Question before = cache.question();
  cache.drop_file(kOther);
  cache.put(kFile, layout(0, 1), Use::read, before, kStart);
  EXPECT_TRUE(cache.find(kFile, 0, Use::read, kStart)) << "opening another file does not matter";
  cache.drop_file(kFile);
  cache.put(kFile, layout(0, 1), Use::read, before, kStart);
  EXPECT_FALSE(cache.find(kFile, 0, Use::read, kStart));
  put(cache, kFile, layout(0, 1), Use::read, kStart);
  EXPECT_TRUE(cache.find(kFile, 0, Use::read, kStart));
  const LayoutCache::Question later = cache.question();
  cache.drop(kFile, 0, {{100}, {1}});
  cache.put(kFile, layout(0, 1), Use::read, later, kStart);
  EXPECT_FALSE(cache.find(kFile, 0, Use::read, kStart)) << "nor an answer from before the layout failed";
}

TEST(LayoutCache, RemembersTheLatestOfManyOpens) {
  LayoutCache cache(30s, 10);
  const LayoutCache::Question before = cache.question();
  for (std::uint64_t inode = 100; inode < 10000; ++inode) cache.drop_file({inode});
  cache.put(kFile, layout(0, 1), Use::read, before, kStart);
  EXPECT_EQ(cache.size(), 0u) << "it may have been this file";
  const LayoutCache::Question now = cache.question();
  cache.drop_file(kOther);
  cache.put(kFile, layout(0, 1), Use::read, now, kStart);
  EXPECT_EQ(cache.size(), 1u);
}

TEST(LayoutCache, DropsTheLeastRecentlyUsedLayoutFirst) {
  LayoutCache cache(30s, 3);
  for (std::uint32_t i = 0; i < 3; ++i) put(cache, kFile, layout(i, 1), Use::read, kStart);
  EXPECT_TRUE(cache.find(kFile, 0, Use::read, kStart));
  put(cache, kFile, layout(3, 1), Use::read, kStart);
  EXPECT_EQ(cache.size(), 3u);
  EXPECT_TRUE(cache.find(kFile, 0, Use::read, kStart));
  EXPECT_FALSE(cache.find(kFile, 1, Use::read, kStart));
}

TEST(LayoutCache, DropsOneFileOnly) {
  LayoutCache cache(30s, 10);
  for (std::uint32_t i = 0; i < 3; ++i) put(cache, kFile, layout(i, 1), Use::read, kStart);
  put(cache, kOther, layout(0, 1), Use::read, kStart);
  cache.drop_file(kFile);
  EXPECT_EQ(cache.size(), 1u);
  EXPECT_TRUE(cache.find(kOther, 0, Use::read, kStart));
}

bus::Member member(Random& random, std::string address, bool up = true) {
  return {ServerId::random(random), std::move(address), "data", "r", up};
}

TEST(ReplicaChoice, PrefersReplicasThatAreUpThenThoseNearby) {
  Random random(3);
  bus::ChunkLayout chunk = layout(0, 1);
  chunk.members = {member(random, "tcp://127.0.0.1:1", false), member(random, "tcp://10.0.0.1:1"),
                   member(random, "tcp://127.0.0.1:2"), member(random, "tcp://10.0.0.2:1")};
  ReplicaChoice choice(random);
  std::vector<bus::Member> order = choice.order(chunk, kStart);
  ASSERT_EQ(order.size(), 4u);
  EXPECT_EQ(order.front().control, "tcp://127.0.0.1:2");
  EXPECT_FALSE(order.back().up);
  choice.failed(order.front().server, kStart);
  EXPECT_NE(choice.order(chunk, kStart).front().control, "tcp://127.0.0.1:2");
  EXPECT_EQ(choice.order(chunk, kStart + 11s).front().control, "tcp://127.0.0.1:2")
      << "a failure counts only for a while";
  for (const bus::Address own : {"tcp://10.0.0.1:1", "tcp://10.0.0.2:1"}) {
    const ReplicaChoice on_lan(random, [&own](const bus::Address& address) { return address == own; });
    EXPECT_EQ(on_lan.order(chunk, kStart).front().control, own);
  }
}

TEST(ReplicaChoice, KeepsOneOrderForTheChunksOfAFileAndSpreadsFiles) {
  Random random(4);
  ReplicaChoice choice(random);
  bus::ChunkLayout chunk = layout(0, 1);
  for (int i = 0; i < 3; ++i) chunk.members.push_back(member(random, fmt::format("tcp://10.0.0.{}:1", i)));
  std::set<ServerId> of_one_file, of_many;
  for (std::uint64_t number = 1; number <= 30; ++number) {
    chunk.handle = {number};
    std::ranges::rotate(chunk.members, chunk.members.begin() + 1);
    of_one_file.insert(choice.order_for_file(chunk, InodeId{7}, kStart).front().server);
    of_many.insert(choice.order_for_file(chunk, InodeId{number}, kStart).front().server);
  }
  EXPECT_EQ(of_one_file.size(), 1U);
  EXPECT_EQ(of_many.size(), 3U);
}

TEST(ReplicaChoice, SpreadsChunksOverEqualReplicas) {
  Random random(4);
  std::set<ServerId> first;
  ReplicaChoice choice(random);
  bus::ChunkLayout chunk = layout(0, 1);
  for (int i = 0; i < 3; ++i) chunk.members.push_back(member(random, fmt::format("tcp://10.0.0.{}:1", i)));
  EXPECT_EQ(choice.order(chunk, kStart).front().server, choice.order(chunk, kStart).front().server);
  for (std::uint64_t handle = 0; handle < 3; ++handle) {
    chunk.handle = {handle};
    first.insert(choice.order(chunk, kStart).front().server);
  }
  EXPECT_EQ(first.size(), 3u);
  chunk.members.clear();
  EXPECT_TRUE(choice.order(chunk, kStart).empty());
}

}  // namespace
}  // namespace gfs::client
