// A write that carries its sync, and is too large for the journal, syncs the data file and the journal concurrently.
#include "tests/chunkserver/store_fixture.h"

namespace gfs::chunkserver {
namespace {

struct SyncedWrite : StoreTest {
  static constexpr Duration kSync = 100ms;
  static constexpr std::uint64_t kSize = kCarriedForSyncMax + 1000;

  void begin(std::uint64_t seed) {
    fresh(seed);
    acknowledged.clear();
    serial = 0;
    ASSERT_TRUE(adopt(kChunk, 1) && world.run(add()));
  }
  // Does what a member does for an addition to a pack.
  Task<> add() {
    sent = text_of(random, kSize);
    Mutation next = mutation(kChunk, 1, ++serial, acknowledged.size(), sent);
    next.sync_follows = true;
    (void)co_await store().writes().write(std::move(next));
    EXPECT_TRUE(co_await store().syncs().sync_if_quick(kChunk));
    acknowledged += sent;
  }
  long syncs_in_sequence() {
    platter->set_faults({.sync_fixed = kSync});
    const Instant began = world.now();
    EXPECT_TRUE(world.run(add()));
    return (world.now() - began) / kSync;
  }
  void cut_power_during_add(Duration after) {
    platter->set_faults({.sync_max = 2ms});
    TaskGroup writer;
    writer.spawn(add());
    world.run_for(after);
    writer.cancel();
    life.reset();
    platter->power_cut();
    open();
  }
  void expect_acknowledged_bytes_and_no_others() {
    const Result<std::string> found = read_all();
    ASSERT_TRUE(found) << found.error().text();
    EXPECT_TRUE(*found == acknowledged || *found == acknowledged + sent);
    EXPECT_EQ(platter->read_now(data_path(kChunk)).value().size(), found->size()) << "a later gap must have zeros";
  }

  Random random{1};
  std::uint64_t serial = 0;
  std::string acknowledged, sent;
};

TEST_F(SyncedWrite, TakesOneRoundOfSyncs) {
  begin(1);
  EXPECT_EQ(syncs_in_sequence(), 1);
  ASSERT_TRUE(world.run(store().syncs().settle_rested()));
  EXPECT_EQ(syncs_in_sequence(), 1);
}

TEST_F(SyncedWrite, SurvivesAPowerCutOnceItIsAcknowledged) {
  for (std::uint64_t seed = 1; seed <= 24; ++seed) {
    SCOPED_TRACE(seed);
    begin(seed);
    ASSERT_TRUE(world.run(add()));
    cut_power_during_add(seed * 200us);
    expect_acknowledged_bytes_and_no_others();
  }
}

// The journal then has no record of the chunk, so recovery would not look at its data file.
TEST_F(SyncedWrite, WaitsForItsRecordAfterACheckpoint) {
  for (std::uint64_t seed = 1; seed <= 24; ++seed) {
    SCOPED_TRACE(seed);
    begin(seed);
    checkpoint_and_reopen();
    cut_power_during_add(seed * 150us);
    expect_acknowledged_bytes_and_no_others();
  }
}

TEST_F(SyncedWrite, StaysUndoneAfterASecondPowerCut) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    begin(seed);
    world.run_for(300ms);  // so the start finds nothing else to sync
    life.reset();
    platter->set_content(data_path(kChunk), acknowledged + "bytes whose record was lost");
    open();
    ASSERT_TRUE(world.run(store().syncs().settle_rested()));
    ASSERT_TRUE(put(mutation(kChunk, 1, ++serial, kSize + 100, "end")) && sync());
    life.reset();
    platter->power_cut();
    open();
    EXPECT_TRUE(read_all().value_or("") == acknowledged + std::string(100, '\0') + "end");
  }
}

TEST_F(SyncedWrite, LeavesNoBytesOfAFailedWriteInALaterGap) {
  for (std::uint64_t seed = 1; seed <= 24; ++seed) {
    SCOPED_TRACE(seed);
    begin(seed);
    platter->set_errors(data_path(kChunk), {.write = true});
    ASSERT_FALSE(world.run(add()));
    platter->set_errors(data_path(kChunk), {});
    platter->set_content(data_path(kChunk), acknowledged + sent.substr(0, 50));
    if (seed % 2 == 0) checkpoint_and_reopen();
    ASSERT_TRUE(put(mutation(kChunk, 1, serial, kSize + 100, "end")) && sync());
    life.reset();
    platter->power_cut();
    open();
    EXPECT_TRUE(read_all().value_or("") == acknowledged + std::string(100, '\0') + "end");
  }
}

TEST_F(SyncedWrite, LeavesNoDoubtAfterAMoment) {
  begin(1);
  ASSERT_TRUE(world.run(add()));
  world.run_for(300ms);
  life.reset();
  platter->power_cut();
  open();
  EXPECT_FALSE(info().suspect);
}

TEST_F(SyncedWrite, FailsIfEitherSyncFails) {
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    SCOPED_TRACE(seed);
    begin(seed);
    platter->set_faults({.sync_error = 0.5});
    const bool added = world.run(add()).has_value();
    EXPECT_NE(added, store().broken());
    EXPECT_EQ(info().length, acknowledged.size());
    life.reset();
    platter->set_faults({});
    platter->power_cut();
    open();
    expect_acknowledged_bytes_and_no_others();
  }
}

}  // namespace
}  // namespace gfs::chunkserver
