// Masters start on directories that an earlier version wrote. Their leader writes a backup, and raises the level of the log
// before any other change.
#include "master/migration/level_upgrade.h"

#include <gmock/gmock.h>

#include "master/files/backup/restore.h"
#include "master/log/consensus/vote_file.h"
#include "master/log/recovery/identity.h"
#include "master/state/epoch.h"
#include "tests/master/master_group_fixture.h"

namespace gfs::master {
namespace {

using testing::Contains;
using testing::HasSubstr;

class LevelUpgradeTest : public MasterGroupTest {
 protected:
  static constexpr std::uint32_t kOldLevel = 9;
  static constexpr int kOldDirectories = 2000;  // a checkpoint is then much larger than any other write

  LevelUpgradeTest() {
    base.log_reserve = 4 << 10;
    client->set_cluster(cluster);
  }

  static Task<> write_old_directory(Disk& disk, Random& random, ClusterId cluster, MasterId self,
                                    std::vector<OpBody> bodies) {
    LogStore log(disk, random, {});
    co_await log.format(cluster, 1);
    LogStore::Replay none = [](const LogRecord&) -> Result<> { return {}; };
    co_await log.open(cluster, 1, 0, std::move(none));
    std::vector<std::string> entries;
    for (OpBody& body : bodies) {
      Op op{{{}, 0, 1000}, std::move(body)};
      entries.push_back(encode_op(op));
    }
    (void)co_await log.append(std::move(entries));
    co_await log.mark();  // records that the entries are committed
    VoteFile votes(disk);
    const GroupPlace place{self, {1, MasterId{1}}, 0};
    if (self.value != 0) co_await votes.save(cluster, place);
    const Identity identity{cluster, 1, self.value != 0};
    co_await save_identity(disk, identity);
  }

  void make_old_masters(std::size_t count, std::vector<OpBody> ops = {}) {
    ops.emplace_back(SetLevelOp{kOldLevel});
    for (int i = 0; i < kOldDirectories; ++i) ops.emplace_back(MakeDirectoryOp{fmt::format("/old{}", i)});
    SetMastersOp members;
    for (std::size_t i = 0; i < count; ++i) members.masters.push_back({MasterId{i + 1}, nodes[i]->address});
    if (count > 1) ops.emplace_back(members);
    for (std::size_t i = 0; i < count; ++i) {
      const std::unique_ptr<Disk> disk = nodes[i]->platter.mount(world.clock);
      const MasterId self{count > 1 ? i + 1 : 0};
      ASSERT_TRUE(world.clock.run(write_old_directory(*disk, world.random, cluster, self, ops)));
    }
  }

  static bool has_backup(const Node& node) { return node.platter.read_now(std::string(kUpgradeBackup)).has_value(); }
  static std::shared_ptr<const Backup> backup_of(const Node& node) {
    const std::string file = node.platter.read_now(std::string(kUpgradeBackup)).value();
    const auto read = [file](std::uint64_t offset) -> Result<Bytes> {
      return Bytes::of(file.substr(std::min<std::size_t>(offset, file.size())));
    };
    return verify_backup(read).value();
  }
  // The level that a start from the newest checkpoint would find.
  std::uint32_t stored_level(Node& node) {
    const std::unique_ptr<Disk> disk = node.platter.mount(world.clock);
    CheckpointStore store(world.clock, *disk, world.random);
    const std::vector<std::uint64_t> indices = world.clock.run(store.open()).value();
    if (indices.empty()) return 0;
    return world.clock.run(store.load(indices.front(), cluster, kEpochMax, kChunkSize)).value().level();
  }
  static void fill_disk(Node& node) { node.platter.set_capacity(node.platter.used() + (16 << 10)); }

  const ClusterId cluster = ClusterId::random(world.random);
  Node& first = *nodes[0];
};

TEST_F(LevelUpgradeTest, ANewClusterNeedsNoBackup) {
  client->set_cluster({});
  ASSERT_TRUE(start(first, true));
  ASSERT_TRUE(ask(bus::MakeDirectory{"/new"}));
  kill(first);
  ASSERT_TRUE(start(first, false));
  EXPECT_TRUE(call(first.address, bus::MakeDirectory{"/newer"}));
  EXPECT_FALSE(has_backup(first));
}

TEST_F(LevelUpgradeTest, TheBackupPrecedesEveryChangeAndCanBeRestored) {
  make_old_masters(1);
  ASSERT_TRUE(start(first, false));
  ASSERT_TRUE(ask(bus::MakeDirectory{"/new"}));
  const std::shared_ptr<const Backup> backup = backup_of(first);
  const MasterState old = load_backup(*backup, kChunkSize).value();
  EXPECT_EQ(old.level(), kOldLevel);
  EXPECT_EQ(old.index(), kOldDirectories + 1u);
  world.clock.run_for(3s);
  kill(first);
  EXPECT_EQ(stored_level(first), kLevel) << "an earlier version must refuse this directory";

  Node& other = *nodes[1];
  base.restore = backup;
  ASSERT_TRUE(start(other, false));
  EXPECT_TRUE(ask(bus::MakeDirectory{"/new"}));
  EXPECT_TRUE(has(other.address, "/old0"));
  EXPECT_TRUE(has_backup(other)) << "the restored log is upgraded as well";
}

TEST_F(LevelUpgradeTest, TheEntryThatRaisesTheLevelNamesIt) {
  make_old_masters(1);
  ASSERT_TRUE(start(first, false));
  ASSERT_TRUE(ask(bus::MakeDirectory{"/new"}));
  kill(first);
  std::vector<std::uint32_t> levels;
  const std::unique_ptr<Disk> disk = first.platter.mount(world.clock);
  LogStore log(*disk, world.random, {});
  LogStore::Replay collect = [&levels](const LogRecord& record) -> Result<> {
    const std::uint32_t level = record.op.empty() ? 0 : decode_op(record.op).value().header.level;
    if (level != 0) levels.push_back(level);
    return {};
  };
  ASSERT_TRUE(world.clock.run(log.open(cluster, kEpochMax, kOldDirectories + 1, std::move(collect))));
  EXPECT_THAT(levels, testing::ElementsAre(kLevel));
}

TEST_F(LevelUpgradeTest, AFullDiskChangesNothingUntilItHasSpace) {
  make_old_masters(1);
  fill_disk(first);
  ASSERT_TRUE(start(first, false));
  FakeServer server(world, 1);
  server.live();
  world.clock.run_for(20s);
  const Result<bus::FileInfo> made = call(first.address, bus::MakeDirectory{"/new"});
  ASSERT_FALSE(made);
  EXPECT_EQ(made.error().code, Code::unavailable);
  EXPECT_THAT(made.error().message, HasSubstr("Free space"));
  EXPECT_FALSE(server.registered());
  EXPECT_THAT(call(first.address, bus::ClusterStatus{}).value().codes, Contains("GFS_UPGRADE_UNFINISHED"));

  first.platter.set_capacity(1ull << 40);
  ASSERT_TRUE(ask(bus::MakeDirectory{"/new"}));
  EXPECT_TRUE(wait([&] { return server.registered(); }));
  EXPECT_EQ(backup_of(first)->about.index, kOldDirectories + 1u);
  EXPECT_THAT(call(first.address, bus::ClusterStatus{}).value().codes,
              testing::Not(Contains("GFS_UPGRADE_UNFINISHED")));
}

TEST_F(LevelUpgradeTest, AMasterWhoseServersFollowAnotherWritesNothing) {
  FakeServer server(world, 1);
  server.other_master = "sim://elsewhere";
  server.live();
  make_old_masters(1, {AddServerOp{server.id, server.control, server.data, server.rack}});
  ASSERT_TRUE(start(first, false));
  world.clock.run_for(20s);
  EXPECT_FALSE(has_backup(first));
  EXPECT_THAT(call(first.address, bus::ClusterStatus{}).value().codes, Contains("GFS_OTHER_MASTER"));
}

TEST_F(LevelUpgradeTest, AMasterWithoutAMajorityKeepsItsLevel) {
  make_old_masters(3);
  ASSERT_TRUE(start(first, false));
  world.clock.run_for(20s);
  kill(first);
  EXPECT_FALSE(has_backup(first));
  EXPECT_LT(stored_level(first), kLevel);
}

TEST_F(LevelUpgradeTest, TheNextLeaderCompletesAnInterruptedUpgrade) {
  make_old_masters(3);
  for (std::size_t i = 0; i < 3; ++i) ASSERT_TRUE(start(*nodes[i], false));
  const std::string temporary = std::string(kUpgradeBackup) + ".tmp";
  ASSERT_TRUE(wait([&] { return leader() != nullptr && leader()->platter.read_now(temporary); }));
  Node& interrupted = *leader();
  kill(interrupted);
  ASSERT_TRUE(ask(bus::MakeDirectory{"/new"}));
  EXPECT_EQ(load_backup(*backup_of(*leader()), kChunkSize).value().level(), kOldLevel);
  ASSERT_TRUE(start(interrupted, false));
  world.clock.run_for(10s);
  for (std::size_t i = 0; i < 3; ++i) kill(*nodes[i]);
  EXPECT_FALSE(interrupted.platter.read_now(temporary));
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(stored_level(*nodes[i]), kLevel) << i;
}

TEST_F(LevelUpgradeTest, ALeaderWithAFullDiskHandsOver) {
  make_old_masters(3);
  for (std::size_t i = 0; i < 3; ++i) ASSERT_TRUE(start(*nodes[i], false));
  ASSERT_TRUE(wait([&] { return leader() != nullptr; }));
  Node& full = *leader();
  fill_disk(full);
  ASSERT_TRUE(ask(bus::MakeDirectory{"/new"}, 30s));
  EXPECT_FALSE(has_backup(full));
  EXPECT_TRUE(has_backup(*leader()));
}

}  // namespace
}  // namespace gfs::master
