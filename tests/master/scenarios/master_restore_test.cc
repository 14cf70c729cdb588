// An online backup is restored into an empty directory, with all earlier changes and a new log epoch. Orphaned chunks
// are kept, listed, and quarantined on request.
#include <gmock/gmock.h>

#include "base/encoding/crc32c.h"
#include "bus/messages/backup.h"
#include "master/files/backup/backup_file.h"
#include "master/state/epoch.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

using testing::HasSubstr;

class RestoreTest : public ChunksTest {
 protected:
  RestoreTest() { add_servers(3); }

  std::shared_ptr<const Backup> back_up() {
    bus::BeginBackup::Reply begun;
    while (!begun.ready) begun = call(bus::BeginBackup{begun.backup}).value();
    std::string bytes;
    while (true) {
      const bus::ReadBackup::Reply piece = call(bus::ReadBackup{begun.backup, bytes.size()}).value();
      EXPECT_EQ(crc32c(piece.payload.view()), piece.crc);
      if (piece.payload.empty()) break;
      bytes += piece.payload.view();
    }
    EXPECT_EQ(bytes.size(), begun.size);
    const BackupAbout about{begun.cluster, begun.epoch, begun.index, begun.time_ms,
                            begun.program, begun.key,   begun.size};
    return std::make_shared<const Backup>(about, [bytes](std::uint64_t offset) -> Result<Bytes> {
      return Bytes::of(bytes.substr(std::min<std::size_t>(offset, bytes.size()), 1000));
    });
  }

  // As on another machine.
  void empty_directory() {
    restore_directory({});
    auto remove = [](Disk& there) -> Task<> {
      std::vector<Disk::Entry> folders = co_await there.list_names("");
      for (const Disk::Entry& one : folders) co_await there.remove(one.name);
      co_await there.sync_directory("");  // or a power cut brings them back
    };
    std::unique_ptr<Disk> there = world.platter.mount(world.clock);
    ASSERT_TRUE(world.clock.run(remove(*there)));
  }
  Result<> restore(std::shared_ptr<const Backup> backup, bool empty = true) {
    kill_master();
    if (empty) empty_directory();
    settings.restore = std::move(backup);
    Result<> started = start_master();
    settings.restore.reset();
    return started;
  }
  bool everybody_up() {
    return wait(
        [&] { return std::ranges::all_of(servers, [&](const auto& one) { return state_of(one->id) == "up"; }); });
  }
  std::uint64_t epoch() { return call(bus::ClusterStatus{}).value().epoch; }
};

TEST_F(RestoreTest, EverythingBeforeTheBackupIsThere) {
  for (int i = 0; i < 300; ++i) make_file(fmt::format("/a{}", i));
  const std::shared_ptr<const Backup> backup = back_up();
  for (int i = 0; i < 50; ++i) make_file(fmt::format("/b{}", i));
  const Result<> started = restore(backup);
  ASSERT_TRUE(started) << started.error().text();
  EXPECT_EQ(epoch(), 2u);
  EXPECT_TRUE(everybody_up()) << "the servers follow it";
  for (int i = 0; i < 300; ++i) EXPECT_TRUE(call(bus::Stat{fmt::format("/a{}", i)}));
  EXPECT_FALSE(call(bus::Stat{"/b0"}));
  EXPECT_TRUE(call(bus::CreateFile{"/new"}));

  // After a restart and a second restore of the same backup, no number from the lost history is reused.
  kill_master(true);
  ASSERT_TRUE(start_master());
  EXPECT_EQ(epoch(), 2u);
  ASSERT_TRUE(everybody_up());
  ASSERT_TRUE(restore(backup));
  EXPECT_EQ(epoch(), 3u);
  EXPECT_TRUE(everybody_up());
}

TEST_F(RestoreTest, NothingIsRestoredBesideAnotherMaster) {
  const std::shared_ptr<const Backup> backup = back_up();
  servers[1]->other_master = "sim://elsewhere";
  const Result<> started = restore(backup);
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Code::refused);
  EXPECT_THAT(started.error().message, HasSubstr("sim://elsewhere"));
  servers[1]->other_master.clear();
  const Result<> again = restore(backup, false);  // the failed attempt left nothing behind
  EXPECT_TRUE(again) << again.error().text();
}

TEST_F(RestoreTest, MostServersMustSayThatThereIsNoMaster) {
  const std::shared_ptr<const Backup> backup = back_up();
  servers[0]->die();
  servers[1]->die();
  const Result<> started = restore(backup);
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Code::refused);
  EXPECT_THAT(started.error().message, HasSubstr("--master-is-off"));
  Backup known = *backup;
  known.master_is_off = true;
  const Result<> again = restore(std::make_shared<const Backup>(known), false);
  EXPECT_TRUE(again) << again.error().text();
}

TEST_F(RestoreTest, AServerOfAnotherVersionIsNotTakenForDead) {
  Backup backup = *back_up();
  backup.master_is_off = true;
  servers[1]->endpoint().set_protocol(bus::kProtocolVersion - 1);
  const Result<> started = restore(std::make_shared<const Backup>(backup));
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Code::refused);
  EXPECT_THAT(started.error().message, HasSubstr("another version"));
}

TEST_F(RestoreTest, ADirectoryInUseIsRefused) {
  make_file("/a");
  const Result<> started = restore(back_up(), false);
  ASSERT_FALSE(started);
  EXPECT_EQ(started.error().code, Code::refused);
  ASSERT_TRUE(start_master());
  EXPECT_TRUE(call(bus::Stat{"/a"}));
}

TEST_F(RestoreTest, AnInterruptedRestoreBeginsAnew) {
  for (int i = 0; i < 100; ++i) make_file(fmt::format("/a{}", i));
  const std::shared_ptr<const Backup> backup = back_up();
  kill_master();
  empty_directory();
  for (Duration life = 1ms; life < 5s; life = life * 3 / 2) {
    disk = world.platter.mount(world.clock);
    master_bus.emplace(world.network, world.clock, "master");
    settings.format = false;
    settings.restore = backup;
    master = std::make_unique<Master>(world.clock, world.random, *master_bus, *disk, settings);
    std::optional<Result<>> started;
    TaskGroup starting;
    starting.spawn(master->start(), [&](Result<> result) { started = std::move(result); });
    world.clock.run_for(life);
    starting.cancel();
    kill_master(true);
    if (!started) continue;
    if (!*started) ASSERT_THAT(started->error().message, HasSubstr("formatted already"));
    break;
  }
  settings.restore.reset();
  const Result<> started = start_master();
  ASSERT_TRUE(started) << started.error().text();
  EXPECT_TRUE(call(bus::Stat{"/a99"}));
}

TEST_F(RestoreTest, ChunksWithoutANameAreKeptUntilTheirTimeOrAnOrder) {
  const std::shared_ptr<const Backup> backup = back_up();
  const bus::ChunkLayout lost = locate(make_file("/later")).value();
  FakeServer& holder = server(lost.members.front().server);
  ASSERT_TRUE(restore(backup));
  ASSERT_TRUE(everybody_up());
  const bus::ListOrphans::Reply found = call(bus::ListOrphans{holder.id, {}}).value();
  ASSERT_EQ(found.orphans.size(), 1u);
  EXPECT_EQ(found.orphans[0].handle, lost.handle);
  EXPECT_TRUE(found.last);

  holder.followed_ms = to_ms(24h * 29);
  world.clock.run_for(1h);
  EXPECT_TRUE(holder.collected.empty()) << "nobody knows whether it is needed";
  EXPECT_LE(call(bus::ListOrphans{holder.id, {}})->left_ms, to_ms(24h));

  const bus::DropOrphans::Reply dropped = call(bus::DropOrphans{holder.id, found.orphans}).value();
  EXPECT_EQ(dropped.dropped, 1u);
  ASSERT_EQ(holder.collected.size(), 1u);
  EXPECT_TRUE(holder.collected[0].ordered);

  FakeServer& other = server(lost.members.back().server);
  ASSERT_TRUE(other.collected.empty());
  other.followed_ms = to_ms(24h * 30);
  EXPECT_TRUE(wait([&] { return !other.collected.empty(); }, 1h)) << "after 30 days they are garbage";
}

TEST_F(RestoreTest, AnOrderLeavesWhatAFileHas) {
  const bus::ChunkLayout chunk = locate(make_file("/a")).value();
  const std::shared_ptr<const Backup> backup = back_up();
  ASSERT_TRUE(restore(backup));
  ASSERT_TRUE(everybody_up());
  FakeServer& holder = server(chunk.members.front().server);
  EXPECT_TRUE(call(bus::ListOrphans{holder.id, {}})->orphans.empty());
  const bus::DropOrphans::Reply dropped =
      call(bus::DropOrphans{holder.id, {{chunk.handle, chunk.version, chunk.version, 0}}}).value();
  EXPECT_EQ(dropped.kept, 1u);
  EXPECT_TRUE(holder.collected.empty());
}

TEST_F(RestoreTest, OnlyUnfinishedBackupsCountAgainstTheLimit) {
  for (int i = 0; i < 4; ++i) back_up();
  for (int i = 0; i < 4; ++i) ASSERT_TRUE(call(bus::BeginBackup{}));
  EXPECT_EQ(call(bus::BeginBackup{}).error().code, Code::overloaded);
}

}  // namespace
}  // namespace gfs::master
