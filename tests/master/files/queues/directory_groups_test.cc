// Which changes of the namespace give jobs to a group on a directory, and what becomes of them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "master/state/queues/arrivals.h"
#include "tests/master/random_ops.h"
#include "tests/master/through_checkpoint.h"

namespace gfs::master {
namespace {

using bus::Fate;
using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

class DirectoryGroupTest : public testing::Test {
 protected:
  static constexpr WallMs kLease = 1000;

  DirectoryGroupTest() {
    run(SetLevelOp{kLevel});
    run(MakeDirectoryOp{"/out"});
    inbox = run(MakeDirectoryOp{"/in"}).info.inode;
  }

  // Each op is followed by a restart from a checkpoint.
  Decision run(OpBody body) {
    const Decision decision = state.apply({{{}, 0, ++time}, std::move(body)});
    EXPECT_TRUE(decision.ok()) << decision.text;
    Result<MasterState> loaded = through_checkpoint(state);
    EXPECT_TRUE(loaded && loaded->dump() == state.dump());
    if (loaded) state = *std::move(loaded);
    return decision;
  }
  InodeId begin(const std::string& path) { return run(CreateFileOp{path, 3}).info.inode; }
  void close(InodeId file) { run(SetSizeOp{file, 10, false, true}); }
  InodeId write(const std::string& path) {
    const InodeId file = begin(path);
    close(file);
    return file;
  }
  TakeFilesOp request() const {
    return {inbox, "g", member, match, false, time + 1 + kLease, {}, next, 0, has_rules, rules, has_rules};
  }
  const DirectoryGroup& group() const { return *state.directory_groups().find({inbox, "g"}); }

  std::vector<std::string> take(std::uint32_t count = 100) {
    TakeFilesOp op = request();
    op.count = count;
    run(op);
    run(op);  // a repeat takes nothing more
    std::vector<std::string> paths;
    for (const InodeId file : group().held_by(member, {next, UINT64_MAX})) {
      paths.push_back(covered_path(state.names(), inbox, group(), file));
      latest = group().jobs().at(file);
    }
    next += paths.size();
    return paths;
  }
  void settle_all(Fate fate, std::uint64_t wait_ms = 0) {
    TakeFilesOp op = request();
    op.settled = {{{0, next}, fate, latest.tries, wait_ms}};
    run(op);
  }
  std::vector<std::string> work() {
    std::vector<std::string> paths = take();
    settle_all(Fate::done);
    return paths;
  }

  MasterState state;
  WallMs time = 1000;
  InodeId inbox;
  ClientId member{.bytes = {1}};
  std::string match;
  bool has_rules = false;  // and removes its inputs
  bus::GroupRules rules;
  std::uint64_t next = 1;
  FileJob latest;
};

TEST_F(DirectoryGroupTest, ANewGroupBeginsWithTheCompleteFiles) {
  run(MakeDirectoryOp{"/in/sub"});
  run(MakeDirectoryOp{"/in/.hidden"});
  for (const char* path : {"/in/a", "/in/sub/b", "/in/.c", "/in/.hidden/d", "/out/e"}) write(path);
  run(MakeLinkOp{"/in/link", "a"});
  const InodeId open = begin("/in/open");
  EXPECT_THAT(work(), ElementsAre("/in/a", "/in/sub/b"));
  close(open);
  EXPECT_THAT(work(), ElementsAre("/in/open"));
  EXPECT_THAT(work(), IsEmpty());
}

TEST_F(DirectoryGroupTest, AReplacementWaitsForTheJobOfItsPath) {
  write("/in/a");
  EXPECT_THAT(take(), ElementsAre("/in/a"));
  write("/out/a");
  run(RenameOp{"/out/a", "/in/a", true});
  write("/in/b");
  EXPECT_THAT(take(), ElementsAre("/in/b"));
  EXPECT_GT(group().next_due(), time);
  settle_all(Fate::done);
  EXPECT_THAT(take(), ElementsAre("/in/a"));
  EXPECT_EQ(latest.tries, 1u);
}

TEST_F(DirectoryGroupTest, APostponedJobDoesNotHoldBackNewFiles) {
  write("/in/unreadable");
  EXPECT_THAT(take(1), ElementsAre("/in/unreadable"));
  latest.tries = 0;
  settle_all(Fate::again, 1);
  write("/in/b");
  EXPECT_THAT(take(1), ElementsAre("/in/b"));
}

TEST_F(DirectoryGroupTest, PatternsExcludeTreesAndIgnoreCase) {
  has_rules = true;
  rules = {{"*.jpg", "*.png"}, {"tmp*"}, true};
  run(MakeDirectoryOp{"/in/TMP"});
  for (const char* path : {"/in/a.JPG", "/in/b.png", "/in/c.txt", "/in/tmp.jpg", "/in/TMP/d.jpg"}) write(path);
  EXPECT_THAT(work(), ElementsAre("/in/a.JPG", "/in/b.png"));
  run(RenameOp{"/in/TMP", "/in/day"});
  EXPECT_THAT(work(), ElementsAre("/in/day/d.jpg"));
}

TEST_F(DirectoryGroupTest, AReleasedGroupAcceptsItsLastPattern) {
  match = "*.png";
  for (const char* path : {"/in/a.jpg", "/in/b.png"}) write(path);
  take(0);
  has_rules = true;
  rules = {{"*.jpg", "*.png"}};
  EXPECT_THAT(work(), ElementsAre("/in/b.png"));
  rules.ignore_case = true;
  EXPECT_FALSE(precheck(state, request()));
}

TEST_F(DirectoryGroupTest, AFileSettlesWhenItsDeadWritersClaimLapses) {
  has_rules = true;
  rules.settle_ms = 1000;
  take(0);
  run(ClaimFileOp{{begin("/in/a"), 7}});
  time += bus::ClaimFile::kLastsMs;
  EXPECT_THAT(take(), IsEmpty());
  run(LapseClaimsOp{});
  EXPECT_THAT(take(), IsEmpty());
  time += 1000;
  EXPECT_THAT(take(), ElementsAre("/in/a"));
}

TEST_F(DirectoryGroupTest, OnlyTheProcessedVersionIsRemoved) {
  has_rules = true;
  const std::vector<InodeId> files{write("/in/same"), write("/in/grown"), write("/in/opened"), write("/in/dead")};
  take();
  run(SetSizeOp{files[1], 20});
  run(ClaimFileOp{{files[2], 7}});
  TakeFilesOp gives_up = request();
  gives_up.settled = {{.range = {4, 5}, .dead = true}};
  run(gives_up);
  settle_all(Fate::done);
  EXPECT_EQ(run(RemoveProcessedOp{files}).files, 1u);
  EXPECT_FALSE(state.names().find("/in/same"));
  EXPECT_EQ(group().marked(DirectoryGroup::Mark::appended).size(), 1u);
  EXPECT_EQ(run(RetryFilesOp{{inbox, "g", {"/in/opened"}}}).files, 1u);
  EXPECT_THAT(work(), ElementsAre("/in/dead"));
}

TEST_F(DirectoryGroupTest, ARemovedInputIsBarredWhileItIsInTheTrash) {
  has_rules = true;
  const std::vector<InodeId> files{write("/in/restored"), write("/in/purged")};
  work();
  run(RemoveProcessedOp{files, 60'000});
  EXPECT_EQ(state.apply({{}, SetSizeOp{files[0], 11}}).code, Code::not_found);
  EXPECT_EQ(state.apply({{}, SetSizeOp{files[0], 10, true}}).code, Code::not_found);
  EXPECT_EQ(state.apply({{}, TruncateOp{.inode = files[0]}}).code, Code::not_found);
  run(SetSizeOp{files[0], 10, false, true});
  run(RestoreOp{files[0], "/out/restored"});
  run(SetSizeOp{files[0], 11});
  time += 60'000;
  run(PurgeOp{10});
  EXPECT_EQ(state.names().trash().barred().size(), 0u);
}

TEST_F(DirectoryGroupTest, AFileThatLeftItsJobsPathIsNotRemoved) {
  has_rules = true;
  const InodeId file = write("/in/a");
  take();
  run(RenameOp{"/in/a", "/in/b"});
  settle_all(Fate::done);
  EXPECT_EQ(removable_name(state, file), InodeId());
  EXPECT_THAT(work(), ElementsAre("/in/b"));
  EXPECT_EQ(removable_name(state, file), file);
}

TEST_F(DirectoryGroupTest, AFileThatWasOpenBeforeItsGroupWaitsForItsClose) {
  has_rules = true;
  rules.settle_ms = 1000;
  const InodeId file = begin("/in/a");
  time += 5000;
  EXPECT_THAT(take(), IsEmpty());
  close(file);
  time += 1000;
  EXPECT_THAT(take(), ElementsAre("/in/a"));
}

TEST_F(DirectoryGroupTest, ARewriteEndsWithItsLastWriter) {
  const InodeId file = write("/out/a");
  for (const std::uint64_t writer : {7u, 9u}) run(ClaimFileOp{{file, writer, 0}});
  for (const std::uint64_t writer : {7u, 9u}) {
    EXPECT_TRUE(write_state(state, file, time).rewritten);
    run(SetSizeOp{.inode = file, .complete = true, .writer = writer});
  }
  run(ClaimFileOp{{file, 7, 10}});
  EXPECT_FALSE(write_state(state, file, time).rewritten);
}

TEST_F(DirectoryGroupTest, AGroupFromNowLeavesOutExistingFiles) {
  write("/in/old");
  TakeFilesOp op = request();
  op.from_now = true;
  run(op);
  write("/in/new");
  EXPECT_THAT(work(), ElementsAre("/in/new"));
}

TEST_F(DirectoryGroupTest, OnlyRenamesIntoTheGroupAreArrivals) {
  match = "*.jpg";
  for (const char* path : {"/in/a.jpg", "/in/.b.jpg", "/in/c.part", "/out/d.jpg"}) write(path);
  EXPECT_THAT(work(), ElementsAre("/in/a.jpg"));
  run(RenameOp{"/in/a.jpg", "/in/moved.jpg", true});
  run(RenameOp{"/in/.b.jpg", "/in/b.jpg"});
  run(RenameOp{"/in/c.part", "/in/c.jpg"});
  run(RenameOp{"/out/d.jpg", "/in/d.jpg"});
  EXPECT_THAT(work(), ElementsAre("/in/b.jpg", "/in/c.jpg", "/in/d.jpg"));
  write("/out/e.jpg");
  write("/out/f.txt");
  const InodeId open = begin("/out/g.jpg");
  run(RenameOp{"/out", "/in/tree"});
  EXPECT_THAT(work(), ElementsAre("/in/tree/e.jpg"));
  run(RenameOp{"/in/tree", "/in/renamed"});
  close(open);
  EXPECT_THAT(work(), ElementsAre("/in/renamed/g.jpg"));
}

TEST_F(DirectoryGroupTest, AWaitingFileIsFollowedOrDropped) {
  (void)take();
  run(MakeDirectoryOp{"/in/sub"});
  for (const char* path : {"/in/renamed", "/in/removed", "/in/moved", "/in/sub/x"}) write(path);
  const InodeId rewritten = write("/in/rewritten");
  run(RenameOp{"/in/renamed", "/in/current"});
  const InodeId item = run(RemoveOp{"/in/removed", false, 5000}).info.inode;
  run(RenameOp{"/in/moved", "/out/moved"});
  run(RemoveOp{"/in/sub", true, 0});
  run(TruncateOp{"/in/rewritten", rewritten});
  EXPECT_EQ(group().waiting().size(), 1u);
  EXPECT_THAT(work(), ElementsAre("/in/current"));
  run(RestoreOp{item, "/in/restored"});
  close(rewritten);
  EXPECT_THAT(work(), UnorderedElementsAre("/in/restored", "/in/rewritten"));
}

TEST_F(DirectoryGroupTest, NewContentWaitsForTheRunningJobAndHasAnotherId) {
  const InodeId file = write("/in/a");
  EXPECT_THAT(take(), ElementsAre("/in/a"));
  const std::uint64_t version = latest.version;
  close(file);
  EXPECT_THAT(take(), IsEmpty());
  settle_all(Fate::again, 60'000);
  EXPECT_THAT(take(), ElementsAre("/in/a")) << "the failure of the old version does not delay the new one";
  EXPECT_EQ(latest.tries, 1u);
  EXPECT_NE(latest.version, version);
}

TEST_F(DirectoryGroupTest, AnExpiredJobComesAloneWithItsId) {
  write("/in/a");
  write("/in/b");
  EXPECT_THAT(take(), ElementsAre("/in/a", "/in/b"));
  const std::uint64_t version = latest.version;
  run(RenameOp{"/in/b", "/in/c"});
  write("/in/new");
  time += kLease;
  member.bytes[0] = 2;
  EXPECT_THAT(take(), ElementsAre("/in/a"));
  EXPECT_THAT(take(), ElementsAre("/in/new")) << "retries and new files take turns";
  EXPECT_THAT(take(), ElementsAre("/in/c"));
  EXPECT_EQ(latest.tries, 2u);
  EXPECT_EQ(latest.version, version);
}

TEST_F(DirectoryGroupTest, ALogIsAJobWhenItIsRotated) {
  const InodeId log = begin("/in/log");
  run(MarkAppendOp{log});
  run(SetSizeOp{log, 100});
  EXPECT_THAT(work(), IsEmpty());
  run(RenameOp{"/in/log", "/in/log.1"});
  EXPECT_THAT(work(), ElementsAre("/in/log.1"));
}

TEST_F(DirectoryGroupTest, ALogInAMovedDirectoryIsOneJob) {
  (void)take();
  run(MarkAppendOp{begin("/out/log")});
  run(RenameOp{"/out", "/in/tree"});
  EXPECT_THAT(work(), ElementsAre("/in/tree/log"));
  run(RenameOp{"/in/tree/log", "/in/tree/done"});
  EXPECT_THAT(work(), IsEmpty());
}

TEST_F(DirectoryGroupTest, AReplacingRenameCompletesOnlyAHiddenFile) {
  (void)take();
  begin("/in/.part");
  begin("/out/open");
  run(RenameOp{"/in/.part", "/in/published", true});
  run(RenameOp{"/out/open", "/in/open", true});
  EXPECT_THAT(work(), ElementsAre("/in/published"));
}

TEST_F(DirectoryGroupTest, RefusesAnotherPatternAndEndsWithItsDirectory) {
  (void)take();
  for (const char* pattern : {"*.jpg", "sub/*", "*.{jpg,png}", ".*"}) {
    match = pattern;
    EXPECT_EQ(state.apply({{}, request()}).code, Code::invalid_argument) << pattern;
  }
  run(RemoveOp{"/in", true, 0});
  EXPECT_THAT(state.directory_groups().all(), IsEmpty());
}

TEST(InodeSetTest, RandomChangesAgreeWithASet) {
  Random random(1);
  InodeSet set;
  std::set<InodeId> model;
  for (int i = 0; i < 5000; ++i) {
    const InodeId id{random.between(1, 1500)}, probe{random.below(1600)};
    if (random.chance(i < 2500 ? 0.5 : 0.01)) {
      set.insert(id, i);
      model.insert(id);
    } else {
      set.erase(id);
      model.erase(id);
    }
    const auto after = model.upper_bound(probe);
    ASSERT_EQ(set.size(), model.size());
    ASSERT_EQ(set.next_after(probe), after == model.end() ? InodeId{} : *after);
    ASSERT_EQ(set.last(), model.empty() ? InodeId{} : *model.rbegin());
  }
}

// A group whose jobs are never taken must always have exactly the files that a new group would find.
TEST(DirectoryGroupModel, RandomOpsKeepTheBacklogExact) {
  std::uint64_t seen = 0;
  for (std::uint64_t seed = 1; seed <= 12; ++seed) {
    MasterState state;
    state.apply({{}, SetLevelOp{kLevel}});
    const InodeId top = seed % 2 == 0 ? Namespace::kRoot : state.apply({{}, MakeDirectoryOp{"/n0"}}).info.inode;
    state.apply({{}, TakeFilesOp{top, "g", {.bytes = {1}}, seed % 3 == 0 ? "" : "n[01]"}});
    RandomOps ops(seed, 3);
    ops.with_mounts();
    for (int i = 0; i < 1200 && state.names().inodes().size() < 500; ++i) {
      const Op op = ops.next(state);
      state.apply(op);
      const DirectoryGroup* group = state.directory_groups().find({top, "g"});
      if (group == nullptr || !is_live(state.names(), top)) break;
      DirectoryGroups none;
      DirectoryGroup expected(group->rules(), 0);
      Arrivals(state.names(), none, 0).add_existing(top, expected);
      seen += expected.waiting().size();
      ASSERT_EQ(group->waiting().size(), expected.waiting().size()) << "seed " << seed << ": " << name_of(op.body);
      for (InodeId file = expected.waiting().next_after({}); file.value != 0;
           file = expected.waiting().next_after(file))
        ASSERT_EQ(group->waiting().next_after(InodeId{file.value - 1}), file) << "seed " << seed;
    }
  }
  EXPECT_GT(seen, 1000u);
}

}  // namespace
}  // namespace gfs::master
