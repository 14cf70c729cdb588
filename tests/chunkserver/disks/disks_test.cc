// The disks of a chunkserver fill up, fail and disappear: what the master learns, and which chunks are still served.
#include <gmock/gmock.h>

#include "bus/messages/cluster/garbage_collection.h"
#include "chunkserver/store/chunk_writes.h"
#include "tests/chunkserver/disks/disks_fixture.h"

namespace gfs::chunkserver {
namespace {

using bus::DiskState;
using testing::HasSubstr;
using testing::IsEmpty;

TEST_F(DisksTest, TheJournalDoesNotCarryAWriteIntoAHole) {
  start_with(1, 1);
  const std::string part(std::size_t{2} * kBlockSize, 'p');
  const auto journal_has_part = [&] {
    return std::ranges::any_of(disk(0, 0).files(), [&](const std::string& path) {
      return path.starts_with("journal/") && disk(0, 0).read_now(path).value_or("").contains(part);
    });
  };
  ASSERT_TRUE(configure(1, {0}, true) && write({0}, 1, part.size(), "end") && write({0}, 1, 0, part));
  EXPECT_FALSE(journal_has_part());
}

TEST_F(DisksTest, DisksThatAreReadOnlyAtTheStartKeepTheirChunks) {
  start_with(1, 2);
  make_chunks(0, 1, 4);
  for (const std::size_t i : {0U, 1U}) set_faults(0, i, [](SimDisk::Faults& faults) { faults.read_only = true; });
  start_again();
  ASSERT_TRUE(until_told(1, DiskState::read_only, 5s));
  EXPECT_EQ(last_report().size(), 4u);
  EXPECT_FALSE(configure(2, {0}, false));
  set_faults(0, 1, [](SimDisk::Faults& faults) { faults.read_only = false; });
  EXPECT_TRUE(until_told(1, DiskState::ok, 1min));
  set_faults(0, 0, [](SimDisk::Faults& faults) { faults.read_only = false; });
  world.run_for(10s);
  EXPECT_TRUE(fatal(0)) << "its next start opens the disk for writing";
}

TEST_F(DisksTest, NewChunksGoToTheDiskWithMostRoom) {
  start_with(1, 3);
  disk(0, 1).set_capacity(1ull << 41);
  world.run_for(2s);
  make_chunks(0, 1, 3);
  EXPECT_EQ(on(0, 1, 3).size(), 3u);
  disk(0, 1).set_capacity(1ull << 39);
  disk(0, 2).set_capacity(1ull << 42);
  world.run_for(2s);
  make_chunks(0, 4, 5);
  EXPECT_THAT(on(0, 2, 5), testing::ElementsAre(4, 5));
  world.run_for(2s);
  ASSERT_EQ(master.last_beat.disks.size(), 3u);
  EXPECT_EQ(told(1).name, "disk1");
  EXPECT_EQ(told(1).chunks, 3u);
  EXPECT_EQ(master.last_beat.chunks, 5u);
  // All chunks are found after a restart, whichever disk they are on.
  restart(0);
  for (std::uint64_t i = 1; i <= 5; ++i) {
    chunk = ChunkHandle{i};
    EXPECT_EQ(*read(0, 1), "text " + std::to_string(i));
  }
}

TEST_F(DisksTest, AnotherDiskTakesTheChunksOfOneThatHangs) {
  start_with(1, 2);
  make_chunks(0, 1, 4);
  const std::vector<std::uint64_t> stuck = on(0, 1, 4);
  ASSERT_EQ(stuck.size(), 2u);
  disk(0, 1).device().hang();
  ASSERT_TRUE(until_told(1, DiskState::failed, 2min));
  world.run_for(3s);
  chunk = ChunkHandle{stuck.front()};
  ASSERT_TRUE(configure(2, {0}, true) && write({0}, 2, 0, "new"));
  disk(0, 1).device().release();
  ASSERT_TRUE(until_told(1, DiskState::ok, 2min));
  world.run_for(3s);
  EXPECT_EQ(*read(0, 2), "new");
  EXPECT_THAT(last_report(), testing::ElementsAre(1, 2, 3, 4));
}

TEST_F(DisksTest, C10_ServerWithFullDiskReportsItAndServesReads) {
  start_with(1, 1);
  make_chunks(0, 1, 1);
  disk(0, 0).set_capacity(disk(0, 0).used() + 10000);
  Result<bus::WriteChunk::Reply> full = write({0}, 1, 6, std::string(200000, 'x'));
  ASSERT_FALSE(full);
  EXPECT_THAT(full.error().text(), HasSubstr("no_space"));
  EXPECT_EQ(*read(0, 1), "text 1");
  ASSERT_TRUE(until([&] { return told(0).full; }, 5s));
  EXPECT_EQ(master.last_beat.free, 0u) << "so that the master places chunks elsewhere";
  EXPECT_EQ(told(0).state, DiskState::ok);
  EXPECT_THAT(told(0).reason, testing::Not(IsEmpty()));
  disk(0, 0).set_capacity(1ull << 40);
  ASSERT_TRUE(until([&] { return !told(0).full && master.last_beat.free > 0; }, 10s));
  EXPECT_TRUE(write({0}, 1, 6, std::string(200000, 'x')));
}

TEST_F(DisksTest, C10_FullMemberMakesNoMemberDiffer) {
  start_with(3, 1);
  ASSERT_TRUE(configure(1, {0, 1, 2}, true));
  ASSERT_TRUE(write({0, 1, 2}, 1, 0, "before"));
  disk(2, 0).set_capacity(disk(2, 0).used() + 50000);
  const RequestId id = next_request();
  push(id, 6, std::string(300000, 'x'), {0, 1, 2});
  Result<bus::WriteChunk::Reply> failed = world.run(order(id, 0, 1, 6, std::string(300000, 'x'), 20s));
  ASSERT_FALSE(failed) << "a member without the mutation must not be skipped";
  EXPECT_EQ(failed.error().code, Code::replica_failed);
  EXPECT_EQ(read(2, 1).value_or("").substr(0, 6), "before");
  disk(2, 0).set_capacity(1ull << 40);
  world.run_for(10s);
  ASSERT_TRUE(world.run(order(id, 0, 1, 6, std::string(300000, 'x'), 20s)));
  expect_equal({0, 1, 2});
}

TEST_F(DisksTest, C11_UnreadableSectorIsDamageAndTenMakeDiskReadOnly) {
  start_with(2, 1);
  ASSERT_TRUE(configure(1, {0, 1}, true));
  ASSERT_TRUE(write({0, 1}, 1, 0, std::string(100000, 'x')));
  set_faults(1, 0, [](SimDisk::Faults& faults) { faults.read_error = 1; });
  const Result<std::string> bad = read(1, 1);
  ASSERT_FALSE(bad);
  EXPECT_EQ(bad.error().code, Code::corrupt);
  EXPECT_TRUE(read(0, 1)) << "another replica can serve the read";
  set_faults(1, 0, [](SimDisk::Faults& faults) { faults.read_error = 0; });
  ASSERT_TRUE(until([&] { return !master.damages.empty(); }));
  bus::Configure repair = configuration(2, {0, 1}, false);
  repair.joining = {id_of(1)};
  ASSERT_TRUE(configure(repair));
  EXPECT_TRUE(read(1, 2));
  const ChunkHandle shared = chunk;
  make_chunks(1, 1, 10);
  for (chunk = ChunkHandle{1}; chunk.value <= 10; ++chunk.value) {
    disk(1, 0).set_errors(data_path(chunk), {.read = true});
    (void)read(1, 1);
  }
  chunk = shared;
  const auto read_only = [&] { return master.last_beat.server == id_of(1) && told(0).state == DiskState::read_only; };
  ASSERT_TRUE(until(read_only, 5s));
  EXPECT_GE(told(0).errors, 10u);
  EXPECT_THAT(told(0).reason, HasSubstr("errors within an hour"));
  EXPECT_EQ(master.last_beat.free, 0u);
  set_faults(1, 0, [](SimDisk::Faults& faults) { faults.read_error = 0; });
  const Result<bus::WriteChunk::Reply> refused = write({0, 1}, 2, 0, "new");
  ASSERT_FALSE(refused);
  EXPECT_THAT(refused.error().text(), HasSubstr("errors within an hour"));
  ASSERT_TRUE(until([&] { return !master.member_reports.empty(); }));
  EXPECT_EQ(master.member_reports.back().accused, id_of(1));
  EXPECT_TRUE(master.member_reports.back().confessed) << "so that the master replaces it";
}

TEST_F(DisksTest, C12_NothingIsAcknowledgedAfterFailedSync) {
  for (int power_cut = 0; power_cut < 2; ++power_cut) {
    nodes.clear();
    master.servers.clear();
    start_with(1, 1);
    chunk = ChunkHandle{0xab};
    ASSERT_TRUE(configure(1, {0}, true));
    ASSERT_TRUE(write({0}, 1, 0, std::string(100000, 'a')));
    ASSERT_TRUE(sync(0, 1));
    ASSERT_TRUE(write({0}, 1, 100000, std::string(200000, 'b')));
    set_faults(0, 0, [](SimDisk::Faults& faults) { faults.sync_error = 1; });
    EXPECT_FALSE(sync(0, 1)) << "it must not be acknowledged";
    const std::optional<Error> error = fatal(0);
    ASSERT_TRUE(error) << "the process ends";
    EXPECT_EQ(error->code, Code::read_only);
    set_faults(0, 0, [](SimDisk::Faults& faults) { faults.sync_error = 0; });
    nodes[0]->kill();
    if (power_cut == 1) disk(0, 0).power_cut();
    restart(0);
    Result<bus::InspectChunk::Reply> seen = inspect(0);
    ASSERT_TRUE(seen) << seen.error().text();
    const Result<std::string> got = read(0, 1);
    // Wrong bytes are never returned as good.
    if (got) EXPECT_TRUE(*got == (std::string(100000, 'a') + std::string(200000, 'b')).substr(0, got->size()));
    if (power_cut == 0) EXPECT_TRUE(got && got->size() == 300000);
    if (power_cut == 1) EXPECT_TRUE(!got || seen->suspect) << "it may have lost bytes, and says so";
  }
}

TEST_F(DisksTest, C12_FailedSyncOfSecondDiskEndsTheProcess) {
  start_with(1, 2);
  disk(0, 1).set_capacity(1ull << 41);
  world.run_for(2s);
  make_chunks(0, 1, 1);
  ASSERT_TRUE(lies_on(1, 0, 1));
  set_faults(0, 1, [](SimDisk::Faults& faults) { faults.sync_error = 1; });
  EXPECT_FALSE(sync(0, 1));
  EXPECT_TRUE(fatal(0));
}

TEST_F(DisksTest, C13_ReadOnlyDiskServesReads) {
  start_with(1, 1);
  make_chunks(0, 1, 1);
  const Instant begun = world.now();
  set_faults(0, 0, [](SimDisk::Faults& faults) { faults.read_only = true; });
  ASSERT_TRUE(until_told(0, DiskState::read_only, 5s));
  EXPECT_LT(world.now() - begun, 5s);
  EXPECT_EQ(master.last_beat.free, 0u);
  EXPECT_EQ(*read(0, 1), "text 1");
  EXPECT_FALSE(write({0}, 1, 6, "more"));
  ASSERT_TRUE(until([&] { return !master.member_reports.empty(); }));
  EXPECT_TRUE(master.member_reports.back().confessed);
  EXPECT_FALSE(fatal(0));
  chunk = ChunkHandle{2};
  EXPECT_FALSE(configure(1, {0}, true));
  set_faults(0, 0, [](SimDisk::Faults& faults) { faults.read_only = false; });
  ASSERT_TRUE(until_told(0, DiskState::ok, 10s)) << "found by a probe";
  chunk = ChunkHandle{1};
  EXPECT_EQ(read(0, 1).value_or("").substr(0, 6), "text 1");
  EXPECT_GT(master.last_beat.free, 0u);
}

TEST_F(DisksTest, C13_NewChunksAvoidTheReadOnlyDisk) {
  start_with(1, 2);
  disk(0, 1).set_capacity(1ull << 41);
  set_faults(0, 1, [](SimDisk::Faults& faults) { faults.read_only = true; });
  ASSERT_TRUE(until_told(1, DiskState::read_only, 5s));
  make_chunks(0, 1, 2);
  EXPECT_EQ(on(0, 0, 2).size(), 2u);
  EXPECT_EQ(master.last_beat.free, told(0).free);
}

TEST_F(DisksTest, C14_LostDiskCostsOnlyItsChunks) {
  start_with(1, 2);
  disk(0, 1).set_capacity(1ull << 41);
  world.run_for(2s);
  make_chunks(0, 1, 3);
  disk(0, 0).set_capacity(1ull << 42);
  world.run_for(2s);
  make_chunks(0, 4, 5);
  ASSERT_THAT(on(0, 1, 5), testing::ElementsAre(1, 2, 3));
  const SessionId before = master.last_beat.session;
  const std::size_t reports = master.reports.size();
  set_faults(0, 1, [](SimDisk::Faults& faults) { faults.fail_all = true; });
  ASSERT_TRUE(until_told(1, DiskState::failed, 10s));
  EXPECT_FALSE(fatal(0)) << "the process stays up";
  ASSERT_TRUE(until([&] { return master.reports.size() > reports; }));
  EXPECT_NE(master.reports.back().session, before) << "the master drops what it had learned from orders, too";
  EXPECT_THAT(last_report(), testing::ElementsAre(4, 5));
  chunk = ChunkHandle{4};
  EXPECT_EQ(*read(0, 1), "text 4");
  chunk = ChunkHandle{1};
  EXPECT_EQ(read(0, 1).error().code, Code::not_found);
  make_chunks(0, 6, 6);
  EXPECT_TRUE(lies_on(6, 0, 0));
  EXPECT_EQ(master.last_beat.free, told(0).free);
}

TEST_F(DisksTest, C14_DiskThatNeitherReadsNorWritesIsFailed) {
  start_with(1, 2);
  disk(0, 1).set_capacity(1ull << 41);
  world.run_for(2s);
  make_chunks(0, 1, 2);
  ASSERT_EQ(on(0, 1, 2).size(), 2u);
  break_disk(0, 1);
  ASSERT_TRUE(until_told(1, DiskState::failed, 10s)) << "nobody has to read or write for that";
  EXPECT_THAT(told(1).reason, HasSubstr("neither read nor written"));
  EXPECT_FALSE(fatal(0));
  ASSERT_TRUE(until([&] { return master.reports.back().chunks.empty(); })) << "its replicas do not count";
  start_again();
  ASSERT_TRUE(until_told(1, DiskState::failed, 5s));
  EXPECT_THAT(last_report(), IsEmpty());
  make_chunks(0, 3, 3);
  EXPECT_TRUE(lies_on(3, 0, 0));
}

TEST_F(DisksTest, C14_ServerWhoseDisksAreAllDeadEndsWithoutGoodbye) {
  start_with(1, 2);
  make_chunks(0, 1, 1);
  for (std::size_t number : {1, 0}) break_disk(0, number);
  ASSERT_TRUE(until([&] { return fatal(0).has_value(); }, 10s));
  (void)world.run(nodes[0]->server->stop());
  EXPECT_FALSE(master.leaving_heard) << "else the master waits long for its return";
  EXPECT_EQ(told(0).state, DiskState::failed) << "so that the master can say why it is gone";
}

TEST_F(DisksTest, C14_PromisesOfLostDiskAreKept) {
  start_with(1, 2);
  disk(0, 1).set_capacity(1ull << 41);
  world.run_for(2s);
  ASSERT_TRUE(configure(5, {0}, true));
  set_faults(0, 1, [](SimDisk::Faults& faults) { faults.fail_all = true; });
  ASSERT_TRUE(until_told(1, DiskState::failed, 10s));
  world.run_for(3s);  // the new session has begun
  Result<bus::Configure::Reply> older = configure(4, {0}, true);
  ASSERT_FALSE(older);
  EXPECT_EQ(older.error().code, Code::stale_version) << older.error().text();
}

TEST_F(DisksTest, C14_FailedSyncOfLostDiskCostsOnlyThatDisk) {
  start_with(1, 2);
  disk(0, 1).set_capacity(1ull << 41);
  world.run_for(2s);
  make_chunks(0, 1, 1);
  set_faults(0, 1, [](SimDisk::Faults& faults) { faults.fail_all = true; });
  EXPECT_FALSE(sync(0, 1));
  EXPECT_FALSE(fatal(0));
  EXPECT_TRUE(until_told(1, DiskState::failed, 5s));
}

TEST_F(DisksTest, AResyncMovesAReplicaOffItsFullDisk) {
  start_with(2, 2);
  disk(0, 1).set_capacity(1ull << 41);
  world.run_for(2s);
  ASSERT_TRUE(configure(1, {0, 1}, true) && write({0, 1}, 1, 0, std::string(100000, 'a')));
  ASSERT_TRUE(lies_on(chunk.value, 0, 1));
  ASSERT_TRUE(configure(2, {1}, false));
  for (std::uint64_t i = 0; i < 20; ++i) ASSERT_TRUE(write({1}, 2, 100000 + (i << 20), std::string(1 << 20, 'b')));
  ASSERT_TRUE(write({1}, 2, 0, "new"));
  disk(0, 1).set_capacity(disk(0, 1).used() + (19 << 20));
  world.run_for(1100ms);
  ASSERT_TRUE(lies_on(chunk.value, 0, 1));
  bus::Configure next = configuration(3, {1, 0}, false);
  next.joining = {id_of(0)};
  const Result<bus::Configure::Reply> active = configure(next);
  ASSERT_TRUE(active) << active.error().text();
  EXPECT_TRUE(lies_on(chunk.value, 0, 0));
  expect_equal({0, 1});
}

}  // namespace
}  // namespace gfs::chunkserver
