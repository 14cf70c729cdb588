// A write into a hole reaches the disk once, and a crash leaves either its bytes or the zeros.
#include <span>

#include "tests/chunkserver/store_fixture.h"

namespace gfs::chunkserver {
namespace {

struct HoleFills : StoreTest {
  static constexpr std::uint64_t kPiece = std::uint64_t{2} * kBlockSize, kParts = 3, kPiecesPerPart = 3;
  static constexpr std::uint64_t kPieces = kParts * kPiecesPerPart;

  Mutation piece_at(std::uint64_t offset, std::uint64_t size = kPiece) {
    const std::string text = text_of(random, size);
    states.push_back(states.back());
    put_into(states.back(), offset, text);
    return mutation(kChunk, 1, states.size() - 1, offset, text);
  }

  void begin(std::uint64_t seed) {
    random = Random(seed);
    fresh(seed);
    states = {""};
    acknowledged = 0;
    ASSERT_TRUE(adopt(kChunk, 1));
  }

  // Starts the writes of an upload whose parts arrive side by side, the last one first.
  void begin_upload(std::uint64_t seed) {
    begin(seed);
    platter->set_faults({.sync_max = 2ms});
    for (std::uint64_t piece = 0; piece < kPiecesPerPart; ++piece) {
      for (std::uint64_t part = kParts; part-- > 0;) {
        writers.spawn(store().writes().write(piece_at((part * kPiecesPerPart + piece) * kPiece)),
                      [this](const Result<std::uint64_t>& done) { acknowledged += done ? 1 : 0; });
      }
    }
  }

  void run_to_any_moment() {
    const std::size_t wanted = random.below(kPieces);
    ASSERT_TRUE(world.run_until([&] { return acknowledged >= wanted; }, 10s));
    world.run_for(random.below(4000) * 1us);
  }

  void crash(bool loses_power) {
    writers.cancel();
    life.reset();
    if (loses_power) platter->power_cut();
    open();
  }

  void expect_state_from(std::size_t oldest) {
    const Result<std::string> found = read_all();
    ASSERT_TRUE(found) << found.error().text();
    EXPECT_EQ(std::ranges::count(std::span(states).subspan(oldest), *found), 1);
  }

  // The bytes that a mutation adds to the journal.
  std::uint64_t journaled(Mutation piece) {
    const std::uint64_t before = store().journal().bytes_in_segments();
    EXPECT_TRUE(put(std::move(piece)));
    return store().journal().bytes_in_segments() - before;
  }

  Random random{1};
  std::vector<std::string> states;  // of the chunk after each write
  std::size_t acknowledged = 0;
  TaskGroup writers;
};

TEST_F(HoleFills, TheJournalDoesNotCarryTheirBytes) {
  begin_upload(1);
  ASSERT_TRUE(world.run_until([this] { return writers.empty(); }, 10s));
  EXPECT_LT(store().journal().bytes_in_segments(), kPiece);
  expect_state_from(kPieces);
}

TEST_F(HoleFills, OnlyUnwrittenWholeBlocksAreAHole) {
  begin(1);
  ASSERT_TRUE(put(piece_at(0, 10)) && put(piece_at(8 * kPiece)));
  EXPECT_GT(journaled(piece_at(0)), kPiece) << "it begins with data";
  EXPECT_GT(journaled(piece_at(kPiece + 1)), kPiece) << "it is not aligned";
  EXPECT_GT(journaled(piece_at(2 * kPiece)), kPiece) << "the write before it has left one byte there";
  EXPECT_LT(journaled(piece_at(3 * kPiece)), kPiece);
  EXPECT_GT(journaled(piece_at(3 * kPiece)), kPiece) << "it has been filled";
  ASSERT_TRUE(promise(2) && make_equal(states.back(), 2, target_of(states.back(), 1, states.size() - 1)));
  ASSERT_TRUE(adopt(kChunk, 2));
  Mutation after_copy = piece_at(4 * kPiece);
  after_copy.version = Version{2};
  after_copy.serial = Serial{1};
  EXPECT_GT(journaled(std::move(after_copy)), kPiece) << "a copy may have put data there";
}

TEST_F(HoleFills, AKilledProcessKeepsWhatItAcknowledged) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    begin_upload(seed);
    run_to_any_moment();
    crash(false);
    expect_state_from(acknowledged);
  }
}

TEST_F(HoleFills, APowerCutKeepsSyncedBytesAndDamagesNoBlock) {
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE(seed);
    begin_upload(seed);
    run_to_any_moment();
    const std::size_t synced = seed % 2 == 0 ? acknowledged : 0;
    ASSERT_TRUE(synced == 0 || sync());
    run_to_any_moment();
    crash(true);
    expect_state_from(synced);
    ASSERT_TRUE(promise(2));  // makes the lost intents void
    crash(true);
    expect_state_from(synced);
  }
}

TEST_F(HoleFills, AFillDoesNotUndoTheWriteThatLeftItsHole) {
  begin(1);
  ASSERT_TRUE(put(piece_at(kPiece)) && put(piece_at(0)));
  crash(false);
  expect_state_from(2);
}

TEST_F(HoleFills, AReplicaThatLostAnAcknowledgedFillIsInDoubt) {
  begin(1);
  ASSERT_TRUE(put(piece_at(kPiece)) && put(piece_at(0)));
  ASSERT_TRUE(platter->flip_bit(data_path(kChunk), 5, 0));
  crash(false);
  EXPECT_TRUE(info().suspect);
  ASSERT_TRUE(promise(2));
  crash(false);
  EXPECT_TRUE(info().suspect);
}

TEST_F(HoleFills, AFullDiskLeavesTheHoleAsItWas) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    begin(seed);
    ASSERT_TRUE(put(piece_at(2 * kPiece)) && sync());
    const Mutation piece = seed % 2 == 0 ? piece_at(0) : piece_at(1, kBlockSize / 2);
    platter->set_capacity(platter->used() + piece.bytes.size() - 4096);
    for (int attempt = 0; attempt < 2; ++attempt) ASSERT_FALSE(put(piece));
    EXPECT_TRUE(read_all() == states[1]);
    platter->set_capacity(1 << 30);
    ASSERT_TRUE(put(piece));
    expect_state_from(2);
    EXPECT_FALSE(info().damaged);
  }
}

TEST_F(HoleFills, AFailedWriteNeverLeavesWrongBytes) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    SCOPED_TRACE(seed);
    begin_upload(seed);
    platter->set_faults({.write_error = 0.1});  // writing the zeros back can fail too
    ASSERT_TRUE(world.run_until([this] { return writers.empty(); }, 10s));
    platter->set_faults({});
    EXPECT_TRUE(info().damaged || read_all() == states[acknowledged]);
    crash(false);
    if (!info().damaged) expect_state_from(acknowledged);
  }
}

}  // namespace
}  // namespace gfs::chunkserver
