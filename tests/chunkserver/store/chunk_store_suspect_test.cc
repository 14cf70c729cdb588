// A chunk that may have lost bytes in a power cut is in doubt (`suspect`), durably, until a resync. A chunk that cannot
// have lost any is not.
#include <gtest/gtest.h>

#include "base/mutant.h"
#include "tests/chunkserver/store_fixture.h"

namespace gfs::chunkserver {
namespace {

const ServerId kOne{{1}};

// I05: bytes that were only in the page cache may be lost although all blocks verify.
TEST_F(StoreTest, I05_ChunkIsInDoubtFromPowerCutToResync) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    fresh(seed);
    ASSERT_TRUE(adopt(kChunk, 1));
    ASSERT_TRUE(write(1, 0, "text"));
    if (seed % 2 == 0) checkpoint_and_reopen();
    if (seed % 2 == 0) ASSERT_TRUE(write(2, 4, "more"));
    const std::uint64_t serial = info().serial.value;
    platter->power_cut();
    for (int life = 0; life < 3; ++life) {
      open();
      ASSERT_TRUE(info().suspect) << seed;
      ASSERT_TRUE(state().suspect);
      EXPECT_EQ(write(serial + 1, 8, "late").error().code, Code::suspect);
      EXPECT_EQ(adopt(kChunk, 2).error().code, Code::suspect);
      if (life == 1) checkpoint_and_reopen();
    }
    ASSERT_TRUE(promise(3, kOne));
    EXPECT_TRUE(info().suspect);
    const std::string whole = "textmore";
    Result<> equal = make_equal(whole, 3, target_of(whole, 1, 2));
    ASSERT_TRUE(equal) << equal.error().text();
    EXPECT_FALSE(info().suspect);
    open();
    EXPECT_FALSE(info().suspect);
    ASSERT_TRUE(world.run(store().versions().adopt(kChunk, Version{3}, kOne, false)));
    ASSERT_TRUE(write(1, 8, "!", 3));
    EXPECT_EQ(*read(0, 20), "textmore!");
  }
}

TEST_F(StoreTest, ALostJournalSegmentPutsItsChunksInDoubt) {
  for (const bool emptied : {true, false}) {
    fresh(1);
    ASSERT_TRUE(adopt(kChunk, 1) && write(1, 0, "monday"));
    checkpoint_and_reopen();
    ASSERT_TRUE(write(2, 6, "tuesday") && sync());
    const std::string segment = journals().back();
    open();
    ASSERT_TRUE(adopt(emptied ? ChunkHandle{7} : kChunk, 2));
    const auto damage = [&]() -> Task<> {
      co_await life->disk->remove(segment);
      if (emptied) (void)co_await life->disk->open(segment, Disk::Mode::write);
    };
    ASSERT_TRUE(world.run(damage()));
    for (int start = 0; start < 2; ++start) {
      open();
      EXPECT_TRUE(info().suspect) << emptied;
    }
  }
}

TEST_F(StoreTest, ChunkAtRestIsNotInDoubtAfterPowerCut) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    fresh(seed);
    ASSERT_TRUE(adopt(kChunk, 1));
    ASSERT_TRUE(write(1, 0, std::string(100000, 'x')));
    ASSERT_TRUE(world.run(store().close()));
    platter->power_cut();
    open();
    ASSERT_TRUE(promise(2, kOne));
    platter->power_cut();
    open();
    EXPECT_FALSE(info().suspect) << seed;
    ASSERT_TRUE(world.run(store().versions().adopt(kChunk, Version{2}, kOne, false)));
    EXPECT_TRUE(*read(0, 100000) == std::string(100000, 'x'));
    ASSERT_TRUE(write(1, 0, "y", 2));
    platter->power_cut();
    open();
    EXPECT_TRUE(info().suspect) << seed;
  }
}

// I06: a checkpoint empties the journal. The first mutation after it must put a record on the disk before it counts.
TEST_F(StoreTest, I06_FirstMutationAfterCheckpointIsRecordedDurably) {
  int cuts = 0;
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    fresh(seed);
    ASSERT_TRUE(adopt(kChunk, 1));
    ASSERT_TRUE(write(1, 0, "old"));
    checkpoint_and_reopen();
    ASSERT_FALSE(info().suspect);
    const bool bulk = seed % 2 == 0;
    bool answered = false;
    TaskGroup group;
    group.spawn(store().writes().write(mutation(kChunk, 1, 2, 3, std::string(bulk ? 100000 : 3, 'n'))),
                [&](Result<std::uint64_t> done) { answered = done.has_value(); });
    // Stops when the bytes are in the file or the write is answered.
    for (std::uint64_t i = 0; i < seed * 2 && !answered; ++i) world.step();
    const bool touched = platter->read_now("chunks/ab/00000000000000ab.data")->size() > 3;
    group.cancel();
    platter->power_cut();
    open();
    if (!answered && !touched) continue;
    ++cuts;
    EXPECT_TRUE(info().suspect) << seed;
  }
  EXPECT_GT(cuts, 5);
}

// A mutation during a checkpoint is newer than the metadata file that is being written.
TEST_F(StoreTest, I06_MutationDuringCheckpointIsRecordedDurably) {
  int suspects = 0;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    fresh(seed);
    ASSERT_TRUE(adopt(kChunk, 1));
    ASSERT_TRUE(write(1, 0, "old"));
    bool answered = false, closed = false;
    TaskGroup group;
    group.spawn(store().close(), [&](Result<> done) { closed = done.has_value(); });
    for (std::uint64_t i = 0; i < seed / 2; ++i) world.step();
    group.spawn(store().writes().write(mutation(kChunk, 1, 2, 3, "new")),
                [&](Result<std::uint64_t> done) { answered = done.has_value(); });
    while (!answered || (seed % 2 == 0 && !closed)) ASSERT_TRUE(world.step());
    group.cancel();
    platter->power_cut();
    open();
    // Either the metadata file contains the mutation, or the chunk is in doubt.
    if (info().suspect) {
      ++suspects;
    } else {
      ASSERT_EQ(read(0, 10).value_or(""), "oldnew") << seed;
    }
  }
  EXPECT_GT(suspects, 20);
}

// What was synced is known to be synced: small mutations whose bytes are in the journal, and large ones.
TEST_F(StoreTest, SyncedChunkIsNotInDoubtAfterPowerCut) {
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    fresh(seed);
    const std::string text(seed % 2 == 0 ? 300'000 : 5, 'x');
    ASSERT_TRUE(adopt(kChunk, 1));
    ASSERT_TRUE(write(1, 0, text));
    ASSERT_TRUE(sync());
    for (int life = 0; life < 3; ++life) {
      platter->power_cut();
      open();
      ASSERT_FALSE(info().suspect) << seed;
      ASSERT_TRUE(*read(0, text.size()) == text) << seed;
    }
    ASSERT_TRUE(write(2, 0, "lost?"));
    platter->power_cut();
    open();
    EXPECT_TRUE(info().suspect) << seed;
  }
}

// As after a checkpoint: the first mutation after a sync must put a record on the disk before it counts.
TEST_F(StoreTest, I05_FirstMutationAfterSyncIsRecordedDurably) {
  int cuts = 0;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    fresh(seed);
    ASSERT_TRUE(adopt(kChunk, 1));
    ASSERT_TRUE(write(1, 0, "old"));
    bool synced = false, answered = false;
    TaskGroup group;
    group.spawn(store().syncs().sync(kChunk), [&](Result<std::uint64_t> done) { synced = done.has_value(); });
    for (std::uint64_t i = 0; i < seed / 4; ++i) world.step();  // the mutation may come during the sync, too
    const bool bulk = seed % 2 == 0;
    group.spawn(store().writes().write(mutation(kChunk, 1, 2, 3, std::string(bulk ? 100'000 : 3, 'n'))),
                [&](Result<std::uint64_t> done) { answered = done.has_value(); });
    while (!answered) ASSERT_TRUE(world.step());
    group.cancel();
    platter->power_cut();
    open();
    ++cuts;
    EXPECT_TRUE(info().suspect) << seed;
  }
  EXPECT_GT(cuts, 5);
}

// What the rule above is for: without it, acknowledged bytes are lost and nobody knows.
TEST_F(StoreTest, I05_ChangeAfterSyncWithoutARecordIsLostUnnoticed) {
  const ScopedMutant bug("synced_not_marked");
  int unnoticed = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    fresh(seed);
    ASSERT_TRUE(adopt(kChunk, 1));
    ASSERT_TRUE(write(1, 0, "old"));
    ASSERT_TRUE(sync());
    ASSERT_TRUE(write(2, 3, "new"));
    platter->power_cut();
    open();
    unnoticed += !info().suspect && read(0, 10).value_or("") == "old";
  }
  EXPECT_GT(unnoticed, 0);
}

// Nobody has asked for a sync, but the chunk has not changed for a while.
TEST_F(StoreTest, ChunkThatRestsIsSyncedByItself) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    fresh(seed);
    const std::string text(seed % 2 == 0 ? 300'000 : 5, 'x');
    ASSERT_TRUE(adopt(kChunk, 1));
    ASSERT_TRUE(write(1, 0, text));
    ASSERT_TRUE(world.run(store().syncs().settle_rested()));  // it may be changing still
    ASSERT_TRUE(world.run(store().syncs().settle_rested()));
    platter->power_cut();
    open();
    EXPECT_FALSE(info().suspect) << seed;
    EXPECT_TRUE(*read(0, text.size()) == text) << seed;
  }
}

// As when a server is lost: all of its chunks get a new version at once.
TEST_F(StoreTest, ManyChunksThatRestAreSettledTogether) {
  constexpr std::uint64_t kChunks = 300;
  open();
  for (std::uint64_t chunk = 1; chunk <= kChunks; ++chunk) ASSERT_TRUE(adopt(ChunkHandle{chunk}, 1));
  ASSERT_TRUE(world.run(store().syncs().settle_rested()));
  ASSERT_TRUE(world.run(store().syncs().settle_rested()));
  platter->power_cut();
  open();
  for (std::uint64_t chunk = 1; chunk <= kChunks; ++chunk) {
    const std::optional<ChunkInfo> held = store().chunks().find(ChunkHandle{chunk});
    ASSERT_TRUE(held) << chunk;
    EXPECT_FALSE(held->suspect) << chunk;
  }
}

TEST_F(StoreTest, OnlyFirstSmallAppendAfterCheckpointWaitsForDisk) {
  open();
  ASSERT_TRUE(adopt(kChunk, 1));
  ASSERT_TRUE(put(append_of(1, 1, 0, "x", 1)));
  checkpoint_and_reopen();
  SimDisk::Faults slow = platter->faults();
  auto time_of = [&](Mutation one) {
    const Instant begin = world.now();
    EXPECT_TRUE(put(std::move(one)));
    return world.now() - begin;
  };
  (void)time_of(append_of(1, 2, 1, "y", 2));
  // Any further sync would fail now.
  slow.sync_error = 1;
  platter->set_faults(slow);
  for (std::uint64_t i = 0; i < 20; ++i) (void)time_of(append_of(1, 3 + i, 2 + i, "z", 3 + i));
  EXPECT_FALSE(store().broken());
}

}  // namespace
}  // namespace gfs::chunkserver
