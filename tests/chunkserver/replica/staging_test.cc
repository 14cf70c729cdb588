// Staging: limited in size, and older bytes win; found by request; dropped if no order names them.
#include "chunkserver/replica/staging.h"

#include <gtest/gtest.h>

#include "tests/sim/environment/sim_executor.h"

namespace gfs::chunkserver {
namespace {

StagedFragment fragment_of(std::size_t size, std::uint32_t digest = 1) {
  StagedFragment fragment;
  fragment.handle.value = 1;
  fragment.digest = digest;
  fragment.bytes = Bytes::of(std::string(size, 'x'));
  return fragment;
}

RequestId request(std::uint64_t sequence) {
  RequestId id;
  id.client.bytes[0] = 1;
  id.sequence = sequence;
  return id;
}

TEST(Staging, I31_PushBeyondTheLimitIsRefused) {
  SimExecutor world;
  Staging staging(world, 1000, 60s);
  ASSERT_TRUE(staging.put(request(1), 0, fragment_of(600)));
  Result<> refused = staging.put(request(2), 0, fragment_of(600));
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, Code::overloaded);
  EXPECT_NE(staging.find(request(1)), nullptr);
  staging.release(request(1));
  EXPECT_EQ(staging.bytes(), 0u);
  EXPECT_TRUE(staging.put(request(2), 0, fragment_of(1000)));
}

// Appends waited for the first one, whose bytes found no room beside theirs.
TEST(Staging, LaterRequestsOfAClientMakeRoomForItsNextOne) {
  SimExecutor world;
  Staging staging(world, 1000, 60s);
  RequestId other = request(9);
  other.client.bytes[0] = 2;
  ASSERT_TRUE(staging.put(other, 0, fragment_of(300)));
  for (std::uint64_t sequence : {2, 3, 4}) ASSERT_TRUE(staging.put(request(sequence), 0, fragment_of(200)));
  staging.pin(request(4));
  ASSERT_TRUE(staging.put(request(1), 0, fragment_of(200)));
  EXPECT_EQ(staging.find(request(3)), nullptr) << "the last one whose order has not come";
  for (const RequestId& kept : {request(1), request(2), request(4), other}) EXPECT_NE(staging.find(kept), nullptr);
  EXPECT_FALSE(staging.put(request(5), 0, fragment_of(200))) << "it would take the place of earlier ones";
}

// A client went on to the next chunk. What it had pushed for the last one kept other clients out for a minute.
TEST(Staging, BytesThatNoOrderNamesMakeRoomSoon) {
  SimExecutor world;
  Staging staging(world, 1000, 60s);
  RequestId other = request(9);
  other.client.bytes[0] = 2;
  for (std::uint64_t sequence : {1, 2, 3, 4}) ASSERT_TRUE(staging.put(request(sequence), 0, fragment_of(250)));
  staging.pin(request(1));
  world.run_for(2s);
  EXPECT_FALSE(staging.put(other, 0, fragment_of(300))) << "their orders may be on the way";
  world.run_for(2s);
  EXPECT_TRUE(staging.put(other, 0, fragment_of(300)));
  for (std::uint64_t kept : {1, 4}) EXPECT_NE(staging.find(request(kept)), nullptr) << kept;
  for (std::uint64_t dropped : {2, 3}) EXPECT_EQ(staging.find(request(dropped)), nullptr) << dropped;
}

TEST(Staging, BytesWithoutOrderExpireAndPinnedOnesDoNot) {
  SimExecutor world;
  Staging staging(world, 1000, 60s);
  ASSERT_TRUE(staging.put(request(1), 0, fragment_of(100)));
  ASSERT_TRUE(staging.put(request(2), 0, fragment_of(100)));
  staging.pin(request(2));
  world.run_for(61s);
  ASSERT_TRUE(staging.put(request(3), 0, fragment_of(100)));
  EXPECT_EQ(staging.find(request(1)), nullptr);
  EXPECT_NE(staging.find(request(2)), nullptr);
  EXPECT_EQ(staging.bytes(), 200u);
}

TEST(Staging, BytesExpireWithoutAnotherPush) {
  SimExecutor world;
  Staging staging(world, 1000, 60s);
  ASSERT_TRUE(staging.put(request(1), 0, fragment_of(100)));
  world.run_for(61s);
  EXPECT_EQ(staging.bytes(), 0u);
}

TEST(Staging, LatePushIsDroppedUnlessAnOrderAsksForIt) {
  SimExecutor world;
  Staging staging(world, 1000, 60s);
  ASSERT_TRUE(staging.put(request(1), 0, fragment_of(100)));
  staging.release(request(1));
  ASSERT_TRUE(staging.put(request(1), 0, fragment_of(100)));
  EXPECT_EQ(staging.bytes(), 0u);
  EXPECT_EQ(world.run(staging.wait(request(1), 0, ChunkHandle{1}, world.now() + 1s)).error().code, Code::missing_data);
  ASSERT_TRUE(staging.put(request(1), 0, fragment_of(100)));
  EXPECT_EQ(staging.bytes(), 100u);
}

TEST(Staging, WaitersGetTheBytesOrAnErrorInTime) {
  SimExecutor world;
  Staging staging(world, 1000, 60s);
  world.after(200ms, [&staging] { ASSERT_TRUE(staging.put(request(1), 0, fragment_of(10))); });
  Result<StagedFragment> come = world.run(staging.wait(request(1), 0, ChunkHandle{1}, world.now() + 1s));
  ASSERT_TRUE(come);
  EXPECT_EQ(come->bytes.size(), 10u);
  Result<StagedFragment> missing = world.run(staging.wait(request(2), 0, ChunkHandle{1}, world.now() + 1s));
  ASSERT_FALSE(missing);
  EXPECT_EQ(missing.error().code, Code::missing_data);
}

// The append met a full chunk, and its request for the next chunk has overtaken its second push.
TEST(Staging, BytesForThePreviousChunkDoNotEndTheWait) {
  SimExecutor world;
  Staging staging(world, 1000, 60s);
  ASSERT_TRUE(staging.put(request(1), 0, fragment_of(10)));
  StagedFragment again = fragment_of(10);
  again.handle = ChunkHandle{2};
  world.after(1ms, [&] { ASSERT_TRUE(staging.put(request(1), 0, again)); });
  EXPECT_TRUE(world.run(staged_bytes(staging, request(1), ChunkHandle{2}, 0, 10, world.now() + 1s)));
  const Result<StagedBytes> other =
      world.run(staged_bytes(staging, request(1), ChunkHandle{3}, 0, 10, world.now() + 1s));
  ASSERT_FALSE(other);
  EXPECT_EQ(other.error().code, Code::missing_data);
}

TEST(Staging, RepeatedPushSucceedsAndPinnedBytesStay) {
  SimExecutor world;
  Staging staging(world, 1000, 60s);
  ASSERT_TRUE(staging.put(request(1), 0, fragment_of(10)));
  ASSERT_TRUE(staging.put(request(1), 0, fragment_of(10)));
  EXPECT_EQ(staging.bytes(), 10u);
  staging.pin(request(1));
  EXPECT_EQ(staging.put(request(1), 0, fragment_of(10, 2)).error().code, Code::conflict);
  staging.unpin(request(1));
  ASSERT_TRUE(staging.put(request(1), 0, fragment_of(20, 2)));
  EXPECT_EQ(staging.find(request(1))->digest, 2u);
}

}  // namespace
}  // namespace gfs::chunkserver
