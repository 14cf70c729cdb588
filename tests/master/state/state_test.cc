// MasterState: apply() decides, a repeated request gets its first answer, and a replay of the encoded ops gives the
// same state and the same decisions.
#include "master/state/state.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/mutant.h"
#include "base/random.h"

namespace gfs::master {
namespace {

RequestId request(std::uint8_t client, std::uint64_t sequence) {
  RequestId id;
  id.client.bytes[0] = client;
  id.sequence = sequence;
  return id;
}

Op op_of(OpBody body, RequestId id = {}, WallMs time = 1000) {
  Op op{{id, 0, time}, std::move(body)};
  (void)encode_op(op);
  return op;
}

ServerId server(std::uint8_t number) {
  ServerId id;
  id.bytes[0] = number;
  return id;
}

TEST(Op, DecodesToWhatWasEncoded) {
  Op op = op_of(RenameOp{"/a", "/b", true}, request(3, 4), 77);
  std::string text = encode_op(op);
  Op again = decode_op(Bytes::of(text)).value();
  EXPECT_EQ(again.header.request, op.header.request);
  EXPECT_EQ(again.header.time, 77);
  EXPECT_EQ(again.header.digest, op.header.digest);
  EXPECT_EQ(std::get<RenameOp>(again.body).target, "/b");
  EXPECT_EQ(encode_op(again), text);
  for (std::size_t size = 0; size < text.size(); ++size)
    EXPECT_FALSE(decode_op(Bytes::of(text.substr(0, size)))) << size;
  text[0] = 127;
  EXPECT_EQ(decode_op(Bytes::of(text)).error().code, Code::wrong_version);
}

template <std::size_t... kKinds>
std::vector<std::uint32_t> digests_of_empty_ops(std::index_sequence<kKinds...> /*kinds*/) {
  return {digest_of(OpBody(std::in_place_index<kKinds>))...};
}

// A request that is repeated after an upgrade is recognized by its stored digest. These are the digests of 0.7.0.
TEST(Op, NewFieldsDoNotChangeDigests) {
  const std::vector<std::uint32_t> released = {
      0x323fad4f, 0xef4943d8, 0x4214861c, 0x58e11e4f, 0xe3395e8b, 0x5a4b3561, 0x4741bd65, 0x82827c48, 0x10db161d,
      0xac63c862, 0xae5b271a, 0x7d07dcc3, 0x287f8d21, 0x556aded3, 0xa2904b54, 0xede421ff, 0x9e7b3c0b, 0x8b18a6ec,
      0x08f9f7ac, 0x9c5fd126, 0x28c46692, 0x2196a28a, 0x66c8f6a9, 0x9fffc050, 0x16a9fd5f, 0xa1a66d6d, 0xd22adffb,
      0x0cbe051d, 0x65e38a92, 0x2a4f9de0, 0x28e50bfa, 0x17d9ca29, 0xe6cbd9d9, 0x468a8e3e, 0x952f86be, 0xe3410d8b,
      0xcf87ec96, 0x1a51bf90, 0x22f22c42, 0x3e6eae92, 0x3b211cae, 0xf8c95ada, 0x8cbfc041, 0x2df58834, 0xe34d9d86,
      0xc0069e0b, 0xba2d6afa, 0x8a81b682, 0x2f749a7f, 0xf391d6fa, 0x1738d645, 0x4f47223a, 0x0d073c18, 0x0540c064,
      0xa93d4595, 0xf884acde, 0x97352ff7, 0x8cfb9c2c, 0xe4f2e28a, 0x1ff62fe9, 0xe4da6366, 0xbc13e656, 0xbb454f2f,
      0x00ddd6e6, 0x5cb0f887, 0xe670d8b3, 0x5658cb44, 0xdcc27bf0, 0x913cff50, 0x6ff03274, 0xfb5a3b7b, 0x46675af2,
      0x9b569013, 0x4cbcb1c5, 0x833bc63a, 0x8a42e890, 0x4baec5d3, 0x491a7a89, 0x7d73237b, 0x015cc184, 0xca431020,
      0x73c5f7a9, 0x471e16c4, 0x303b7975, 0x148c351c};
  EXPECT_THAT(digests_of_empty_ops(std::make_index_sequence<85>()), testing::ElementsAreArray(released));
}

TEST(State, OfTwoCreatesOfOneNameOneSucceeds) {
  MasterState state;
  Op first = op_of(CreateFileOp{"/f", 3}, request(1, 1)), second = op_of(CreateFileOp{"/f", 3}, request(2, 1));
  EXPECT_FALSE(state.check(first));
  EXPECT_FALSE(state.check(second)) << "neither is applied yet, so both pass the filter";
  EXPECT_TRUE(state.apply(first).ok());
  EXPECT_EQ(state.apply(second).code, Code::already_exists);
  EXPECT_EQ(state.names().files(), 1u);
}

TEST(State, ARepeatGetsTheFirstAnswer) {
  MasterState state;
  Op create = op_of(CreateFileOp{"/f", 3}, request(1, 1));
  Decision first = state.apply(create);
  ASSERT_TRUE(state.apply(op_of(RemoveOp{"/f", false}, request(1, 2))).ok());
  std::string before = state.dump();
  Decision again = state.apply(create);
  EXPECT_TRUE(again.ok());
  EXPECT_EQ(again.info.inode, first.info.inode);
  EXPECT_EQ(state.dump(), before) << "the file is not made a second time";
  ASSERT_TRUE(state.check(create));
  EXPECT_EQ(state.check(create)->info.inode, first.info.inode);
}

TEST(State, ARecordedErrorIsRepeatedToo) {
  MasterState state;
  Op remove = op_of(RemoveOp{"/f", false}, request(1, 1));
  EXPECT_EQ(state.apply(remove).code, Code::not_found);
  ASSERT_TRUE(state.apply(op_of(CreateFileOp{"/f", 3}, request(1, 2))).ok());
  EXPECT_EQ(state.apply(remove).code, Code::not_found);
  EXPECT_EQ(state.names().files(), 1u);
}

TEST(State, AnotherContentUnderTheSameIdIsRefused) {
  MasterState state;
  ASSERT_TRUE(state.apply(op_of(CreateFileOp{"/f", 3}, request(1, 1))).ok());
  EXPECT_EQ(state.apply(op_of(CreateFileOp{"/g", 3}, request(1, 1))).code, Code::invalid_argument);
  EXPECT_EQ(state.names().files(), 1u);
}

TEST(State, N14ARequestWithoutARecordIsNotExecutedAgain) {
  MasterState state;
  Op first = op_of(CreateFileOp{"/0", 3}, request(1, 1));
  ASSERT_TRUE(state.apply(first).ok());
  for (std::uint64_t i = 2; i <= ClientSessions::kRequestsPerClient + 1; ++i) {
    ASSERT_TRUE(state.apply(op_of(CreateFileOp{"/" + std::to_string(i), 3}, request(1, i))).ok());
  }
  Decision again = state.apply(first);
  EXPECT_EQ(again.code, Code::record_expired);
  EXPECT_EQ(again.error().outcome(), gfs::Outcome::may_have_happened);
}

TEST(State, ClientsExpireByTheTimeInTheOps) {
  MasterState state;
  ASSERT_TRUE(state.apply(op_of(CreateFileOp{"/a", 3}, request(1, 1), 1000)).ok());
  ASSERT_TRUE(state.apply(op_of(CreateFileOp{"/b", 3}, request(2, 1), 1000 + ClientSessions::kKept + 1)).ok());
  EXPECT_EQ(state.sessions().clients(), 1u);
}

TEST(State, ChunksAreAllocatedOnceAndReconfiguredByCompareAndSwap) {
  MasterState state;
  InodeId file = state.apply(op_of(CreateFileOp{"/f", 3})).info.inode;
  std::vector<ServerId> members{server(1), server(2), server(3)};
  Decision made = state.apply(op_of(AllocateChunkOp{file, 4, {10}, members, server(1)}));
  EXPECT_EQ(made.handle, ChunkHandle{10});
  EXPECT_EQ(state.info(file, "/f").chunks, 5u);
  EXPECT_EQ(state.apply(op_of(AllocateChunkOp{file, 4, {11}, members, server(2)})).handle, ChunkHandle{10});
  EXPECT_EQ(state.apply(op_of(AllocateChunkOp{file, 5, {10}, members, server(2)})).code, Code::conflict);
  EXPECT_TRUE(state.apply(op_of(ReconfigureOp{{10}, {1}, {server(2)}, server(2)})).ok());
  EXPECT_EQ(state.apply(op_of(ReconfigureOp{{10}, {1}, {server(3)}, server(3)})).code, Code::conflict);
  EXPECT_EQ(state.chunks().find({10})->configuration.version, Version{2});
  EXPECT_TRUE(state.chunks().find({10})->configuration.unwritten);
  (void)state.apply(op_of(ActivateOp{{10}, {1}}));
  EXPECT_TRUE(state.chunks().find({10})->configuration.unwritten) << "that version has been replaced";
  (void)state.apply(op_of(ActivateOp{{10}, {2}}));
  EXPECT_FALSE(state.chunks().find({10})->configuration.unwritten);
  ASSERT_TRUE(state.apply(op_of(RemoveOp{"/f", false})).ok());
  EXPECT_EQ(state.chunks().size(), 0u);
  EXPECT_EQ(state.apply(op_of(AllocateChunkOp{file, 0, {12}, members, server(1)})).code, Code::not_found);
}

TEST(State, SizesOnlyGrow) {
  MasterState state;
  InodeId file = state.apply(op_of(CreateFileOp{"/f", 3})).info.inode;
  ASSERT_TRUE(state.apply(op_of(SetSizeOp{file, 100}, {}, 2000)).ok());
  ASSERT_TRUE(state.apply(op_of(SetSizeOp{file, 50}, {}, 1500)).ok());
  EXPECT_EQ(state.info(file, "/f").size, 100u);
  EXPECT_EQ(state.info(file, "/f").mtime_ms, 2000);
  EXPECT_EQ(state.apply(op_of(SetSizeOp{Namespace::kRoot, 1})).code, Code::is_a_directory);
}

// A random op; the same seed gives the same ops.
Op random_op(Random& random, std::uint64_t sequence) {
  auto path = [&] {
    std::string text;
    for (std::uint64_t i = 0, depth = random.between(1, 3); i < depth; ++i) {
      text += "/" + std::string(1, 'a' + static_cast<char>(random.below(5)));
    }
    return text;
  };
  RequestId id = request(static_cast<std::uint8_t>(random.between(1, 4)), sequence - random.below(3));
  WallMs time = 1000 + static_cast<WallMs>(sequence * random.below(20000));
  std::vector<ServerId> members{server(1), server(2)};
  const ChunkHandle chunk{random.between(1, sequence)};
  const Version version{random.between(1, 3)};
  switch (random.below(14)) {
    case 0:
      return op_of(CreateFileOp{path(), 3}, id, time);
    case 1:
      return op_of(MakeDirectoryOp{path(), random.chance(0.5)}, id, time);
    case 2:
      return op_of(RenameOp{path(), path(), random.chance(0.5)}, id, time);
    case 3:
      return op_of(RemoveOp{path(), random.chance(0.1)}, id, time);
    case 4:
      return op_of(SetSizeOp{{random.between(1, 60)}, random.below(1000)}, id, time);
    case 5:
      return op_of(AllocateChunkOp{
          {random.between(1, 60)}, static_cast<std::uint32_t>(random.below(4)), {sequence}, members, server(1)});
    case 6:
      return op_of(ReconfigureOp{chunk, version, members, server(2), {server(1)}, random.chance(0.2)});
    case 7:
      return op_of(ActivateOp{chunk, version});
    case 8:
      return op_of(SealChunkOp{chunk, version, random.below(1000)}, {}, time);
    case 9:
      return op_of(SetPolicyOp{path(), random.chance(0.5) ? bus::AckMode::all : bus::AckMode::primary}, id, time);
    case 10: {
      const std::uint64_t size = random.below(4) * (64ull << 20) + random.below(2) * 100;
      return op_of(TruncateOp{path(), {random.between(1, 60)}, size, chunk, version, {{chunk, version}}}, id, time);
    }
    case 11:
      return op_of(CloseClientOp{request(static_cast<std::uint8_t>(random.between(1, 4)), 0).client});
    case 12:
      return op_of(MarkAppendOp{{random.between(1, 60)}});
    default:
      return op_of(AddServerOp{server(static_cast<std::uint8_t>(random.below(4))), "tcp://x", "tcp://y", path()});
  }
}

TEST(State, ReplayGivesTheSameStateAndDecisions) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Random random(seed);
    MasterState lived, replayed;
    for (std::uint64_t i = 1; i <= 2000; ++i) {
      Op op = random_op(random, i);
      std::string text = encode_op(op);
      Decision there = lived.apply(op), here = replayed.apply(decode_op(Bytes::of(text)).value());
      ASSERT_EQ(there.code, here.code) << "seed " << seed << " op " << i;
      ASSERT_EQ(there.text, here.text);
    }
    ASSERT_GT(lived.names().files(), 0u);
    EXPECT_EQ(lived.dump(), replayed.dump()) << "seed " << seed;
  }
}

TEST(State, ARepeatGetsTheIndexOfTheFirst) {
  MasterState state;
  Op create = op_of(CreateFileOp{"/f", 3}, request(1, 1));
  EXPECT_EQ(state.apply(create, 7).index, 7u);
  EXPECT_EQ(state.apply(create, 9).index, 7u);
  EXPECT_EQ(state.check(create)->index, 7u);
  EXPECT_EQ(state.index(), 9u);
  Op remove = op_of(RemoveOp{"/g", false}, request(1, 2));
  EXPECT_EQ(state.apply(remove, 10).index, 10u) << "a refusal has an index, too";
}

TEST(State, M24TimeNeverGoesBack) {
  MasterState state;
  (void)state.apply(op_of(CreateFileOp{"/a", 3}, {}, 2000));
  InodeId late = state.apply(op_of(CreateFileOp{"/b", 3}, {}, 1500)).info.inode;
  EXPECT_EQ(state.last_time(), 2000);
  EXPECT_EQ(state.info(late, "/b").mtime_ms, 2000);
}

// Ages run on by the master's time, while people read the time of the wall clock.
TEST(State, M24AWallClockThatWasSetChangesNoAge) {
  MasterState state;
  Op first = op_of(CreateFileOp{"/a", 3}, {}, 5000);
  first.header.ahead = 1'000'000;  // the clock is ahead
  EXPECT_EQ(state.apply(first).info.mtime_ms, 1'005'000);
  Op second = op_of(CreateFileOp{"/b", 3}, {}, 6000);
  second.header.ahead = -6000;  // and was set back to 1970
  EXPECT_EQ(state.apply(second).info.mtime_ms, 0);
  EXPECT_EQ(state.last_time(), 6000);
  EXPECT_EQ(state.time_at(Instant{} + 1h), 6000) << "no master runs yet";
  state.start_clock(Instant{} + 1h, 77'000'000);
  EXPECT_EQ(state.time_at(Instant{} + 1h + 2s), 8000);
}

TEST(State, M24ANewClusterBeginsWithTheWallClock) {
  MasterState state;
  state.start_clock(Instant{} + 1h, 77'000'000);
  EXPECT_EQ(state.time_at(Instant{} + 1h + 2s), 77'002'000);
}

TEST(State, AClosedClientSessionIsForgotten) {
  MasterState state;
  Op close = op_of(CloseClientOp{request(1, 0).client});
  ASSERT_TRUE(state.check(close)) << "the client is unknown, so there is nothing to log";
  EXPECT_TRUE(state.check(close)->ok());
  ASSERT_TRUE(state.apply(op_of(CreateFileOp{"/f", 3}, request(1, 1))).ok());
  ASSERT_TRUE(state.apply(op_of(CreateFileOp{"/g", 3}, request(2, 1))).ok());
  EXPECT_FALSE(state.check(close));
  ASSERT_TRUE(state.apply(close).ok());
  EXPECT_EQ(state.sessions().clients(), 1u);
  EXPECT_EQ(state.sessions().find(request(1, 1)), nullptr);
  EXPECT_NE(state.sessions().find(request(2, 1)), nullptr);
}

// One file and its chunks, for the tests below.
struct OneFile {
  OneFile() { file = state.apply(op_of(CreateFileOp{"/f", 3})).info.inode; }
  ChunkHandle add(std::uint32_t index) {
    ChunkHandle handle = state.last_handle().next();
    return state.apply(op_of(AllocateChunkOp{file, index, handle, {server(1), server(2)}, server(1)})).handle;
  }
  bus::FileInfo info() const { return state.info(file, "/f"); }
  Configuration configuration(ChunkHandle handle) const { return state.chunks().find(handle)->configuration; }

  MasterState state;
  InodeId file;
};

TEST(State, JoiningAndSalvageLastUntilTheVersionWasActive) {
  OneFile it;
  ChunkHandle chunk = it.add(0);
  (void)it.state.apply(op_of(ActivateOp{chunk, {1}}));
  ReconfigureOp next{chunk, {1}, {server(1), server(3)}, server(1), {server(3)}, true, bus::AckMode::primary};
  ASSERT_TRUE(it.state.apply(op_of(next)).ok());
  EXPECT_TRUE(it.configuration(chunk).joins(server(3)));
  EXPECT_TRUE(it.configuration(chunk).salvage);
  EXPECT_FALSE(it.configuration(chunk).unwritten);
  EXPECT_EQ(it.configuration(chunk).ack, bus::AckMode::primary);
  (void)it.state.apply(op_of(ActivateOp{chunk, {2}}));
  EXPECT_FALSE(it.configuration(chunk).joins(server(3)));
  EXPECT_TRUE(it.configuration(chunk).has(server(3)));
  EXPECT_FALSE(it.configuration(chunk).salvage);
}

// No client writes in a version before its activation is in the log. So a server that holds the last such version holds
// everything.
TEST(State, I24_TheLastSettledVersionIsKnownWithItsMembers) {
  OneFile it;
  ChunkHandle chunk = it.add(0);
  using Servers = std::vector<ServerId>;
  auto next = [&](std::uint64_t from, Servers members) {
    return it.state.apply(op_of(ReconfigureOp{chunk, {from}, std::move(members), server(1)})).ok();
  };
  EXPECT_EQ(it.configuration(chunk).settled, Version{});
  (void)it.state.apply(op_of(ActivateOp{chunk, {1}}));
  EXPECT_EQ(it.configuration(chunk).settled, Version{1});
  ASSERT_TRUE(next(1, {server(1), server(3)}));
  ASSERT_TRUE(next(2, {server(1), server(4)}));
  EXPECT_EQ(it.configuration(chunk).settled, Version{1});
  EXPECT_EQ(it.configuration(chunk).settled_members, (Servers{server(1), server(2)}));
  EXPECT_NE(it.state.dump().find("settled v1"), std::string::npos) << it.state.dump();
  (void)it.state.apply(op_of(ActivateOp{chunk, {2}}));
  EXPECT_EQ(it.configuration(chunk).settled, Version{1}) << "the chunk has another version by now";
  (void)it.state.apply(op_of(ActivateOp{chunk, {3}}));
  EXPECT_EQ(it.configuration(chunk).settled, Version{3});
  EXPECT_EQ(it.configuration(chunk).settled_members, (Servers{server(1), server(4)}));
}

// I32: a primary that may acknowledge alone is remembered until it has promised to stop.
TEST(State, I32_LonePrimariesAreKnownUntilTheyHavePromised) {
  OneFile it;
  ASSERT_TRUE(it.state.apply(op_of(SetPolicyOp{"/f", bus::AckMode::primary})).ok());
  ChunkHandle chunk = it.add(0);
  using Servers = std::vector<ServerId>;
  const Servers all{server(1), server(2), server(3)}, rest{server(2), server(3)};
  auto lone = [&] { return it.configuration(chunk).lone; };
  auto next = [&](std::uint64_t from, Servers members, int primary, bus::AckMode ack, Servers over = {}) {
    ReconfigureOp op{chunk, {from}, std::move(members), server(static_cast<std::uint8_t>(primary)), {}, false, ack};
    op.over = std::move(over);
    return it.state.apply(op_of(op)).ok();
  };
  EXPECT_EQ(lone(), Servers{server(1)});
  (void)it.state.apply(op_of(ActivateOp{chunk, {1}}));
  EXPECT_EQ(lone(), Servers{server(1)});
  ASSERT_TRUE(next(1, all, 3, bus::AckMode::primary));
  EXPECT_EQ(lone(), (Servers{server(1), server(3)})) << "both, until the version has been active";
  ASSERT_TRUE(next(2, all, 2, bus::AckMode::all));
  EXPECT_EQ(lone(), (Servers{server(1), server(3)})) << "another mode of acknowledging does not fence them";
  ASSERT_TRUE(next(3, rest, 2, bus::AckMode::all));
  (void)it.state.apply(op_of(ActivateOp{chunk, {4}}));
  EXPECT_EQ(lone(), Servers{server(1)}) << "the others promised";
  ASSERT_TRUE(next(4, rest, 3, bus::AckMode::primary, {server(1)}));
  EXPECT_EQ(lone(), Servers{server(3)});
  ASSERT_TRUE(next(5, rest, 3, bus::AckMode::all));
  (void)it.state.apply(op_of(ActivateOp{chunk, {6}}));
  EXPECT_TRUE(lone().empty());
}

// I11: a chunk is sealed once, and only in its current version.
TEST(State, I11_OnlyTheCurrentVersionIsSealed) {
  OneFile it;
  ChunkHandle chunk = it.add(1);
  EXPECT_EQ(it.state.apply(op_of(SealChunkOp{chunk, {2}, 100})).code, Code::conflict);
  ASSERT_TRUE(it.state.apply(op_of(SealChunkOp{chunk, {1}, 100})).ok());
  ASSERT_TRUE(it.state.apply(op_of(SealChunkOp{chunk, {1}, 50})).ok());
  EXPECT_TRUE(it.state.chunks().find(chunk)->sealed);
  EXPECT_EQ(it.state.chunks().find(chunk)->sealed_length, 100u);
  EXPECT_EQ(it.info().size, (64ull << 20) + 100) << "the sealed bytes are part of the file";
}

// I12: of two requests for the next chunk one succeeds, and only after the last chunk is sealed.
TEST(State, I12_ASealedChunkHasOneSuccessor) {
  OneFile it;
  ChunkHandle first = it.add(0);
  ASSERT_TRUE(it.state.apply(op_of(MarkAppendOp{it.file})).ok());
  EXPECT_EQ(it.add(1), ChunkHandle{}) << "the first one is open";
  ASSERT_TRUE(it.state.apply(op_of(SealChunkOp{first, {1}, 100})).ok());
  ChunkHandle next = it.add(1);
  EXPECT_NE(next, ChunkHandle{});
  EXPECT_EQ(it.add(1), next) << "the second request gets the chunk of the first one";
  EXPECT_EQ(it.state.chunks().sealed_before(it.file, 1), first);
  EXPECT_EQ(it.state.chunks().sealed_before(it.file, 0), ChunkHandle{});
  EXPECT_EQ(it.state.chunks().sealed_before({it.file.value + 1}, 1), ChunkHandle{});
}

TEST(State, PoliciesApplyToFutureConfigurations) {
  OneFile it;
  ChunkHandle before = it.add(0);
  EXPECT_EQ(it.state.apply(op_of(SetPolicyOp{"/f", bus::AckMode::primary}, {}, 3000)).info.ack, bus::AckMode::primary);
  EXPECT_EQ(it.configuration(before).ack, bus::AckMode::all);
  EXPECT_EQ(it.configuration(it.add(1)).ack, bus::AckMode::primary);
  EXPECT_EQ(it.info().mtime_ms, 3000);
  EXPECT_EQ(it.state.apply(op_of(SetPolicyOp{"/", bus::AckMode::primary})).code, Code::is_a_directory);
}

TEST(State, TruncateDropsLaterChunksUnlessTheyChanged) {
  constexpr std::uint64_t kChunk = 64ull << 20;
  OneFile it;
  ChunkHandle first = it.add(0), second = it.add(1), third = it.add(2);
  ASSERT_TRUE(it.state.apply(op_of(SealChunkOp{second, {1}, 500})).ok());
  const std::uint64_t size = kChunk + 100;
  EXPECT_EQ(it.state.apply(op_of(TruncateOp{"/f", it.file, size, second, {2}}, request(1, 1))).code, Code::conflict);
  EXPECT_EQ(it.state.apply(op_of(TruncateOp{"/f", it.file, size, first, {1}}, request(1, 1))).code, Code::conflict);
  EXPECT_EQ(it.state.apply(op_of(TruncateOp{"/f", {99}, size, second, {1}}, request(1, 1))).code, Code::conflict);
  EXPECT_EQ(it.state.apply(op_of(TruncateOp{"/f", it.file, size, second, {1}}, request(1, 1))).code, Code::conflict)
      << "the third chunk was not ended";
  EXPECT_EQ(it.state.apply(op_of(TruncateOp{"/f", it.file, size, second, {1}, {{third, {2}}}}, request(1, 1))).code,
            Code::conflict)
      << "it was ended in another version";
  EXPECT_EQ(it.state.chunks().size(), 3u);
  ASSERT_TRUE(it.state.apply(op_of(TruncateOp{"/f", it.file, size, second, {1}, {{third, {1}}}}, request(1, 1))).ok())
      << "a lost race is not recorded";
  EXPECT_EQ(it.info().size, size);
  EXPECT_EQ(it.info().chunks, 2u);
  EXPECT_FALSE(it.state.chunks().has(third));
  EXPECT_EQ(it.state.chunks().find(second)->sealed_length, 100u);
  std::vector<DroppedChunk> dropped = it.state.take_dropped();
  ASSERT_EQ(dropped.size(), 1u);
  EXPECT_EQ(dropped[0].handle, third);
  EXPECT_EQ(dropped[0].members.size(), 2u);
  ASSERT_TRUE(it.state.apply(op_of(TruncateOp{"/f", it.file, 5 * kChunk, {}, {}})).ok()) << "longer";
  EXPECT_EQ(it.info().chunks, 2u);
  EXPECT_EQ(it.info().size, 5 * kChunk);
  TruncateOp step{"/f", it.file, 8 * kChunk, {}, {}, {}, true};
  ASSERT_TRUE(it.state.apply(op_of(step)).ok());
  EXPECT_EQ(it.info().size, 5 * kChunk) << "a step does not make the file longer";
  step.size = kChunk;
  step.ended = {{second, {1}}};
  ASSERT_TRUE(it.state.apply(op_of(step)).ok());
  EXPECT_EQ(it.info().size, kChunk);
  EXPECT_EQ(it.info().chunks, 1u);
  ASSERT_TRUE(it.state.apply(op_of(TruncateOp{"/f", it.file, 0, {}, {}, {{first, {1}}}})).ok());
  EXPECT_EQ(it.info().chunks, 0u);
  EXPECT_EQ(it.state.apply(op_of(TruncateOp{"/g", it.file, 0, {}, {}})).code, Code::not_found);
}

TEST(State, DeliberateBugsDoWhatTheirNamesSay) {
  {
    ScopedMutant bug("reuse_requests");
    MasterState twice;
    ASSERT_TRUE(twice.apply(op_of(CreateFileOp{"/f", 3}, request(1, 1))).ok());
    EXPECT_EQ(twice.apply(op_of(CreateFileOp{"/f", 3}, request(1, 1))).code, Code::already_exists);
  }
  MasterState same, two;
  for (const auto& [state, name] :
       std::map<MasterState*, std::string>{{&same, "skip_version_bump"}, {&two, "two_successors"}}) {
    ScopedMutant bug(name);
    InodeId file = state->apply(op_of(CreateFileOp{"/f", 3})).info.inode;
    (void)state->apply(op_of(AllocateChunkOp{file, 0, {1}, {server(1)}, server(1)}));
    (void)state->apply(op_of(AllocateChunkOp{file, 0, {2}, {server(2)}, server(2)}));
    (void)state->apply(op_of(ReconfigureOp{{1}, {1}, {server(2)}, server(2)}));
  }
  EXPECT_EQ(same.chunks().find({1})->configuration.version, Version{1});
  EXPECT_FALSE(two.chunks().has({1}));
  EXPECT_TRUE(two.chunks().has({2}));
}

}  // namespace
}  // namespace gfs::master
