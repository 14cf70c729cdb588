// Expiry removes the oldest whole files, and only those that its rule makes due.
#include <gtest/gtest.h>

#include "master/files/expiry/expiry_queue.h"
#include "master/files/expiry/open_inodes.h"
#include "master/files/expiry/restore_pause.h"
#include "tests/master/through_checkpoint.h"
#include "tests/sim/environment/sim_executor.h"

namespace gfs::master {
namespace {

class ExpiryTest : public testing::Test {
 protected:
  static constexpr WallMs kMinute = 60'000;

  explicit ExpiryTest(std::uint32_t level = kLevel) {
    run(SetLevelOp{level});
    top = run(MakeDirectoryOp{"/top"}).info.inode;
  }

  Decision run(OpBody body) {
    Op op{{{}, 0, time}, std::move(body)};
    (void)encode_op(op);
    return state.apply(op);
  }
  // Takes a minute.
  InodeId store(const std::string& path) {
    run(MakeDirectoryOp{path.substr(0, path.rfind('/')), true});
    files.push_back(run(CreateFileOp{path, 3}).info.inode);
    run(AllocateChunkOp{files.back(), 0, ChunkHandle{files.back().value}, {server}, server});
    write(files.back());
    time += kMinute;
    return files.back();
  }
  void write(InodeId file) { run(SetSizeOp{.inode = file, .size = 100, .changed = true, .complete = true}); }
  ExpiryQueue scan(std::size_t capacity = 100) {
    ExpiryQueue queue(state, std::bind_front(&OpenInodes::contains, &open), top, capacity, time);
    std::erase_if(files, [this](InodeId file) { return state.names().inode(file) == nullptr; });
    for (const InodeId file : files) queue.add_file(file, time);
    return queue;
  }
  std::uint64_t expire() { return run(scan().plan(time)).files; }
  bool exists(const std::string& path) const { return state.names().find(path).has_value(); }

  MasterState state;
  Random random{1};
  ServerId server = ServerId::random(random);
  SimExecutor clock;
  OpenInodes open{clock};
  WallMs time = 1000;
  InodeId top;
  std::vector<InodeId> files;
};

TEST_F(ExpiryTest, TheOldestFilesGoUntilTheSizeFits) {
  for (const char* path : {"/top/b/1", "/top/a/2", "/top/a/3"}) store(path);
  run(SetExpiryOp{"/top", 0, 300});
  EXPECT_EQ(expire(), 0U);
  run(SetExpiryOp{"/top", 0, 199});
  EXPECT_EQ(expire(), 2U);
  EXPECT_TRUE(exists("/top/a/3"));
  EXPECT_FALSE(exists("/top/b")) << "expiry has left it empty";
}

TEST_F(ExpiryTest, AFileThatIsWrittenAfterThePlanStays) {
  const InodeId file = store("/top/f");
  run(SetExpiryOp{"/top", kMinute, 0});
  const ExpireFilesOp planned = scan().plan(time);
  ASSERT_EQ(planned.files.size(), 1U);
  write(file);
  EXPECT_EQ(run(planned).files, 0U);
  time += kMinute - 1;
  EXPECT_EQ(expire(), 0U);
  time += 1;
  EXPECT_EQ(expire(), 1U);
  EXPECT_TRUE(exists("/top"));
}

TEST_F(ExpiryTest, ALimitThatIsRaisedAfterThePlanApplies) {
  store("/top/f");
  run(SetExpiryOp{"/top", kMinute, 0});
  const ExpireFilesOp planned = scan().plan(time);
  run(SetExpiryOp{"/top", 2 * kMinute, 0});
  EXPECT_EQ(run(planned).files, 0U);
}

TEST_F(ExpiryTest, ExemptFilesAndDirectoriesWithAPolicyStay) {
  for (const char* path : {"/top/.gfs-mirror/f", "/top/.gfs-f", "/top/off/f", "/top/kept/f"}) store(path);
  run(SetSizeOp{.inode = store("/top/open"), .size = 200, .writing = true});
  run(SetExpiryOp{"/top/off", 0, 0});
  run(SetRetentionOp{"/top/kept", kMinute, 0});
  run(SetExpiryOp{"/top", 1, 0});
  time += kMinute;
  EXPECT_EQ(expire(), 1U);
  EXPECT_FALSE(exists("/top/kept/f"));
  EXPECT_TRUE(exists("/top/kept"));
}

TEST_F(ExpiryTest, AnEmptyBucketStays) {
  ASSERT_TRUE(run(CommitFileOp{{.top = "/top/s3", .content = bus::CommitFile::Content::buckets}}).ok());
  store("/top/s3/bucket/day/f");
  run(SetExpiryOp{"/top", 1, 0});
  EXPECT_EQ(expire(), 1U);
  EXPECT_FALSE(exists("/top/s3/bucket/day"));
  EXPECT_TRUE(exists("/top/s3/bucket"));
}

TEST_F(ExpiryTest, AFileFromTheTrashAgesAnew) {
  const InodeId file = store("/top/f");
  run(SetExpiryOp{"/top", kMinute, 0});
  ExpireFilesOp planned = scan().plan(time);
  planned.keep = 10 * kMinute;
  ASSERT_EQ(run(planned).files, 1U);
  ASSERT_TRUE(run(RestoreOp{file, "/top/f"}).ok());
  EXPECT_EQ(expire(), 0U);
}

TEST_F(ExpiryTest, ARestoredTreeKeepsItsOrderAndPassesOnItsNewAge) {
  for (const char* path : {"/top/day/old", "/top/new"}) store(path);
  const InodeId item = run(RemoveOp{"/top/day", true, kMinute}).info.inode;
  ASSERT_TRUE(run(RestoreOp{item, "/top/day"}).ok() && run(RenameOp{"/top/day/old", "/top/old"}).ok());
  run(SetExpiryOp{"/top", 2 * kMinute, 0});
  EXPECT_EQ(expire(), 0U);
  run(SetExpiryOp{"/top", 0, 100});
  EXPECT_EQ(expire(), 1U);
  EXPECT_TRUE(exists("/top/new"));
}

TEST_F(ExpiryTest, AMirrorMissesAnOldFileThatWasMovedInLater) {
  for (const char* path : {"/stage/moved", "/top/copied"}) store(path);
  run(RenameOp{"/stage/moved", "/top/moved"});
  run(SetExpiryOp{"/top", kMinute, 0});
  ExpireFilesOp planned = scan().plan(time);
  planned.mirrors = {{"usb", "/top", time - 1}};
  ASSERT_EQ(run(planned).files, 2U);
  ASSERT_EQ(state.deletions().losses().size(), 1U);
  EXPECT_EQ(state.deletions().losses().begin()->second.files, 1U);
}

TEST_F(ExpiryTest, AGivenOrderIsNeverLaterThanNow) {
  store("/top/copy");
  run(SetAttributesOp{"/top/copy", {.written_ms = INT64_MAX}});
  store("/top/new");
  run(SetExpiryOp{"/top", 0, 100});
  EXPECT_EQ(expire(), 1U);
  EXPECT_TRUE(exists("/top/new"));
}

TEST_F(ExpiryTest, ACommitAfterThePlanKeepsItsDatabase) {
  for (const char* path : {"/top/db", "/top/db-wal"}) store(path);
  run(SetExpiryOp{"/top", kMinute, 0});
  const ExpireFilesOp planned = scan().plan(time);
  write(files.back());
  EXPECT_EQ(run(planned).files, 0U);
}

TEST_F(ExpiryTest, AQueueThatHasRunOutAsksForAScan) {
  for (const char* path : {"/top/1", "/top/2", "/top/3"}) store(path);
  run(SetExpiryOp{"/top", 1, 0});
  ExpiryQueue queue = scan(2);
  EXPECT_EQ(run(queue.plan(time)).files, 2U);
  EXPECT_TRUE(queue.plan(time).files.empty());
  EXPECT_TRUE(queue.needs_scan());
  EXPECT_TRUE(exists("/top/3"));
}

TEST_F(ExpiryTest, AnOpenFileGoesLaterAndNoOtherInItsPlace) {
  open.hold(store("/top/1"), 5s);
  store("/top/2");
  run(SetExpiryOp{"/top", 0, 100});
  EXPECT_EQ(expire(), 0U);
  clock.run_for(5s);
  open.forget_lapsed();
  EXPECT_EQ(expire(), 1U);
  EXPECT_TRUE(exists("/top/2"));
}

TEST_F(ExpiryTest, AFileAboveTheLimitDisplacesNoOthers) {
  for (const char* path : {"/top/1", "/top/2", "/top/large"}) store(path);
  run(SetExpiryOp{"/top", 0, 300});
  ExpiryQueue queue = scan();
  EXPECT_TRUE(queue.plan(time).files.empty());
  run(SetSizeOp{.inode = files.back(), .size = 1000, .writing = true});
  EXPECT_TRUE(queue.plan(time).files.empty());
  EXPECT_TRUE(queue.needs_scan());
  EXPECT_EQ(expire(), 0U) << "it is still being written";
  run(SetSizeOp{.inode = files.back(), .size = 1000, .complete = true});
  EXPECT_EQ(expire(), 1U);
  EXPECT_EQ(expire(), 0U);
  EXPECT_FALSE(exists("/top/large"));
}

struct ExpiryAfterUpgrade : ExpiryTest {
  ExpiryAfterUpgrade() : ExpiryTest(6) {}
};

TEST_F(ExpiryAfterUpgrade, OlderFilesGoFirstBySizeButAgeFromThePolicy) {
  for (const char* path : {"/top/1", "/top/2"}) store(path);
  run(SetLevelOp{7});
  store("/top/new");
  run(SetExpiryOp{"/top", 2 * kMinute, 200});
  EXPECT_EQ(expire(), 1U);
  EXPECT_FALSE(exists("/top/1"));
  time += kMinute;
  EXPECT_EQ(expire(), 1U);
  EXPECT_TRUE(exists("/top/2"));
}

TEST_F(ExpiryTest, ADatabaseIsAsOldAsItsNewestFile) {
  for (const char* path : {"/top/db", "/top/clip", "/top/db-wal"}) store(path);
  run(SetExpiryOp{"/top", 3 * kMinute, 200});
  EXPECT_EQ(expire(), 1U);
  EXPECT_FALSE(exists("/top/clip"));
  time += 2 * kMinute;
  open.hold(files.front(), 0s);
  EXPECT_EQ(expire(), 0U);
  open.forget_lapsed();
  EXPECT_EQ(expire(), 2U);
}

TEST_F(ExpiryTest, OnlyTheConfirmedBytesOfADoubtfulFileCount) {
  store("/top/clip");
  const InodeId image = store("/top/image");
  run(SetSizeOp{.inode = image, .size = 16 * state.chunk_size(), .complete = true});
  run(SetExpiryOp{"/top", 0, 1 << 20});
  DoubtfulFiles doubts;
  doubts.note(state, image);
  EXPECT_TRUE(scan().plan(time, doubts).files.empty());
  ASSERT_EQ(doubts.take_due(state, clock.now()), std::vector{image});
  doubts.note_measured(state, image, 1000, false, clock.now());
  EXPECT_TRUE(scan().plan(time, doubts).files.empty()) << "a server has not answered";
  ASSERT_EQ(doubts.take_due(state, clock.now() + 1min), std::vector{image});
  doubts.note_measured(state, image, state.chunk_size(), true, clock.now());
  EXPECT_EQ(run(scan().plan(time, doubts)).files, 1U);
  EXPECT_TRUE(exists("/top/clip"));
}

TEST_F(ExpiryTest, ASparseFileIsNotTooLargeByItsLength) {
  store("/top/clip");
  const InodeId image = store("/top/image");
  run(SetSizeOp{.inode = image, .size = 16 * state.chunk_size(), .complete = true});
  run(NoteHolesOp{{{ChunkHandle{image.value}, 1000}}, {image}});
  run(SetExpiryOp{"/top", 0, 1100});
  EXPECT_EQ(expire(), 0U);
  run(SetExpiryOp{"/top", 0, 1099});
  EXPECT_EQ(expire(), 1U);
  EXPECT_TRUE(exists("/top/image"));
}

TEST_F(ExpiryTest, ADatabaseNeverOutlivesItsJournal) {
  for (const char* path : {"/top/db-journal", "/top/db"}) store(path);
  run(SetExpiryOp{"/top", 0, 100});
  EXPECT_EQ(expire(), 2U);
  EXPECT_FALSE(exists("/top/db"));
}

TEST_F(ExpiryTest, ThePauseAfterARestoreLastsThreeDaysUnlessDisksFill) {
  bool disks_fill = false;
  RestorePause pause(clock, state, [&] { return disks_fill; });
  EXPECT_FALSE(pause.holds(top));
  ASSERT_TRUE(run(BeginEpochOp{2}).ok());
  pause.note_epoch_age(71h);
  pause.note_epoch_age(1h);  // a new server
  for (const bool full : {true, false}) {
    disks_fill = full;
    EXPECT_EQ(pause.holds(top), !full);
  }
  clock.run_for(1h);
  EXPECT_FALSE(pause.holds(top));
}

TEST_F(ExpiryTest, ACheckpointKeepsRulesAndAges) {
  store("/top/1");
  store("/top/2");
  run(SetExpiryOp{"/top", 2 * kMinute, 1000});
  Result<MasterState> loaded = through_checkpoint(state);
  ASSERT_TRUE(loaded);
  EXPECT_EQ(loaded->dump(), state.dump());
  EXPECT_EQ(loaded->apply({{{}, 0, time}, scan().plan(time)}).files, 1U);
}

}  // namespace
}  // namespace gfs::master
