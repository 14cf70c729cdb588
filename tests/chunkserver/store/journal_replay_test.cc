// A store with a damaged journal opens, doubts its replicas, and keeps every byte that may be the last copy.
#include "tests/chunkserver/store_fixture.h"
#include "tests/sim/environment/sim_file_fault.h"

namespace gfs::chunkserver {
namespace {

class JournalReplayTest : public StoreTest {
 protected:
  // Each segment has a chunk of its own, so no record refers to another segment.
  void write_three_segments() {
    fresh(1);
    ASSERT_TRUE(adopt(kChunk, 1) && write(1, 0, "monday"));
    checkpoint_and_reopen();
    for (std::uint64_t i = 1; i <= 3; ++i) {
      open();
      ASSERT_TRUE(adopt(ChunkHandle{i}, 1));
    }
    world.run_for(3s);
  }

  Random random{1};
};

TEST_F(JournalReplayTest, AnyDamageToAnySegmentIsNoticed) {
  using enum FileFault;
  for (const FileFault fault : {zeros, junk, cut, emptied, deleted, read_error}) {
    for (std::size_t segment = 0; segment < 3; ++segment) {
      write_three_segments();
      const std::string path = journals().at(segment);
      SCOPED_TRACE(damage_file(*platter, {path, fault}, random).value_or("no damage"));
      for (int start = 0; start < 2; ++start) {
        open();
        EXPECT_TRUE(info().suspect);
        EXPECT_EQ(read_all().value_or(""), "monday");
      }
    }
  }
}

TEST_F(JournalReplayTest, ARunningStoreReplacesADamagedSegment) {
  for (std::size_t segment = 0; segment < 3; ++segment) {
    write_three_segments();
    platter->lose_file(journals().at(segment));
    ASSERT_TRUE(world.run(store().scrub_journal()));
    open();
    EXPECT_FALSE(info().suspect);
    EXPECT_EQ(store().chunks().count(), 4u);
  }
}

TEST_F(JournalReplayTest, ARunningStoreReplacesItsLostJournalFolder) {
  write_three_segments();
  for (const std::string& path : journals()) platter->lose_file(path);
  ASSERT_TRUE(world.run(remove_if_there(*life->disk, "journal")) && world.run(store().scrub_journal()));
  open();
  EXPECT_EQ(store().chunks().count(), 4u);
}

TEST_F(JournalReplayTest, OlderRecordsNeitherOverwriteNorCutTheLastCopy) {
  fresh(1);
  ASSERT_TRUE(adopt(kChunk, 1) && write(1, 0, "monday") && sync());
  open();
  ASSERT_TRUE(write(2, 0, "sunday, tuesday") && sync());
  world.run_for(3s);
  platter->lose_file(journals().back());
  for (std::uint64_t version = 2; version <= 3; ++version) {
    open();
    for (const std::string& path : platter->files()) {
      if (path.starts_with("damaged/")) platter->lose_file(path);  // the operator may delete these
    }
    EXPECT_FALSE(read_all());
    EXPECT_EQ(world.run(store().copies().unverified_length(kChunk)).value(), 15u);
    CopyTarget own = target_of("monday", 1, 1);
    own.state.suspect = true;
    ASSERT_TRUE(promise(version));
    EXPECT_FALSE(make_equal("monday", version, own));
    EXPECT_EQ(platter->read_now(data_path(kChunk)), "sunday, tuesday");
  }
}

TEST_F(JournalReplayTest, RecordsAfterABadSectorAreKept) {
  fresh(1);
  ASSERT_TRUE(adopt(ChunkHandle{1}, 1) && adopt(kChunk, 1) && write(1, 0, "monday") && sync());
  ASSERT_TRUE(write(2, 0, "sun") && sync());
  platter->set_content(data_path(kChunk), "monday");  // as after a power cut
  ASSERT_TRUE(platter->flip_bit(journals().back(), kSegmentHeaderSize + kRecordHeaderSize, 1));
  open();
  EXPECT_EQ(read_all().value_or(""), "sunday");
}

TEST_F(JournalReplayTest, PowerCutsDuringTheRepairDoNotEndTheDoubt) {
  for (Duration after = 2ms; after < 40ms; after += 300us) {
    write_three_segments();
    platter->lose_file(journals().at(1));
    life.reset();
    life = std::make_unique<Life>(world, *platter, settings);
    TaskGroup opening;
    opening.spawn(store().open());
    world.run_for(after);
    opening.cancel();
    life.reset();
    platter->power_cut();
    open();
    EXPECT_TRUE(info().suspect) << to_us(after);
  }
}

}  // namespace
}  // namespace gfs::chunkserver
