// A fetch keeps the version that does not get the name. The source is a simulated cluster, and its mirrors are real
// directories.
#include <sys/xattr.h>

#include <filesystem>
#include <fstream>

#include "client_cli/mirror/disk/mirror_disk.h"
#include "client_cli/mirror/fetch/fetch_back.h"
#include "client_cli/mirror/mirror.h"
#include "client_cli/transfer/target/disk_tree.h"
#include "master/files/backup/backup_file.h"
#include "tests/sim/site/operator.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

struct FetchTest : ClusterTest {
  static constexpr const char *kOrder = "user.mirror.gfs.written", *kPosition = "user.mirror.gfs.position";

  void SetUp() override {
    ASSERT_NE(::mkdtemp(disks.data()), nullptr);
    if (::setxattr(disks.c_str(), "user.probe", "1", 1, 0) != 0) GTEST_SKIP() << "needs extended attributes";
    start(3);
    run(filesystem->make_directory("/d"));
  }
  void TearDown() override { (void)transfer::DiskTree().discard(disks); }

  template <class T>
  void run(Task<T> task) {
    const Result<T> done = world.run(std::move(task), 300s);
    ASSERT_TRUE(done) << done.error().message;
  }
  void store(const std::string& name, const std::string& text, WallMs mtime_ms = 1000) {
    run(filesystem->store_small({{"/d/" + name, Bytes::of(text), {true, {.mtime_ms = mtime_ms}}}}));
    world.run_for(1s);
  }
  void back_up() {
    cluster->kill_master();
    restore = [this, backup = cluster->copy_master()] {
      cluster->kill_master();
      run(cluster->put_back_master(backup));
      cluster->adopt_epoch = 0;
      cluster->start_master();
      world.run_for(90s);
    };
    cluster->start_master();
  }

  mirror::Options options(const std::string& disk) {
    return {.name = disk, .source = "/d", .target = disk, .once = true, .warn = [this](const std::string& text) {
              said += text + "\n";
            }};
  }
  std::unique_ptr<transfer::Target> target(const std::string& disk) {
    auto tree = std::make_shared<mirror::MirrorDisk>(disks + "/" + disk);
    (void)tree->identify();
    return transfer::disk_target(node, std::move(tree));
  }
  void copy_to(const std::string& disk) {
    const auto into = target(disk);
    mirror::Mirror mirror(*filesystem, *into, random, options(disk));
    run(mirror.run());
  }
  void copy_a_week_later(const std::string& disk) {
    const auto into = target(disk);
    mirror::MarkerFile file(*into);
    run(file.load());
    file.marker.verified_ms -= to_ms(8 * 24h);
    run(file.save());
    copy_to(disk);
  }
  // Returns the number of entries that have failed.
  std::uint64_t fetch(const std::string& disk) {
    mirror::Totals totals;
    run(mirror::fetch_back(options(disk), *filesystem, *target(disk), totals));
    return totals.failed;
  }

  std::string text(const std::string& name) { return get("/d/" + name).value_or("missing"); }
  std::string on_disk(const std::string& name) {
    std::string line;
    std::getline(std::ifstream(disks + "/" + name), line);
    return line;
  }
  std::string kept(const std::string& name) { return text(".gfs-fetch.kept/" + name); }
  std::int64_t mode(const std::string& name) { return world.run(filesystem->stat("/d/" + name), 60s).value().mode; }
  std::string health() {
    std::string all;
    const bus::Diagnose::Reply reply = world.run(filesystem->diagnose(), 60s).value();
    for (const auto& finding : reply.findings) all += finding.code + " " + finding.text + "\n";
    return all;
  }

  const std::string header = std::string("SQLite format 3").append(1, '\0');
  std::string disks = std::filesystem::temp_directory_path() / "gfs-fetch-XXXXXX", said;
  std::function<void()> restore;
};

TEST_F(FetchTest, AMirrorFindsAPackedFileWhoseEventItHasMissed) {
  for (const char* name : {"ordered", "unordered"}) store(name, "old");
  copy_to("usb");
  const std::string unordered = disks + "/usb/unordered";
  ASSERT_EQ(::removexattr(unordered.c_str(), kOrder), 0);  // as 0.6.0 has copied it
  for (const char* name : {"ordered", "unordered"}) store(name, "new");
  ASSERT_TRUE(world.run(filesystem->stat("/d/unordered"), 60s).value().packed);
  run(filesystem->set_attributes("/d/unordered", {.mode = 0600}));  // must not give the old bytes the new order
  run(filesystem->remove_cursor(mirror::cursor_name("usb")));
  copy_to("usb");
  EXPECT_EQ(on_disk("usb/ordered"), "new");

  ASSERT_EQ(::removexattr((disks + "/usb/ordered").c_str(), kOrder), 0);
  copy_a_week_later("usb");
  EXPECT_EQ(on_disk("usb/unordered"), "new");
  EXPECT_GT(::getxattr((disks + "/usb/ordered").c_str(), kOrder, nullptr, 0), 0) << "an equal copy gets the order";
}

TEST_F(FetchTest, AMirrorFindsAPackedReplacementWithTheSameOrder) {
  const bus::Attributes same{.mtime_ms = 1000, .written_ms = 5000};
  run(filesystem->store_small(
      {{"/d/file", Bytes::of("old"), {true, same}}, {"/next", Bytes::of("new"), {true, same}}}));
  copy_to("usb");
  run(filesystem->rename("/next", "/d/file", true));
  run(filesystem->remove_cursor(mirror::cursor_name("usb")));
  copy_a_week_later("usb");
  EXPECT_EQ(on_disk("usb/file"), "new");
}

TEST_F(FetchTest, TheScanAfterARestoreLeavesANewerPackedCopy) {
  store("file", "old");
  back_up();
  store("file", "new");
  copy_to("usb");
  restore();
  copy_to("usb");
  EXPECT_EQ(on_disk("usb/file"), "new");
}

TEST_F(FetchTest, AReplacedVersionIsKeptAndNamedByHealth) {
  store("file", "old");
  store("db", header + "old");
  store("db-journal", "old journal");
  run(filesystem->make_link("/d/link", "file", {}));
  back_up();
  store("file", "new");
  store("db", header + "new");
  run(filesystem->make_link("/d/link", "db", {.replace = true}));
  copy_to("usb");
  restore();
  EXPECT_EQ(fetch("usb"), 0U) << said;
  EXPECT_EQ(text("file") + text("link"), "new" + header + "new");
  EXPECT_EQ(kept("1/file") + kept("1/link"), "oldold");
  EXPECT_EQ(kept("1/db") + kept("1/db-journal"), header + "oldold journal");
  EXPECT_EQ(mode(".gfs-fetch.kept"), 0700);
  cluster->kill_master();
  cluster->start_master();
  EXPECT_TRUE(health().contains("GFS_FILES_IN_DOUBT a fetch has kept other versions of files in /d/.gfs-fetch.kept"));
  copy_to("next");
  EXPECT_FALSE(std::filesystem::exists(disks + "/next/.gfs-fetch.kept"));
  run(filesystem->rename("/d", "/moved"));
  EXPECT_TRUE(health().contains("files in /moved/.gfs-fetch.kept"));
  run(filesystem->remove("/moved/.gfs-fetch.kept", true));
  EXPECT_FALSE(health().contains(".gfs-fetch.kept"));
}

TEST_F(FetchTest, ACopyThatLosesIsKeptOnce) {
  store("file", "old", 9000);
  copy_to("usb");
  store("file", "new");
  for (int round = 0; round < 2; ++round) EXPECT_EQ(fetch("usb"), 0U) << said;
  EXPECT_EQ(text("file") + kept("1/file") + kept("2/file"), "newoldmissing");
}

TEST_F(FetchTest, NothingIsKeptOfAPrefix) {
  ASSERT_TRUE(put("/d/grown", "one"));
  back_up();
  copy_to("usb");
  ASSERT_TRUE(put("/d/grown", "one two"));
  world.run_for(2min);
  restore();
  EXPECT_EQ(fetch("usb"), 0U) << said;
  EXPECT_EQ(text("grown"), "one two");
  EXPECT_FALSE(health().contains("GFS_FILES_IN_DOUBT")) << said;
}

TEST_F(FetchTest, APositionThatLagsDoesNotLetAnOlderMirrorWin) {
  back_up();
  store("file", "one", 3000);
  copy_to("newer");
  const std::string marker = disks + "/newer/.gfs-mirror";
  std::string position(100, '\0');
  position.resize(static_cast<std::size_t>(::getxattr(marker.c_str(), kPosition, position.data(), position.size())));
  store("file", "two", 2000);
  copy_to("older");
  store("file", "six", 1000);
  copy_to("newer");
  ASSERT_EQ(::setxattr(marker.c_str(), kPosition, position.data(), position.size(), 0), 0);
  restore();
  for (const char* disk : {"newer", "older"}) EXPECT_EQ(fetch(disk), 0U) << said;
  EXPECT_EQ(text("file") + kept("1/file"), "sixtwo");
}

TEST_F(FetchTest, AnOlderMirrorDoesNotDisplaceWritesThatANewerOneHas) {
  ASSERT_TRUE(put("/d/file", "old"));
  world.run_for(1min);
  ASSERT_TRUE(world.run(fetch_backup(*filesystem, false), 60s));
  back_up();
  for (const std::string disk : {"mid", "new"}) {
    world.run_for(1min);
    ASSERT_TRUE(put("/d/file", disk));
    copy_to(disk);
  }
  world.run_for(2min);
  restore();
  EXPECT_EQ(fetch("new"), 0U) << said;
  EXPECT_EQ(fetch("mid"), 0U) << said;
  EXPECT_EQ(text("file") + kept("1/file"), "newmid") << said;
  EXPECT_TRUE(said.contains("another mirror has shown it to be newer")) << said;
}

TEST_F(FetchTest, MirrorsWithoutOrdersAreRankedByPosition) {
  back_up();
  for (const auto& [disk, mtime_ms] : {std::pair<std::string, WallMs>("older", 2000), {"newer", 1000}}) {
    store("file", disk, mtime_ms);
    copy_to(disk);
    ASSERT_EQ(::removexattr(fmt::format("{}/{}/file", disks, disk).c_str(), kOrder), 0);
  }
  restore();
  for (const char* disk : {"older", "newer", "older"}) EXPECT_EQ(fetch(disk), 0U) << said;
  EXPECT_EQ(text("file") + text("file.restored-1"), "newerolder") << "the mtimes contradict the positions";
  EXPECT_TRUE(said.contains("newer by mtime, so compare the two")) << said;
}

TEST_F(FetchTest, CommitsRankDatabasesWithoutOrdersWhoseMtimesAreClose) {
  const auto database = [this](char commits) { return header + std::string(11, '\0') + commits + "rest"; };
  back_up();
  for (const auto& [disk, commits, mtime_ms] :
       {std::tuple<std::string, char, WallMs>("older", '1', 2000), {"newer", '2', 1000}}) {
    store("db", database(commits), mtime_ms);
    copy_to(disk);
    ASSERT_EQ(::removexattr(fmt::format("{}/{}/db", disks, disk).c_str(), kOrder), 0);  // as 0.6.0 has copied it
  }
  restore();
  for (const char* disk : {"older", "newer", "older"}) EXPECT_EQ(fetch(disk), 0U) << said;
  EXPECT_EQ(text("db"), database('2')) << said;
}

TEST_F(FetchTest, AnOrderIsNotComparedWithTheMtimeOfAFetchedFile) {
  back_up();
  store("file", "older", 1000);
  copy_to("older");
  store("file", "newer", 2000);
  copy_to("newer");
  ASSERT_EQ(::removexattr((disks + "/newer/file").c_str(), kOrder), 0);  // as 0.6.0 has copied it
  restore();
  for (const char* disk : {"newer", "older"}) EXPECT_EQ(fetch(disk), 0U) << said;
  EXPECT_EQ(text("file") + kept("1/file"), "newerolder") << said;
}

TEST_F(FetchTest, OnlyAModeFromAnEarlierFetchIsReplaced) {
  for (const char* name : {"fetched", "chosen"}) store(name, "text");
  back_up();
  for (const auto& [disk, bits] : {std::pair("older", 0640), {"newer", 0660}}) {
    for (const std::string name : {"fetched", "chosen"}) run(filesystem->set_attributes("/d/" + name, {.mode = bits}));
    copy_to(disk);
  }
  restore();
  EXPECT_EQ(fetch("older"), 0U) << said;
  world.run_for(1s);
  run(filesystem->set_attributes("/d/chosen", {.mode = 0600}));
  world.run_for(1s);
  for (const char* disk : {"newer", "older"}) EXPECT_EQ(fetch(disk), 0U) << said;
  EXPECT_EQ(mode("fetched"), 0660);
  EXPECT_EQ(mode("chosen"), 0600);
}

TEST_F(FetchTest, VersionsThatDoNotFitStayAsTheyAreUntilTheNextFetch) {
  const std::string large(5000, 'x');
  store("file", "old");
  store("db", header + "old");
  store("db-journal", "old journal");
  back_up();
  store("file", large);
  store("db", header + large);
  copy_to("usb");
  restore();
  run(filesystem->set_directory_policy("/d", {.quota_bytes = 1000}));
  EXPECT_EQ(fetch("usb"), 2U) << said;
  EXPECT_EQ(text("file") + text("db") + text("db-journal"), "old" + header + "oldold journal");
  EXPECT_FALSE(health().contains("GFS_FILES_IN_DOUBT")) << "nothing is kept";
  run(filesystem->set_directory_policy("/d", {}));
  EXPECT_EQ(fetch("usb"), 0U) << said;
  EXPECT_TRUE(text("file") + text("db") == large + header + large) << said;
}

struct FetchQuotaTest : FetchTest {
  FetchQuotaTest() { plan.trash = 24h; }

  // The quota has room for one version of each file. The first loser fits too, but then the last file does not.
  void fetch_with_quota_on(const std::string& directory) {
    store("a", old_text);
    store("db", header + old_text);
    store("db-journal", "old journal");
    back_up();
    for (const char* name : {"a", "z"}) store(name, new_text);
    store("db", header + new_text);
    copy_to("usb");
    restore();
    run(filesystem->set_directory_policy(directory, {.trash_ms = to_ms(24h), .quota_bytes = 3500}));
    EXPECT_EQ(fetch("usb"), 0U) << said;
    EXPECT_TRUE(text("a") + text("db") + text("z") == new_text + header + new_text + new_text) << said;
  }

  // Returns the paths of the removed files.
  std::string trash() {
    std::string paths;
    const bus::ListTrash::Reply page = world.run(filesystem->trash_page(), 60s).value();
    for (const auto& item : page.items) paths += item.files == 0 ? "" : item.path + " ";
    return paths;
  }

  const std::string old_text = std::string(1000, 'o'), new_text = std::string(1000, 'n');
};

TEST_F(FetchQuotaTest, KeptVersionsMoveToTheRoot) {
  fetch_with_quota_on("/d");
  const auto moved = [this](const std::string& name) { return get("/.gfs-fetch.kept/1/d/1/" + name).value_or(""); };
  EXPECT_TRUE(moved("a") + moved("db") + moved("db-journal") == old_text + header + old_text + "old journal") << said;
  EXPECT_TRUE(health().contains("files in /.gfs-fetch.kept"));
  EXPECT_FALSE(health().contains("/d/.gfs-fetch.kept"));
}

TEST_F(FetchQuotaTest, KeptVersionsGoToTheTrashIfTheRootHasTheQuota) {
  fetch_with_quota_on("/");
  EXPECT_TRUE(said.contains("in the trash")) << said;
  EXPECT_FALSE(trash().empty());
}

TEST_F(FetchQuotaTest, AnOpenFileThatAnOpenCopyReplacesIsInTheTrash) {
  const auto leave_open = [this](const std::string& text) {
    store("next", text);
    run(transfer::cluster_target(*filesystem, "/d")->replace("next", "file", {.incomplete = true}));
  };
  leave_open(old_text);
  back_up();
  leave_open(new_text);
  copy_to("usb");
  restore();
  run(filesystem->set_directory_policy("/", {.trash_ms = to_ms(24h), .quota_bytes = 1500}));
  EXPECT_EQ(fetch("usb"), 0U) << said;
  EXPECT_TRUE(text("file") == new_text) << said;
  EXPECT_EQ(trash(), "/d/file ") << said;
}

TEST_F(FetchQuotaTest, AJournalThatCannotBeKeptLeavesNothingBehind) {
  store("db", header + "old");
  store("db-wal", old_text);
  store("db-shm", "index");
  back_up();
  store("db", header + "new");
  store("db-wal", new_text);
  copy_to("usb");
  restore();
  run(filesystem->set_directory_policy("/d", {.quota_bytes = 1500}));
  EXPECT_EQ(fetch("usb"), 0U) << said;
  EXPECT_TRUE(text("db-wal") == new_text && get("/.gfs-fetch.kept/1/d/1/db-wal").value_or("") == old_text) << said;
}

TEST_F(FetchQuotaTest, KeptVersionsStayIfMovingThemMakesNoRoom) {
  store("a", "old");
  run(filesystem->make_directory("/d/sub"));
  back_up();
  store("a", "new");
  store("sub/large", new_text);
  copy_to("usb");
  restore();
  for (const char* directory : {"/", "/d/sub"}) {
    run(filesystem->set_directory_policy("/", {.quota_bytes = 1'000'000}));
    run(filesystem->set_directory_policy(directory, {.quota_bytes = 500}));
    EXPECT_EQ(fetch("usb"), 1U) << said;
    EXPECT_EQ(kept("1/a"), "old") << said;
    EXPECT_TRUE(health().contains("/d/.gfs-fetch.kept"));
  }
}

TEST_F(FetchQuotaTest, ADatabaseWhoseCopyDoesNotFitKeepsItsName) {
  store("db", header + "old");
  store("db-wal", old_text);
  back_up();
  store("db", header + new_text + new_text);
  copy_to("usb");
  restore();
  for (const auto& [directory, quota] : {std::pair("/", 1500), {"/", 500}, {"/d", 500}}) {
    run(filesystem->set_directory_policy(directory, {.quota_bytes = quota}));
    EXPECT_EQ(fetch("usb"), 1U) << said;
    EXPECT_TRUE(text("db") + text("db-wal") == header + "old" + old_text) << said;
    run(filesystem->set_directory_policy(directory, {}));
  }
  EXPECT_TRUE(said.contains("raise the quota") && !said.contains("trash")) << said;
  EXPECT_EQ(fetch("usb"), 0U) << said;
  EXPECT_EQ(kept("1/db"), header + "old");
}

TEST_F(FetchTest, WithoutATrashAQuotaDestroysNoVersion) {
  store("file", std::string(1000, 'o'));
  back_up();
  store("file", std::string(1000, 'n'));
  copy_to("usb");
  restore();
  run(filesystem->set_directory_policy("/", {.trash_ms = 0, .quota_bytes = 1500}));
  EXPECT_EQ(fetch("usb"), 1U) << said;
  EXPECT_EQ(text("file").front(), 'o');
}

TEST_F(FetchTest, AnUndecidedVersionIsBesideTheNameAndLinked) {
  store("file", "good");
  back_up();
  store("later", "text");
  copy_to("usb");
  const std::string copy = disks + "/usb/file";
  const auto mtime = std::filesystem::last_write_time(copy);
  std::ofstream(copy) << "evil";
  std::filesystem::last_write_time(copy, mtime);
  restore();
  EXPECT_EQ(fetch("usb"), 0U) << said;
  EXPECT_EQ(text("file.restored-1") + kept("1/file"), "goodgood");
  EXPECT_TRUE(health().contains("/d/.gfs-fetch.kept"));
}

}  // namespace
}  // namespace gfs::sim
