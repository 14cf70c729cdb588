// A log that an earlier release wrote replays to the events that this release reported, at the same positions.
#include <gtest/gtest.h>

#include "base/encoding/hash64.h"
#include "master/state/event_builder.h"
#include "tests/master/random_ops.h"

namespace gfs::master {
namespace {

// After a change to RandomOps, compute the expected values with the master of 0.4.0.
TEST(ReleasedEvents, ALogOfLevelSixGivesTheSameEvents) {
  std::uint64_t count = 0, digest = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) {
    MasterState state;
    EventBuilder builder(state);
    RandomOps ops(seed, 2 + seed % 3);
    ops.with_mounts().as_released();
    for (int i = 0; i < 1000 && state.names().inodes().size() < 1000; ++i) {
      const Op op = ops.next(state);
      if (level_of(op.body) > 6 || std::holds_alternative<SetCursorOp>(op.body)) continue;
      state.apply(op);
      for (const bus::Event& one : builder.take()) {
        const std::string text = fmt::format("{} {} {} {} {} {} {} {} {} {} {} {} {} {}", digest, one.position().text(),
                                             one.time_ms, one.kind, one.path, one.target, one.inode, one.parent,
                                             one.target_parent, one.size, one.replicas, one.reason, one.by, one.mount);
        digest = hash64(text.data(), text.size());
        ++count;
      }
    }
  }
  EXPECT_EQ(count, 5834u);
  EXPECT_EQ(digest, 12074070865738877828u);
}

}  // namespace
}  // namespace gfs::master
