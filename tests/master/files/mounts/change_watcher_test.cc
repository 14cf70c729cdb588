// A subtree lease is safe only if the state reports every change that a mount could see.
#include <gtest/gtest.h>

#include "master/files/mounts/subtree_changes.h"
#include "master/state/mounts/inode_records.h"
#include "tests/master/random_ops.h"
#include "tests/sanitized.h"

namespace gfs::master {
namespace {

struct RecordedChanges : ChangeWatcher {
  explicit RecordedChanges(const MasterState& watched) : state(watched) {}
  void before_change(InodeId inode, std::uint64_t) override { changed.insert(state.names().resolve(inode)); }
  void before_detach(InodeId, std::uint64_t) override {}
  void before_expiring(InodeId) override {}
  const MasterState& state;
  std::set<InodeId> changed;
};

// The status, version and entries of each inode that has a name.
void describe_tree(const MasterState& state, InodeId id, std::map<InodeId, std::string>& all) {
  const bus::InodeRecord record = record_of(state, id);
  const Inode& inode = *state.names().inode(id);
  const bus::Attributes& given = record.attributes;
  std::string text =
      fmt::format("{} {} {} {} {} {} {} {} {} {}", given.mode, given.uid, given.gid, given.mtime_ms, given.mtime_ns,
                  record.ctime_ns, inode.size, inode.revision + 0, inode.incomplete + 0, inode.appends + 0);
  state.names().list(id, {}, [&](std::string_view name, InodeId child) {
    text += fmt::format(" {}={}", name, child);
    describe_tree(state, child, all);
    return true;
  });
  all[id] = text;
}

TEST(ChangeWatcher, HearsOfEveryVisibleChange) {
  for (std::uint64_t seed = 1; seed <= (kSanitized ? 2 : 30); ++seed) {
    MasterState state;
    RecordedChanges watcher(state);
    state.watch(&watcher);
    state.apply(Op{{}, SetLevelOp{kLevel}});
    RandomOps ops = RandomOps(seed, 3).with_mounts();
    std::map<InodeId, std::string> before;
    for (int i = 0; i < 400; ++i) {
      const Op op = ops.next(state);
      watcher.changed.clear();
      state.apply(op);
      std::map<InodeId, std::string> after;
      describe_tree(state, Namespace::kRoot, after);
      for (const auto& [id, text] : before) {
        ASSERT_TRUE(!after.contains(id) || after.at(id) == text || watcher.changed.contains(id))
            << "seed " << seed << ", op " << op.body.index() << ": " << state.names().name_of(id);
      }
      before = std::move(after);
    }
  }
}

TEST(SubtreeChanges, AMountIgnoresOnlyItsOwnChanges) {
  SubtreeChanges changes({1});
  const InodeId directory{7};
  changes.note(directory, 20, {5}, {});
  EXPECT_EQ(changes.foreign_to(20, directory).stamp, 1u);
  EXPECT_EQ(changes.foreign_to(30, directory).stamp, 5u);
  changes.note(directory, 0, {6}, {});
  changes.note(directory, 20, {7}, {});
  EXPECT_EQ(changes.foreign_to(20, directory).stamp, 6u);
  EXPECT_EQ(changes.foreign_to(30, directory).stamp, 7u);
  EXPECT_EQ(changes.foreign_to(30, InodeId{8}).stamp, 1u);
}

TEST(SubtreeChanges, AForgottenChangeCountsEverywhere) {
  const Instant now{1min};
  for (const Instant quiet_from : {now - 1s, now + 1s}) {
    SubtreeChanges changes({1});
    for (std::uint64_t i = 1; i <= SubtreeChanges::kDirectoriesMax + 1; ++i)
      changes.note(InodeId{i}, 20, {i + 1, quiet_from}, now);
    EXPECT_GE(changes.foreign_to(30, InodeId{9}).stamp, 10u);
    EXPECT_EQ(changes.foreign_to(30, InodeId{9}).quiet_from, quiet_from);
  }
}

}  // namespace
}  // namespace gfs::master
