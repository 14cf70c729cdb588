// The table of open files says when it has missed one.
#include "master/files/expiry/open_inodes.h"

#include <gtest/gtest.h>

#include "tests/sim/environment/sim_executor.h"

namespace gfs::master {
namespace {

TEST(OpenInodesTest, IsIncompleteWhileAFileDoesNotFit) {
  SimExecutor world;
  OpenInodes open(world);
  for (std::uint64_t number = 1; number <= OpenInodes::kMax; ++number) open.hold(InodeId{number}, 1min);
  EXPECT_TRUE(open.is_complete());
  open.hold(InodeId{OpenInodes::kMax + 1}, 10s);
  EXPECT_FALSE(open.is_complete());
  world.run_for(11s);
  EXPECT_TRUE(open.is_complete());
}

}  // namespace
}  // namespace gfs::master
