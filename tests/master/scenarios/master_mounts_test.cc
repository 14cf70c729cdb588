// Mounts over the bus: lookups, leases, the recall of tokens, and the fence of a silent mount.
#include "bus/codec/codec.h"
#include "bus/messages/client/inode.h"
#include "bus/messages/client/mount.h"
#include "bus/messages/client/open_pack.h"
#include "bus/messages/events.h"
#include "tests/master/master_fixture.h"

namespace gfs::master {
namespace {

class MasterMountsTest : public ChunksTest {
 protected:
  using Step = bus::MountStep;
  static constexpr bus::FileLock kWhole{.exclusive = true};

  MasterMountsTest() {
    add_servers(3);
    file = make_file("/f");
    for (const std::uint64_t mount : {1u, 2u}) EXPECT_TRUE(call(bus::MountOpen{mount, "host", "/mnt", "/"}));
  }

  Code apply(std::uint64_t mount, Step step, std::uint64_t term = 1) {
    const Result<bus::MountApply::Reply> reply = call(bus::MountApply{mount, term, ++number, {std::move(step)}});
    return reply ? static_cast<Code>(reply->results.at(0).code) : reply.error().code;
  }
  Code lock(std::uint64_t mount, std::uint32_t flags = 0) {
    return apply(mount, {.kind = Step::Kind::lock, .flags = flags, .inode = file, .locks = {kWhole}});
  }
  bus::MountAwaitLock::Reply await_lock(std::uint64_t mount, bool blocking, std::uint32_t wait_ms) {
    return call(bus::MountAwaitLock{mount, file, kWhole, blocking, wait_ms}).value();
  }
  bus::MountWait::Reply renew(std::uint64_t mount, std::uint32_t wait_ms = 0) {
    return call(bus::MountWait{.mount = mount, .term = 1, .wait_ms = wait_ms}).value();
  }
  Result<bus::ChunkLayout> locate_as(std::uint64_t mount, std::uint64_t term) {
    return call(bus::LocateForWrite{.inode = file, .holder = {mount, term}});
  }
  std::size_t sessions() { return call(bus::ListMounts{}).value().mounts.size(); }

  InodeId file;
  std::uint64_t number = 0;
};

TEST_F(MasterMountsTest, ALookupBringsTheRecordAndTheFirstChunks) {
  const bus::ChunkLayout layout = locate(file).value();
  bus::MountLook ask{.inode = Namespace::kRoot, .name = "f", .wants = bus::MountLook::kLayout | bus::MountLook::kSpace};
  const bus::MountLook::Reply found = call(ask).value();
  EXPECT_TRUE(found.writable) << "a new cluster has the newest log level";
  EXPECT_EQ(found.record.inode, file);
  EXPECT_EQ(found.layout.at(0).handle, layout.handle);
  EXPECT_EQ(found.space.free, servers[0]->free);
  ask.known_ctime_ns = found.record.ctime_ns;
  EXPECT_TRUE(call(ask).value().layout.empty());
  ASSERT_TRUE(call(bus::Rename{"/f", "/g"}));
  EXPECT_EQ(call(ask).value().record.inode, InodeId{});
  const bus::MountLook::Reply moved =
      call(bus::MountLook{.inode = file, .names = {{Namespace::kRoot, "g"}, {Namespace::kRoot, "f"}}}).value();
  EXPECT_EQ(moved.moved, 2u);
  EXPECT_GT(moved.stamp, found.stamp);
  make_file("/h");
  const bus::MountList::Reply page = call(bus::MountList{.directory = Namespace::kRoot, .limit = 1}).value();
  EXPECT_EQ(page.entries.at(0).name, "g");
  EXPECT_TRUE(page.more);
}

TEST_F(MasterMountsTest, AMountDoesNotGetItsOwnEvents) {
  for (const std::uint64_t mount : {1u, 2u})
    ASSERT_EQ(apply(mount, {.kind = Step::Kind::set, .inode = file}), Code::ok);
  const bus::ReadEvents ask{.from = bus::ReadFrom::beginning,
                            .filter = {.kinds = {"file.attributes"}, .except_mount = 1}};
  const std::vector<bus::Event> events = bus::decode<bus::EventList>(call(ask).value().payload).value().events;
  ASSERT_EQ(events.size(), 1u);
  EXPECT_EQ(events[0].mount, 2u);
}

TEST_F(MasterMountsTest, ATokenIsRecalledWhileAnotherMountWaits) {
  ASSERT_EQ(lock(1, Step::kToken), Code::ok);
  EXPECT_TRUE(renew(1).recalled.empty());
  const bus::MountAwaitLock::Reply unknown = await_lock(2, false, 100);
  EXPECT_FALSE(unknown.free || unknown.held);
  EXPECT_THAT(renew(1, 5000).recalled, testing::ElementsAre(file));
  ASSERT_EQ(lock(1), Code::ok);
  EXPECT_TRUE(renew(1).recalled.empty());
  EXPECT_TRUE(await_lock(2, false, 5000).held);
  ASSERT_TRUE(call(bus::MountClose{1}));
  EXPECT_TRUE(await_lock(2, true, 5000).free);
}

TEST_F(MasterMountsTest, ASilentMountIsFencedOnlyWhenItsLockIsWanted) {
  ASSERT_EQ(lock(1), Code::ok);
  const bus::ChunkLayout before = locate_as(1, 1).value();
  world.clock.run_for(1min);
  EXPECT_EQ(renew(1).term, 1u);
  EXPECT_TRUE(await_lock(2, true, 5000).held);
  world.clock.run_for(6s);
  ASSERT_TRUE(await_lock(2, false, 5000).free);
  EXPECT_TRUE(last_order(before.primary).frozen);
  EXPECT_EQ(renew(1).term, 2u);
  EXPECT_EQ(lock(1), Code::lease_lost);
  EXPECT_EQ(locate_as(1, 1).error().code, Code::refused);
  EXPECT_EQ(call(bus::LocateForAppend{.inode = file, .holder = {1, 1}}).error().code, Code::refused);
  EXPECT_EQ(call(bus::TruncateInode{file, 0, true, {1, 1}}).error().code, Code::refused);
  ASSERT_EQ(lock(2), Code::ok);
  EXPECT_GT(locate_as(2, 1).value().version, before.version);
}

class ReaderMountTest : public MasterMountsTest {
 protected:
  static constexpr std::uint64_t kReaderMount = 3;

  ReaderMountTest() {
    reader.set_cluster(client->cluster());
    EXPECT_TRUE(as_reader(bus::MountOpen{kReaderMount}));
  }
  template <class M>
  Result<typename M::Reply> as_reader(M ask) {
    return world.clock.run(reader.call(bus::Peer::at(kMasterAddress), std::move(ask), bus::CallOptions{20s}));
  }
  Result<bus::MountApply::Reply> submit(Step step) {
    return as_reader(bus::MountApply{kReaderMount, 1, ++number, {std::move(step)}});
  }
  Result<bus::MountApply::Reply> set_locks(std::vector<bus::FileLock> locks) {
    return submit({.kind = Step::Kind::lock, .flags = Step::kToken, .inode = file, .locks = std::move(locks)});
  }
  // The reader renews its lease, and the writer asks, every second. Returns whether the writer gets its way.
  bool writer_gets_in(Duration within) {
    for (const Instant end = world.clock.now() + within; world.clock.now() < end; world.clock.run_for(1s)) {
      const Result<bus::MountWait::Reply> renewal = as_reader(bus::MountWait{kReaderMount, 1});
      if (renewal && renewal->term == 1) renewed = world.clock.now();
      if (await_lock(1, false, 0).free) return true;
    }
    return false;
  }

  bus::SimBus reader_bus{world.network, world.clock, "reader"};
  bus::Endpoint reader{world.clock, world.random, reader_bus, {.role = bus::kReader, .program = "reader"}};
  Instant renewed;
};

TEST_F(ReaderMountTest, AReaderGetsOnlySharedLocks) {
  EXPECT_EQ(set_locks({kWhole}).error().code, Code::not_allowed);
  EXPECT_EQ(submit({.kind = Step::Kind::set, .inode = file}).error().code, Code::not_allowed);
  EXPECT_FALSE(set_locks({bus::FileLock()}).value().results.at(0).token);
  EXPECT_EQ(lock(1), Code::conflict);
}

TEST_F(ReaderMountTest, AReaderThatKeepsAWriterOutIsFencedAfterItsLease) {
  ASSERT_TRUE(set_locks({bus::FileLock()}));
  EXPECT_FALSE(writer_gets_in(25s));
  ASSERT_TRUE(writer_gets_in(10s));
  EXPECT_GE(world.clock.now() - renewed, 10s) << "the reader may be reading until then";
  EXPECT_EQ(as_reader(bus::MountWait{kReaderMount, 1}).value().term, 2u);
}

TEST_F(ReaderMountTest, AWithheldLeaseEndsEvenIfTheWriterGivesUp) {
  ASSERT_TRUE(set_locks({bus::FileLock()}));
  EXPECT_FALSE(writer_gets_in(23s));
  world.clock.run_for(20s);
  EXPECT_EQ(as_reader(bus::MountWait{kReaderMount, 1}).value().term, 2u);
}

TEST_F(ReaderMountTest, EachLockOfAReaderGetsTheWholeTime) {
  for (int query = 0; query < 3; ++query) {
    ASSERT_TRUE(set_locks({bus::FileLock()}));
    EXPECT_FALSE(writer_gets_in(15s));
    ASSERT_TRUE(set_locks({}));
  }
}

TEST_F(MasterMountsTest, ANewLeaderGivesAFullLease) {
  ASSERT_EQ(lock(1), Code::ok);
  world.clock.run_for(1min);
  restart_master();
  EXPECT_TRUE(await_lock(2, false, 0).held);
}

TEST_F(MasterMountsTest, ANewLeaderCompletesAFence) {
  ASSERT_EQ(lock(1), Code::ok);
  const bus::ChunkLayout before = locate_as(1, 1).value();
  for (auto& one : servers) one->configure_takes = 2s;
  world.clock.run_for(11s);
  EXPECT_FALSE(await_lock(2, true, 500).free);
  for (auto& one : servers) one->configure_takes = {};
  restart_master();
  world.clock.run_for(5s);
  ASSERT_EQ(lock(2), Code::ok);
  EXPECT_GT(locate_as(2, 1).value().version, before.version);
}

TEST_F(MasterMountsTest, AFileThatCannotBeFrozenKeepsOnlyItsOwnLock) {
  const InodeId unreachable = file;
  ASSERT_EQ(lock(1), Code::ok);
  ASSERT_TRUE(locate_as(1, 1));
  file = make_file("/empty");
  ASSERT_EQ(lock(1), Code::ok);
  for (auto& one : servers) one->die();
  EXPECT_EQ(call(bus::MountClose{1, true}).error().code, Code::unavailable);
  EXPECT_EQ(lock(2), Code::ok);
  file = unreachable;
  EXPECT_EQ(lock(2), Code::conflict);
}

TEST_F(MasterMountsTest, AFullTrashSparesLingeringFiles) {
  settings.trash_items = 1;
  restart_master();
  for (const std::string path : {"/a", "/b"}) {
    make_file(path);
    ASSERT_TRUE(call(bus::Remove{path}));
  }
  ASSERT_TRUE(call(bus::Remove{.path = "/f", .now = true}));
  world.clock.run_for(30s);
  EXPECT_EQ(call(bus::ListTrash{}).value().items.size(), 1u);
  EXPECT_TRUE(call(bus::MountLook{file}));
}

TEST_F(MasterMountsTest, ADeepPathDoesNotPreventSnapshots) {
  InodeId directory = Namespace::kRoot;
  for (int depth = 0; depth < 20; ++depth) {
    const Step step{
        .kind = Step::Kind::create, .entry = {directory, std::string(255, 'd')}, .type = FileType::directory};
    directory = call(bus::MountApply{1, 1, ++number, {step}}).value().results.at(0).inode;
  }
  EXPECT_TRUE(call(bus::CreateSnapshot{"/", "s"}, request(1)));
}

TEST_F(MasterMountsTest, AnEvictionFencesAndEndsTheSession) {
  ASSERT_EQ(lock(1, Step::kToken), Code::ok);
  const bus::ChunkLayout before = locate_as(1, 1).value();
  ASSERT_TRUE(call(bus::MountClose{1, true}));
  EXPECT_TRUE(last_order(before.primary).frozen);
  EXPECT_EQ(sessions(), 1u);
  EXPECT_EQ(call(bus::MountClose{1, true}).error().code, Code::not_found);
  EXPECT_EQ(lock(2), Code::ok);
}

TEST_F(MasterMountsTest, AFullTableGivesUpASilentSessionWithoutLocks) {
  ASSERT_EQ(lock(1), Code::ok);
  for (std::uint64_t mount = 3; mount <= MountSessions::kMax; ++mount) ASSERT_TRUE(call(bus::MountOpen{mount}));
  world.clock.run_for(11s);
  ASSERT_TRUE(call(bus::MountOpen{5000}));
  EXPECT_EQ(call(bus::MountWait{2, 1}).error().code, Code::not_found);
  EXPECT_EQ(renew(1).term, 1u);
}

TEST_F(MasterMountsTest, AnOpenFileWithoutANameCanBeTruncated) {
  ASSERT_TRUE(locate(file));
  ASSERT_TRUE(call(bus::Remove{.path = "/f", .now = true}));
  EXPECT_TRUE(call(bus::ListTrash{}).value().items.empty());
  EXPECT_EQ(call(bus::TruncateInode{file, 10}).error().code, Code::not_found);
  EXPECT_EQ(call(bus::TruncateInode{file, 10, true}).value().size, 10u);
}

TEST_F(MasterMountsTest, AClosedPackTakesNoNewPartOfItsOwnFile) {
  const bus::OpenPack::Reply open = call_until_ok(bus::OpenPack{.file = file}).value();
  Step store{.kind = Step::Kind::store, .inode = file, .pack = open.pack, .size = 10};
  ASSERT_EQ(apply(1, store), Code::ok);
  store.base_pack = open.layout.handle;
  store.base_size = store.offset = 10;
  ASSERT_EQ(apply(1, store), Code::ok);
  ASSERT_TRUE(call(bus::OpenPack{.failed = open.pack, .file = file}));
  store.base_offset = 10;
  store.offset = 20;
  EXPECT_EQ(apply(1, store), Code::sealed) << "a copy-on-write may be copying the old part";
}

}  // namespace
}  // namespace gfs::master
