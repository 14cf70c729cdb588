// A locked schedule continues whatever clients do.
#include <gtest/gtest.h>

#include "tests/master/through_checkpoint.h"

namespace gfs::master {
namespace {

TEST(SnapshotLocks, ALockedScheduleNeedsNoSlotOrQuotaAndSurvivesACheckpoint) {
  MasterState state;
  const auto run = [&state](OpBody body) { return state.apply({{}, std::move(body)}); };
  const InodeId source = run(MakeDirectoryOp{"/d"}).info.inode;
  const auto take = [&](std::string name, WallMs every) {
    return run(BeginCopyOp{.source = "/d", .target = std::move(name), .named = true, .inode = source, .every = every})
               .ok() &&
           run(FinishCopyOp{state.names().pending_copy()->head, "/d"}).ok();
  };
  ASSERT_TRUE(run(LockSnapshotsOp{{.locked = true, .path = "/d", .every_ms = 1000, .keep = 2}}).ok());
  for (std::size_t i = 0; i <= Snapshots::kMax; ++i) ASSERT_EQ(take(std::to_string(i), 0), i < Snapshots::kMax);
  ASSERT_TRUE(run(SetDirectoryPolicyOp{"/", {.quota_files = 1}}).ok());
  ASSERT_TRUE(take("scheduled", 1000));
  EXPECT_TRUE(take("0", 1000) && state.names().find("/.snapshots/0-2")) << "a client has taken its name";

  state = through_checkpoint(state).value();
  EXPECT_EQ(run(RemoveSnapshotOp{"scheduled"}).code, Code::refused);
  EXPECT_EQ(run(SetScheduleOp{"/d", 1000, 1}).code, Code::not_allowed);
  EXPECT_EQ(run(SetScheduleOp{"/d", 0, 0}).code, Code::not_allowed);
  ASSERT_TRUE(run(LockSnapshotsOp{{.path = "/d"}}).ok());
  EXPECT_TRUE(run(RemoveSnapshotOp{"scheduled"}).ok());
}

}  // namespace
}  // namespace gfs::master
