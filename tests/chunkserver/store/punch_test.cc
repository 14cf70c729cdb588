// A punch frees the space of a range, and a crash leaves either the old bytes or the zeros.
#include <span>

#include "tests/chunkserver/store_fixture.h"

namespace gfs::chunkserver {
namespace {

struct Punches : StoreTest {
  static constexpr std::uint64_t kBlock = kBlockSize, kLength = 8 * kBlock + 100;

  void begin(std::uint64_t seed) {
    random = Random(seed);
    fresh(seed);
    states = {""};
    ASSERT_TRUE(adopt(kChunk, 1));
    ASSERT_TRUE(put(write_of(0, text_of(random, kLength))));
  }

  Mutation write_of(std::uint64_t offset, const std::string& text) {
    states.push_back(states.back());
    put_into(states.back(), offset, text);
    return mutation(kChunk, 1, states.size() - 1, offset, text);
  }

  Mutation punch_of(std::uint64_t offset, std::uint64_t size) {
    states.push_back(states.back());
    const std::uint64_t length = states.back().size();
    if (offset < length) put_into(states.back(), offset, std::string(std::min(size, length - offset), '\0'));
    Mutation punch = mutation_of(MutationKind::punch, 1, states.size() - 1, offset);
    punch.hole_size = size;
    return punch;
  }

  Mutation any_change() {
    const std::uint64_t offset = random.below(kLength + kBlock);
    if (random.chance(0.5)) return punch_of(offset, random.between(1, 3 * kBlock));
    return write_of(offset, text_of(random, random.between(1, 2 * kBlock)));
  }

  // Stops the store during a series of changes. Returns how many states were acknowledged.
  std::size_t interrupt_changes() {
    platter->set_faults({.sync_max = 2ms});
    std::size_t acknowledged = states.size() - 1;
    const std::size_t wanted = acknowledged + random.below(4);
    TaskGroup writers;
    for (int i = 0; i < 4; ++i)
      writers.spawn(store().writes().write(any_change()),
                    [&](const Result<std::uint64_t>& done) { acknowledged += done ? 1 : 0; });
    EXPECT_TRUE(world.run_until([&] { return acknowledged >= wanted; }, 10s));
    world.run_for(random.below(4000) * 1us);
    writers.cancel();
    life.reset();
    return acknowledged;
  }

  void expect_state_from(std::size_t oldest) {
    const Result<std::string> found = read_all();
    ASSERT_TRUE(found) << found.error().text();
    EXPECT_GT(std::ranges::count(std::span(states).subspan(oldest), *found), 0);
  }

  // One character for each block: "." is a hole.
  std::string map() {
    std::string text;
    for (const bool is_hole : world.run(store().reads().holes(kChunk)).value()) text += is_hole ? '.' : 'x';
    return text;
  }

  Random random{1};
  std::vector<std::string> states;  // of the chunk after each mutation
};

TEST_F(Punches, FreeWholeBlocksAndZeroTheRest) {
  begin(1);
  const std::uint64_t used = platter->used();
  EXPECT_EQ(put(punch_of(kBlock - 1, 3 * kBlock + 2)).value(), kLength);
  EXPECT_LE(platter->used(), used - 2 * kBlock);
  EXPECT_EQ(put(punch_of(7 * kBlock, kChunkSize - 7 * kBlock)).value(), kLength);
  EXPECT_EQ(put(punch_of(kLength, 1)).value(), kLength);
  EXPECT_EQ(map(), "x...xxx..");
  checkpoint_and_reopen();
  expect_state_from(4);
  EXPECT_EQ(put(punch_of(1, kChunkSize)).error().code, Code::invalid_argument);
}

TEST_F(Punches, WrittenZerosAreNoHole) {
  begin(1);
  ASSERT_TRUE(put(punch_of(kBlock, 2 * kBlock)) && put(write_of(2 * kBlock, std::string(2 * kBlock, '\0'))));
  EXPECT_EQ(map(), "x.xxxxxxx");
  EXPECT_EQ(world.run(store().reads().written_zeros(kChunk, 0, Bytes::of(states.back()))).value(), 0b1100U);
}

TEST_F(Punches, BytesThatTheFileHasLostAreNoHole) {
  begin(1);
  ASSERT_TRUE(put(punch_of(0, kBlock)));
  const auto lose_block = [](Disk* disk) -> Task<> {
    const std::shared_ptr<File> file = co_await disk->open(data_path(kChunk), Disk::Mode::write);
    co_await file->punch(2 * kBlock, kBlock);
  };
  ASSERT_TRUE(world.run(lose_block(life->disk.get())));
  EXPECT_EQ(map(), ".xxxxxxxx");
}

TEST_F(Punches, WorkOnADiskThatHasOnlyItsReserve) {
  begin(1);
  platter->set_capacity(platter->used() + 4096);
  ASSERT_TRUE(world.run(store().measure_space()));
  ASSERT_FALSE(store().room_for(0));
  EXPECT_TRUE(put(punch_of(0, 4 * kBlock)));
  expect_state_from(2);
}

TEST_F(Punches, AResyncLeavesHolesAsHoles) {
  begin(1);
  std::string text = states.back();
  put_into(text, 2 * kBlock, std::string(2 * kBlock, '\0'));
  ASSERT_TRUE(promise(2) && make_equal(text, 2, target_of(text, 1, 2)));
  EXPECT_TRUE(read_all() == text);
  EXPECT_EQ(map(), "xx..xxxxx");
}

TEST_F(Punches, AKilledProcessKeepsWhatItAcknowledged) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    begin(seed);
    const std::size_t acknowledged = interrupt_changes();
    open();
    expect_state_from(acknowledged);
  }
}

TEST_F(Punches, APowerCutKeepsSyncedChangesAndDamagesNoBlock) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    begin(seed);
    ASSERT_TRUE(put(punch_of(random.below(kLength), 2 * kBlock)));
    ASSERT_TRUE(seed % 2 == 0 || sync());
    interrupt_changes();
    platter->power_cut();
    open();
    expect_state_from(2);
  }
}

TEST_F(Punches, AreOnTheDiskBeforeTheNextRecord) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    begin(seed);
    ASSERT_TRUE(put(punch_of(kBlock, kBlock)) && put(write_of(kLength, "more")));
    life.reset();
    platter->power_cut();
    open();
    expect_state_from(2);
  }
}

// A truncation syncs the data file, so the journal no longer restores the bytes before the cut.
TEST_F(Punches, AnOverwriteAfterATruncationCannotTearABlock) {
  for (std::uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    fresh(seed);
    ASSERT_TRUE(adopt(kChunk, 1) && write(1, 0, std::string(9000, 'a')));
    ASSERT_TRUE(put(mutation_of(MutationKind::truncate, 1, 2, 8000)));
    ASSERT_TRUE(world.run(store().syncs().settle_rested()));
    ASSERT_TRUE(write(3, 0, std::string(4000, 'b')));
    life.reset();
    platter->power_cut();
    open();
    EXPECT_TRUE(read_all());
  }
}

}  // namespace
}  // namespace gfs::chunkserver
