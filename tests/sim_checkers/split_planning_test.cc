// Dividing a directory into splits while its files change.
#include <gmock/gmock.h>

#include "client_cli/splits/split_planner.h"
#include "tests/sim_checkers/cluster_fixture.h"

namespace gfs::sim {
namespace {

using SplitPlanning = ClusterTest;

TEST_F(SplitPlanning, ARotationAfterTheListingHidesNoFile) {
  start(3);
  ASSERT_TRUE(put("/z", "new"));
  ASSERT_TRUE(put("/z.1", "older"));
  // The planner waits for these files to be closed before it looks at the logs.
  std::vector<std::shared_ptr<client::File>> files;
  for (int i = 0; i < 16; ++i)
    files.push_back(world.run(filesystem->open(fmt::format("/a{}", i), client::Filesystem::Open::create_new)).value());
  std::optional<std::vector<client::PlannedSplit>> splits;
  TaskGroup planning;
  planning.spawn(client::plan_splits(*filesystem, "/", {}),
                 [&](Result<std::vector<client::PlannedSplit>> planned) { splits = std::move(planned).value(); });
  world.run_for(300ms);
  ASSERT_TRUE(world.run(filesystem->rename("/z.1", "/z.2")));
  ASSERT_TRUE(world.run(filesystem->rename("/z", "/z.1")));
  ASSERT_FALSE(splits);
  for (const std::shared_ptr<client::File>& file : files) ASSERT_TRUE(world.run(file->close()));
  ASSERT_TRUE(world.run_until([&] { return splits.has_value(); }, 10s));
  std::vector<std::pair<std::string, std::uint64_t>> found;
  for (const client::PlannedSplit& one : splits.value_or(std::vector<client::PlannedSplit>()))
    found.emplace_back(one.split.file.path, one.length);
  EXPECT_THAT(found, testing::ElementsAre(testing::Pair("/z", 3), testing::Pair("/z.1", 5)));
}

}  // namespace
}  // namespace gfs::sim
