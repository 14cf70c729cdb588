// A mount loses writes on which a program relies without a sync: mapped pages, and those that SQLite's WAL index lists.
#include <sys/stat.h>

#include "client_cli/mount/errors.h"
#include "client_cli/mount/files/wal_index.h"
#include "tests/sim_checkers/mount_fixture.h"

namespace gfs::sim::mounts {
namespace {

using mount::WalIndex;

struct LostWrites : MountFixture {
  static constexpr std::uint64_t kSize = 4 << 20, kStep = 128 << 10;

  // The file is a hole, because chunkservers sync an overwrite of synced data at once.
  Task<> create(std::string name) {
    file = co_await calls().open(std::move(name), Access::create_new);
    co_await file->allocate(kSize);
  }
  // Unsynced bytes sometimes survive, so this may take several power cuts.
  void lose_write(bool mapped, const std::function<void()>& before_cut = [] {}) {
    for (; offset < kSize; offset += kStep) {
      for (const std::uint64_t at : {offset - kStep / 2, offset}) {  // the first write after a sync is durable
        ASSERT_TRUE(world.run(process->volume.write(file->handle(), at, page, {.mapped = mapped}), 60s));
        world.run_for(1100ms);
      }
      before_cut();
      for (int i = 0; i < 3; ++i) scene.cluster.power_cut_chunkserver(i);
      for (int i = 0; i < 3; ++i) scene.cluster.start_chunkserver(i);
      world.run_for(20s);
      if (!world.run(file->sync(), 120s)) return;
    }
    FAIL() << "no write was lost";
  }
  // The mount learns of the quota only when it sends the write.
  void lose_write_in_background(std::uint64_t at) {
    ASSERT_TRUE(world.run(scene.client().set_directory_policy(kTop, {.quota_bytes = 0}), 60s));
    ASSERT_TRUE(world.run(file->write(at, page), 60s));
    world.run_for(5s);
  }
  OpenFile open(std::string name) { return world.run(calls().open(std::move(name), Access::create), 60s).value(); }
  void lock(Descriptor& index, std::uint64_t byte, bool unlock = false) {
    ASSERT_TRUE(world.run(index.lock({.lock = {.begin = byte, .end = byte + 1}, .unlock = unlock}), 60s));
  }
  // Another mount takes the lock on this file while this mount is paused.
  void fence(const std::string& name) {
    process->pause();
    MountProcess other(scene, 1, ++lives);
    world.run_for(15s);
    OpenFile taken = world.run(other.calls.open(name, Access::create), 60s).value();
    EXPECT_TRUE(world.run(taken->lock({.lock = {.exclusive = true}, .blocking = true}), 120s));
    taken.reset();
    EXPECT_TRUE(world.run(other.unmount(), 120s));
    process->resume(false);
    world.run_for(15s);
  }
  OpenFile attach() {
    OpenFile index = open("db-shm");
    lock(*index, WalIndex::kUserByte);
    return index;
  }
  void expect_errors_until_all_have_closed(const std::string& name, std::uint64_t lock_byte) {
    ASSERT_TRUE(world.run(create(name), 60s));
    const OpenFile index = attach();
    lose_write(false, [&] { lock(*index, lock_byte, true); });
    const OpenFile later = open(name);
    EXPECT_FALSE(world.run(file->close(), 60s));
    EXPECT_FALSE(world.run(later->read(offset, kPageSize), 60s));
    EXPECT_FALSE(world.run(later->sync(), 60s));
    EXPECT_FALSE(world.run(later->close(), 60s));
    EXPECT_TRUE(world.run(calls().read_file(name), 60s));
  }
  // The kernel writes the pages of all mappings through one handle.
  void expect_later_writer_to_lose_pages() {
    const OpenFile later = open("file");
    EXPECT_TRUE(world.run(later->sync(), 60s));
    EXPECT_FALSE(world.run(process->volume.write(file->handle(), offset, page, {.mapped = true}), 60s));
    EXPECT_FALSE(world.run(file->close(), 60s));
    EXPECT_FALSE(world.run(process->volume.read(later->handle(), offset, kPageSize), 60s));
    EXPECT_FALSE(world.run(later->close(), 60s));
    EXPECT_TRUE(world.run(calls().read_file("file"), 60s));
  }
  // Without chunkservers, the mount runs out of room. Returns how many bytes it has accepted.
  std::uint64_t write_pages_until_cancelled() {
    const std::string pages(1 << 20, 'x');
    const auto write_at = [&](std::uint64_t at) {
      return with_deadline(world, world.now() + 3s, "write",
                           process->volume.write(file->handle(), at, pages, {.mapped = true}));
    };
    std::uint64_t at = 0;
    while (at < (64 << 20) && world.run(write_at(at), 60s)) at += pages.size();
    return at;
  }
  Result<Bytes> read_page() { return world.run(process->volume.read(file->handle(), offset, kPageSize), 60s); }

  const std::string page = std::string(kPageSize, 'x');
  std::uint64_t offset = kStep;  // of the lost write
  std::uint64_t lives = 1;
};

TEST_F(LostWrites, AMappedFileCannotBeReadUntilItsWritersHaveClosedIt) {
  ASSERT_TRUE(world.run(create("file"), 60s));
  const OpenFile other = open("file");
  lose_write(true);
  EXPECT_FALSE(read_page());
  EXPECT_FALSE(world.run(file->close(), 60s));
  EXPECT_FALSE(world.run(calls().read_file("file"), 60s));
  EXPECT_FALSE(world.run(other->close(), 60s));
  EXPECT_TRUE(world.run(calls().read_file("file"), 60s));
}

TEST_F(LostWrites, AFileWithASyncedMappingShowsTheStoredBytes) {
  ASSERT_TRUE(world.run(create("file"), 60s));
  ASSERT_TRUE(world.run(process->volume.write(file->handle(), 0, page, {.mapped = true}), 60s));
  ASSERT_TRUE(world.run(file->sync(), 60s));
  lose_write(false);
  EXPECT_TRUE(read_page().value().view() != page);
}

TEST_F(LostWrites, ARefusedMappedPageCountsAsLost) {
  ASSERT_TRUE(world.run(create("file"), 60s));
  EXPECT_FALSE(world.run(process->volume.write(file->handle(), INT64_MAX - kPageSize, page, {.mapped = true}), 60s));
  EXPECT_FALSE(read_page());
  EXPECT_FALSE(world.run(file->sync(), 60s));
}

TEST_F(LostWrites, AMappedWriteThatTimesOutCountsAsLost) {
  ASSERT_TRUE(world.run(create("file"), 60s));
  for (int i = 0; i < 3; ++i) scene.cluster.kill_chunkserver(i);
  write_pages_until_cancelled();
  for (int i = 0; i < 3; ++i) scene.cluster.start_chunkserver(i);
  EXPECT_FALSE(world.run(file->sync(), 300s));
  EXPECT_FALSE(read_page());
  EXPECT_FALSE(world.run(file->close(), 60s));
  EXPECT_TRUE(world.run(open("file")->read(offset, kPageSize), 60s));
}

TEST_F(LostWrites, AMappedWriteThatShutdownCancelsLosesNoOtherWrite) {
  ASSERT_TRUE(world.run(create("file"), 60s));
  for (int i = 0; i < 3; ++i) scene.cluster.kill_chunkserver(i);
  process->volume.note_stopping();
  const std::uint64_t accepted = write_pages_until_cancelled();
  for (int i = 0; i < 3; ++i) scene.cluster.start_chunkserver(i);
  ASSERT_TRUE(world.run(unmount(), 300s));
  process.emplace(scene, 0, 2);
  const std::string stored = world.run(calls().read_file("file"), 60s).value();
  EXPECT_GE(static_cast<std::uint64_t>(std::ranges::count(stored, 'x')), accepted);
}

TEST_F(LostWrites, PagesThatAFailedHandleRefusesAreLostForLaterWriters) {
  ASSERT_TRUE(world.run(create("file"), 60s));
  lose_write(false);
  expect_later_writer_to_lose_pages();
}

// The report of the log's size must be waiting behind another step when the mount is fenced.
TEST_F(LostWrites, AWriterOfAnUnlockedFileCannotReadPastAFence) {
  const OpenFile log = open("log");
  TaskGroup calling;
  bool failed = false;
  for (int round = 0; !failed; ++round) {
    ASSERT_LT(round, 12) << "no sync has failed";
    const std::string name = fmt::format("locked{}", round);
    const OpenFile locked = open(name);
    lock(*locked, 0);
    ASSERT_TRUE(world.run(log->append("record"), 60s));
    world.run_for(500ms);
    calling.spawn(calls().make(name + ".d", {.mode = S_IFDIR | 0755}), [](const Result<>&) {});
    calling.spawn(log->sync(), [&failed](const Result<>& synced) { failed = !synced; });
    world.run_for(20us * (1 << round));
    fence(name);
  }
  EXPECT_FALSE(world.run(process->volume.read(log->handle(), 0, kPageSize), 60s));
  EXPECT_FALSE(world.run(log->close(), 60s));
  EXPECT_TRUE(world.run(calls().read_file("log"), 60s));
}

TEST_F(LostWrites, AWriterSeesNoSizeWithoutItsFailedWrite) {
  file = open("file");
  const OpenFile other = open("file");
  lose_write_in_background(0);
  EXPECT_EQ(world.run(other->status(), 60s).value().size, 0U);
  EXPECT_FALSE(world.run(file->status(), 60s));
  EXPECT_TRUE(world.run(calls().read_file("file"), 60s));
  EXPECT_FALSE(world.run(file->sync(), 60s));
  EXPECT_EQ(world.run(file->status(), 60s).value().size, 0U);
}

TEST_F(LostWrites, AnotherReaderCachesNoPageWithoutAFailedOverwrite) {
  ASSERT_TRUE(world.run(create("file"), 60s));
  const OpenFile other = open("file");
  lose_write_in_background(offset);
  EXPECT_FALSE(world.run(other->read(offset, kPageSize), 60s));
  EXPECT_FALSE(world.run(file->read(offset, kPageSize), 60s));
  EXPECT_FALSE(world.run(file->sync(), 60s));
  EXPECT_TRUE(world.run(other->read(offset, kPageSize), 60s));
}

TEST_F(LostWrites, PagesThatAFencedHandleRefusesAreLostForLaterWriters) {
  ASSERT_TRUE(world.run(create("file"), 60s));
  lock(*file, 0);
  fence("file");
  expect_later_writer_to_lose_pages();
}

TEST_F(LostWrites, TheWalIndexKeepsItsLatestBytes) {
  ASSERT_TRUE(world.run(create("db-shm"), 60s));
  lock(*file, WalIndex::kUserByte);
  lose_write(true);
  EXPECT_TRUE(read_page().value().view() == page);
}

TEST_F(LostWrites, TheWalIndexKeepsItsSize) {
  file = attach();
  ASSERT_TRUE(world.run(scene.client().set_directory_policy(kTop, {.quota_bytes = 0}), 60s));
  (void)world.run(file->write(offset, page), 60s);
  EXPECT_FALSE(world.run(file->sync(), 60s));
  EXPECT_EQ(world.run(file->status(), 60s).value().size, offset + kPageSize);
  EXPECT_TRUE(read_page().value().view() == page);
}

TEST_F(LostWrites, AnUnsyncedCommitFailsLaterConnections) {
  expect_errors_until_all_have_closed("db-wal", WalIndex::kWriterByte);
}

TEST_F(LostWrites, APartialCheckpointFailsLaterConnections) {
  expect_errors_until_all_have_closed("db", WalIndex::kCheckpointByte);
}

TEST_F(LostWrites, ALostCheckpointDoesNotReadAsTheEndOfTheDatabase) {
  file = open("db");
  const OpenFile index = attach();
  ASSERT_TRUE(world.run(file->write(offset, page), 60s));
  lock(*index, WalIndex::kCheckpointByte, true);
  ASSERT_TRUE(world.run(scene.client().set_directory_policy(kTop, {.quota_bytes = 0}), 60s));
  world.run_for(5s);
  EXPECT_EQ(world.run(file->status(), 60s).value().size, offset + kPageSize);
  const Result<std::string> read = world.run(file->read(offset, kPageSize), 60s);
  ASSERT_FALSE(read);
  EXPECT_EQ(mount::errno_of(read.error(), mount::Call::data), ESTALE);  // SQLite takes EIO for corruption
}

TEST_F(LostWrites, ACommitWhoseSyncFailsLeavesTheWalUsable) {
  ASSERT_TRUE(world.run(create("db-wal"), 60s));
  const OpenFile index = attach();
  ASSERT_TRUE(world.run(file->write(0, page), 60s));
  lock(*index, WalIndex::kWriterByte, true);
  const OpenFile checkpointer = open("db-wal");
  ASSERT_TRUE(world.run(checkpointer->sync(), 60s));
  lose_write(false);
  lock(*index, WalIndex::kWriterByte, true);
  EXPECT_TRUE(read_page());
  const OpenFile later = open("db-wal");
  EXPECT_TRUE(world.run(later->sync(), 60s));
}

}  // namespace
}  // namespace gfs::sim::mounts
