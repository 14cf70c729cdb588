// C16: a start from the chunk index gives the same state as a start from the metadata files, whatever happened before.
// If the index cannot be relied on, the files are read. The tests damage a metadata file to see whether the index is
// used: then the chunk is held until something needs the file.
#include "chunkserver/journal/chunk_index.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>

#include "base/encoding/crc32c.h"
#include "base/encoding/little_endian.h"
#include "tests/chunkserver/store_fixture.h"
#include "tests/sanitized.h"

namespace gfs::chunkserver {
namespace {

constexpr std::uint64_t kHandles = 8;
const std::string kMeta = meta_path(kChunk);

class IndexTest : public StoreTest {
 protected:
  // Between two processes.
  void put_file(const std::string& path, const std::string& content) {
    life.reset();
    NodeExecutor node(world);
    std::unique_ptr<Disk> disk = platter->mount(node);
    auto put = [](Disk& to, std::string name, Bytes bytes) -> Task<> {
      std::shared_ptr<File> file = co_await to.open(name, Disk::Mode::write);
      co_await file->truncate(0);
      co_await file->write(0, std::move(bytes));
      co_await file->sync();
    };
    ASSERT_TRUE(world.run(put(*disk, path, Bytes::of(content))));
  }
  void remove_file(const std::string& path) {
    life.reset();
    NodeExecutor node(world);
    std::unique_ptr<Disk> disk = platter->mount(node);
    auto remove = [](Disk& from, std::string name) -> Task<> { co_await from.remove(name); };
    ASSERT_TRUE(world.run(remove(*disk, path)));
  }
  std::string file(const std::string& path) { return platter->read_now(path).value_or(""); }
  // A chunk at rest that is in the index.
  void rest() {
    ASSERT_TRUE(adopt(kChunk, 1));
    ASSERT_TRUE(write(1, 0, "text"));
    ASSERT_TRUE(world.run(store().close()));
    ASSERT_FALSE(file(kIndexPath).empty());
  }
  bool starts_from_index() {
    life.reset();
    const std::string good = file(kMeta);
    EXPECT_TRUE(platter->flip_bit(kMeta, 20, 0));
    open();
    const bool held = store().chunks().find(kChunk).has_value();
    EXPECT_TRUE(platter->flip_bit(kMeta, 20, 0));
    EXPECT_EQ(file(kMeta), good);
    return held;
  }
  // The complete state after a start.
  std::string describe() {
    std::string all;
    for (std::uint64_t value = 1; value <= kHandles; ++value) {
      const std::optional<ChunkInfo> info = store().chunks().known({value});
      if (!info) continue;
      all += fmt::format("{}: version {} of {} serial {} length {}, promised {} to {}{}{}{}{}", info->handle,
                         info->version, info->primary, info->serial, info->length, info->fence, info->fenced_primary,
                         info->damaged ? " damaged" : "", info->sealed ? " sealed" : "",
                         info->suspect ? " suspect" : "", info->appended ? " appended" : "");
      Result<bus::ReplicaState> state = world.run(store().reads().state({value}));
      all += state ? fmt::format(" {:x}\n", state->digest) : " " + state.error().text() + "\n";
    }
    for (const Quarantined& one : store().quarantined().page({}, 0, 1000)) all += one.path() + "\n";
    return all;
  }
  void do_something() {
    const ChunkHandle handle{1 + random.below(kHandles)};
    const std::optional<ChunkInfo> held = store().chunks().find(handle);
    const std::uint64_t version = held ? held->version.value : 0;
    const std::uint64_t serial = held ? held->serial.value + 1 : 1;
    const std::uint64_t length = held ? held->length : 0;
    Mutation change =
        mutation(handle, version, serial, random.below(length + 1), text_of(random, 1 + random.below(9000)));
    // Refused operations are fine, too.
    switch (random.below(14)) {
      case 0:
        (void)promise(version + 1, ServerId{{3}}, handle);
        break;
      case 1:
      case 2:
        (void)adopt(handle, std::max(version + 1, held ? held->fence.value : 1));
        break;
      case 3:
        (void)world.run(store().moves().quarantine(handle, {version}, {version + 9}, Garbage::stale, 1000));
        break;
      case 4:
        (void)world.run(store().moves().restore(handle));
        break;
      case 5:
        (void)world.run(store().forks().fork({{1 + random.below(kHandles)}, {version}, {}}, handle));
        break;
      case 6:
        if (held && random.chance(0.2)) store().repairs().distrust(handle, "a test says so");
        break;
      case 7:
        change.what = MutationKind::seal;
        change.offset = 0;
        change.bytes = {};
        change.checksums = {};
        if (random.chance(0.2)) (void)put(std::move(change));
        break;
      case 8:
        (void)world.run(store().moves().purge(random.chance(0.5) ? 2000 : 0, 1));
        break;
      case 9:
        change.what = MutationKind::append;
        change.offset = length;
        change.id = {client, ++sequence};
        change.count = 1;
        change.checksums = wire_checksums(length, change.bytes);
        (void)put(std::move(change));
        break;
      default:
        (void)put(std::move(change));
    }
  }

  Random random{1};
  std::uint64_t sequence = 0;
};

TEST_F(IndexTest, C16_StartFromIndexEqualsStartFromFiles) {
  int compared = 0;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    random = Random(seed);
    settings.journal_segment = random.chance(0.5) ? 30 << 10 : 64 << 20;
    settings.loaded_chunks = random.chance(0.5) ? 2 : 2048;
    fresh(seed);
    for (int round = 0; round < 12; ++round) {
      for (std::uint64_t i = random.below(12); i > 0; --i) do_something();
      if (random.chance(0.6)) {
        // Perhaps until it is complete.
        TaskGroup group;
        bool closed = false;
        group.spawn(store().close(), [&closed](Result<>) { closed = true; });
        for (std::uint64_t steps = random.below(200); steps > 0 && !closed; --steps) world.step();
      }
      if (random.chance(0.3)) platter->power_cut();
      open();
      if (HasFatalFailure()) return;
      if (random.chance(0.6) || file(kIndexPath).empty()) continue;
      const std::string from_index = describe();
      remove_file(kIndexPath);
      open();
      if (HasFatalFailure()) return;
      ASSERT_EQ(from_index, describe()) << "round " << round;
      ++compared;
    }
  }
  EXPECT_GT(compared, 50);
}

// Whatever the moment: acknowledged and synced writes survive, also if the next process's checkpoint is interrupted, or
// has emptied the journal, and then the power fails.
TEST_F(IndexTest, C16_CheckpointCanBeInterruptedAtAnyStep) {
  const ChunkHandle other{0xac};
  auto as_acknowledged = [&] {
    return info().fence == Version{4} && read(0, 10).value_or("") == "text" && store().chunks().find(other);
  };
  // True: it was completed before.
  auto close_for = [&](std::uint64_t steps) {
    bool ended = false;
    TaskGroup group;
    group.spawn(store().close(), [&ended](Result<>) { ended = true; });
    for (std::uint64_t i = 0; i < steps && !ended; ++i) world.step();
    return ended;
  };
  for (std::uint64_t seed = 1; seed <= (kSanitized ? 12 : 40); ++seed) {
    bool ended = false;
    for (std::uint64_t steps = 0; !ended; ++steps) {
      SCOPED_TRACE(fmt::format("seed {}, {} steps", seed, steps));
      fresh(seed);
      rest();
      ASSERT_TRUE(promise(4, ServerId{{4}}));
      ASSERT_TRUE(adopt(other, 1));
      ended = close_for(steps);
      if (seed % 4 == 0) platter->power_cut();
      open();
      ASSERT_TRUE(as_acknowledged());
      close_for(random.below(90));
      platter->power_cut();
      open();
      ASSERT_TRUE(as_acknowledged()) << "at the power cut after the next checkpoint";
    }
  }
}

TEST_F(IndexTest, C16_MetadataFilesOfChunksAtRestAreNotRead) {
  open();
  rest();
  EXPECT_TRUE(starts_from_index());
  EXPECT_EQ(*read(0, 10), "text");
  EXPECT_TRUE(starts_from_index()) << "also after the next restart";
  ASSERT_TRUE(write(2, 4, "more"));
  open();
  EXPECT_EQ(*read(0, 10), "textmore") << "with the journal applied";
}

TEST_F(IndexTest, C16_DamagedMetadataFileIsFoundWhenNeeded) {
  open();
  rest();
  ASSERT_TRUE(platter->flip_bit(kMeta, 50, 3));
  open();
  int told = 0;
  store().on_damage = [&told](ChunkHandle, std::uint32_t, const std::string&) { ++told; };
  ASSERT_TRUE(store().chunks().find(kChunk));
  EXPECT_FALSE(info().damaged);
  EXPECT_EQ(world.run(store().reads().verify_part(kChunk, 0)).error().code, Code::corrupt)
      << "like a read of the scrubber";
  EXPECT_EQ(told, 1);
  EXPECT_TRUE(info().damaged);
  // A copy repairs it.
  ASSERT_TRUE(promise(2));
  ASSERT_TRUE(make_equal("text", 2, target_of("text", 1, 1)));
  EXPECT_FALSE(info().damaged);
  checkpoint_and_reopen();
  EXPECT_EQ(*read(0, 10), "text");
  EXPECT_TRUE(starts_from_index());
}

TEST_F(IndexTest, C16_DamagedMetadataFileWithJournalRecordsIsNotHeld) {
  open();
  rest();
  ASSERT_TRUE(write(2, 4, "more"));
  ASSERT_TRUE(platter->flip_bit(kMeta, 50, 3));
  open();
  EXPECT_FALSE(store().chunks().find(kChunk));
  checkpoint_and_reopen();
  EXPECT_FALSE(store().chunks().find(kChunk));
}

TEST_F(IndexTest, C16_StartInterruptedBeforeJournalCostsNothing) {
  open();
  rest();
  put_file(journals().back(), "");
  EXPECT_TRUE(starts_from_index());
}

TEST_F(IndexTest, C16_UnreadableMetadataFileIsDamage) {
  open();
  rest();
  open();
  int told = 0;
  store().on_damage = [&told](ChunkHandle, std::uint32_t, const std::string&) { ++told; };
  platter->set_faults({.read_error = 1});
  EXPECT_EQ(world.run(store().reads().verify_part(kChunk, 0)).error().code, Code::corrupt);
  EXPECT_EQ(told, 1);
  platter->set_faults({});
  checkpoint_and_reopen();
  EXPECT_TRUE(info().damaged) << "the damage is recorded";
}

TEST_F(IndexTest, C16_FailedCheckpointDoesNotKeepOldStateInIndex) {
  open();
  rest();
  open();
  ASSERT_TRUE(platter->flip_bit(kMeta, 50, 3));
  EXPECT_FALSE(world.run(store().reads().verify_part(kChunk, 0)));
  checkpoint_and_reopen();  // removes the journal, which knows of the damage
  EXPECT_FALSE(store().chunks().find(kChunk));
}

TEST_F(IndexTest, C16_ReplicaWithoutMetadataCanGoToQuarantine) {
  for (const bool vanished : {false, true}) {
    SCOPED_TRACE(vanished);
    fresh(1);
    open();
    rest();
    open();
    if (vanished) {
      auto remove = [](Disk& from) -> Task<> { co_await from.remove(kMeta); };
      ASSERT_TRUE(world.run(remove(*life->disk)));
    } else {
      ASSERT_TRUE(platter->flip_bit(kMeta, 50, 3));
    }
    EXPECT_FALSE(world.run(store().reads().verify_part(kChunk, 0)));
    EXPECT_TRUE(world.run(store().moves().quarantine(kChunk, {1}, {1}, Garbage::stale, 1000)));
    for (int lives = 0; lives < 2; ++lives) {
      EXPECT_FALSE(store().chunks().find(kChunk));
      ASSERT_EQ(store().quarantined().size(), 1u);
      EXPECT_EQ(store().quarantined().bytes() > 0, true) << "the data file is there, too";
      checkpoint_and_reopen();
    }
    EXPECT_FALSE(world.run(store().moves().restore(kChunk)));
    EXPECT_EQ(world.run(store().moves().purge(2000, 10))->chunks, 1u);
  }
}

// The journal's record of the damage is removed, so the index must not list the replica as sound.
TEST_F(IndexTest, C16_FailedQuarantineDoesNotKeepOldStateInIndex) {
  open();
  rest();
  open();
  ASSERT_TRUE(platter->flip_bit(kMeta, 50, 3));
  EXPECT_FALSE(world.run(store().reads().verify_part(kChunk, 0)));
  bool over = false;
  Result<> put_away;
  TaskGroup group;
  auto in_use = [&]() -> Task<> {
    while (!over) (void)co_await store().reads().state(kChunk).outcome();
  };
  for (int users = 0; users < 3; ++users) group.spawn(in_use(), [](const Result<>&) {});
  group.spawn(store().moves().quarantine(kChunk, {1}, {1}, Garbage::stale, 1000), [&](Result<> done) {
    put_away = std::move(done);
    over = true;
  });
  ASSERT_TRUE(world.run_until([&] { return group.empty(); }, 10s));
  ASSERT_FALSE(put_away);
  EXPECT_EQ(put_away.error().code, Code::conflict);
  checkpoint_and_reopen();
  EXPECT_FALSE(store().chunks().find(kChunk));
}

// The next process would find pages in the page cache that may not be on the disk.
TEST_F(IndexTest, C16_IndexIsRemovedAfterFailedSync) {
  int failed = 0;
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE(seed);
    fresh(seed);
    open();
    rest();
    std::string reason;
    store().on_broken = [&reason](const Error& error) { reason = error.message; };
    ASSERT_TRUE(write(2, 4, "more"));
    platter->set_faults({.sync_error = 0.2});
    (void)world.run(store().close());
    platter->set_faults({});
    if (!reason.contains("cannot sync index")) continue;
    ++failed;
    EXPECT_TRUE(file(kIndexPath).empty());
    open();
    EXPECT_EQ(*read(0, 10), "textmore");
  }
  EXPECT_GT(failed, 0);
}

TEST_F(IndexTest, C16_MetadataFileOfAnotherTimeIsDamage) {
  open();
  rest();
  const std::string old = file(kMeta);
  ASSERT_TRUE(adopt(kChunk, 2));
  ASSERT_TRUE(world.run(store().close()));
  put_file(kMeta, old);
  open();
  EXPECT_EQ(info().version, Version{2});
  EXPECT_EQ(read(0, 10).error().code, Code::corrupt);
  EXPECT_TRUE(info().damaged);
}

TEST_F(IndexTest, C16_ChunkWithoutMetadataFileIsNotHeld) {
  open();
  rest();
  remove_file(kMeta);
  open();
  EXPECT_FALSE(store().chunks().find(kChunk));
  EXPECT_EQ(store().chunks().count(), 0u);
}

TEST_F(IndexTest, C16_UnusableIndexIsRemovedAndFilesAreRead) {
  struct Case {
    const char* name;
    std::function<void()> spoil;
  };
  const Case cases[] = {
      {"torn",
       [this] {
         const std::string index = file(kIndexPath);
         put_file(kIndexPath, index.substr(0, index.size() - 3));
       }},
      {"another file", [this] { put_file(kIndexPath, "what is this?"); }},
      {"damaged", [this] { ASSERT_TRUE(platter->flip_bit(kIndexPath, 40, 1)); }},
      {"from another time",
       [this] {
         const std::string old = file(kIndexPath);
         ASSERT_TRUE(adopt(kChunk, 2));
         ASSERT_TRUE(world.run(store().close()));
         put_file(kIndexPath, old);
       }},
      {"changed by an older program since",
       [this] {
         const std::string path = journals().back();
         std::string segment = file(path);
         segment[kSegmentHeaderSize - 8] = 0;
         LittleEndianWriter crc;
         crc.u32(crc32c(std::string_view(segment).substr(0, kSegmentHeaderSize - 4)));
         put_file(path, segment.replace(kSegmentHeaderSize - 4, 4, crc.view()));
       }},
  };
  for (const Case& test : cases) {
    SCOPED_TRACE(test.name);
    fresh(1);
    rest();
    const std::uint64_t version = test.name == std::string("from another time") ? 2 : 1;
    test.spoil();
    EXPECT_FALSE(starts_from_index());
    EXPECT_TRUE(file(kIndexPath).empty());
    open();
    EXPECT_EQ(info().version, Version{version});
    EXPECT_EQ(*read(0, 10), "text");
    checkpoint_and_reopen();
    EXPECT_TRUE(starts_from_index()) << "a new index was written";
  }
}

// It does not sync the first change after a SyncedRecord. If a power cut takes all of its records, its segment remains.
TEST_F(IndexTest, I05_OlderProgramMakesSyncedRecordsVoid) {
  for (const char* torn : {"", "the beginning of a record"}) {
    SCOPED_TRACE(torn);
    fresh(1);
    ASSERT_TRUE(adopt(kChunk, 1));
    ASSERT_TRUE(write(1, 0, "text"));
    ASSERT_TRUE(world.run(store().syncs().sync(kChunk)));
    ASSERT_TRUE(world.run(store().syncs().settle_rested()));
    platter->power_cut();
    open();
    ASSERT_FALSE(info().suspect);
    const std::string path = journals().back();
    std::string segment = file(path).substr(0, kSegmentHeaderSize);
    segment[kSegmentHeaderSize - 8] = kKeepsIndex;
    LittleEndianWriter crc;
    crc.u32(crc32c(std::string_view(segment).substr(0, kSegmentHeaderSize - 4)));
    put_file(path, segment.replace(kSegmentHeaderSize - 4, 4, crc.view()) + torn);
    platter->power_cut();
    open();
    EXPECT_TRUE(info().suspect);
  }
}

TEST_F(IndexTest, C16_IndexIsRemovedIfChunksCannotBeStruckOut) {
  open();
  rest();
  ASSERT_TRUE(world.run(store().moves().quarantine(kChunk, {1}, {1}, Garbage::orphan, 1000)));
  platter->set_faults({.write_error = 1});  // renaming and removing need no room
  ASSERT_TRUE(world.run(store().moves().restore(kChunk)));
  EXPECT_TRUE(file(kIndexPath).empty());
  platter->set_faults({});
  open();
  EXPECT_EQ(*read(0, 10), "text");
  checkpoint_and_reopen();
  EXPECT_TRUE(starts_from_index());
}

TEST_F(IndexTest, C16_IndexIsRewrittenWhenItHasGrown) {
  open();
  rest();
  std::size_t size = file(kIndexPath).size(), largest = size;
  int anew = 0;
  for (std::uint64_t i = 2; i < 7000; ++i) {
    ASSERT_TRUE(adopt(kChunk, i));
    ASSERT_TRUE(world.run(store().close()));
    const std::size_t now = file(kIndexPath).size();
    anew += now < size ? 1 : 0;
    largest = std::max(largest, now);
    size = now;
  }
  EXPECT_GT(anew, 0);
  EXPECT_LT(largest, (1u << 20) + 1000);
  EXPECT_TRUE(starts_from_index());
  EXPECT_EQ(info().version, Version{6999});
}

TEST_F(IndexTest, C16_StartThatReadsManyFilesWritesAnIndex) {
  settings.index_at_once = 1;
  open();
  rest();
  remove_file(kIndexPath);
  open();
  ASSERT_TRUE(world.run_until([this] { return !file(kIndexPath).empty(); }, 1s));
  world.run_for(1s);
  EXPECT_TRUE(starts_from_index());
}

}  // namespace
}  // namespace gfs::chunkserver
