// Masters refuse to grow before the smallest of them runs out of memory.
#include <gmock/gmock.h>

#include "tests/master/master_group_fixture.h"

namespace gfs::master {
namespace {

TEST_F(MasterGroupTest, TheSmallestMasterLimitsGrowthButNotRemovals) {
  constexpr std::uint64_t kMebibyte = 1 << 20;
  const auto used = std::make_shared<std::uint64_t>(10 * kMebibyte);
  base.measure_heap = [used] { return HeapUse{*used, 1000 * kMebibyte}; };
  make_group(2);
  base.measure_heap = [used] { return HeapUse{*used, 100 * kMebibyte}; };
  ASSERT_TRUE(start(*nodes[2], false, nodes[0]->address));
  ASSERT_TRUE(wait([&] { return voters() == 3; }));
  const auto codes = [&] { return ask(bus::ClusterStatus{}).value().codes; };

  *used = 71 * kMebibyte;
  EXPECT_THAT(codes(), testing::Contains("GFS_MASTER_MEMORY_LOW"));
  ASSERT_TRUE(ask(bus::CreateFile{"/a"}));

  *used = 81 * kMebibyte;
  kill(*nodes[2]);
  EXPECT_THAT(codes(), testing::Contains("GFS_MASTER_MEMORY_FULL"));
  EXPECT_EQ(call(leader()->address, bus::CreateFile{"/b"}).error().code, Code::no_space);
  EXPECT_TRUE(ask(bus::Rename{"/a", "/b"}));
  EXPECT_TRUE(ask(bus::Remove{"/b"}));

  *used = 60 * kMebibyte;
  EXPECT_TRUE(ask(bus::CreateFile{"/c"}));
}

}  // namespace
}  // namespace gfs::master
