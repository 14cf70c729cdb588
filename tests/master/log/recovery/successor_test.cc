// Which copy of its chunk a restored file gets. The restored state has chunk 10.
#include <gtest/gtest.h>

#include "master/files/backup/replica_search.h"
#include "master/state/epoch.h"

namespace gfs::master {
namespace {

struct SuccessorCase {
  std::string name;
  std::vector<std::array<std::uint64_t, 3>> copies;  // handle, parent, root
  std::map<std::uint64_t, std::uint64_t> held;       // versions by handle
  std::uint64_t expected;
};

TEST(Successor, IsTheNewestCopyThatDescendsFromTheKnownChunk) {
  const std::uint64_t of_epoch_two = versions_of(2).next().value;
  const std::vector<SuccessorCase> cases{
      {"no copy", {}, {{10, 3}}, 0},
      {"the last of a chain", {{30, 20, 10}, {20, 10, 10}}, {{10, 3}, {20, 4}, {30, 2}}, 30},
      {"the known chunk is a copy too", {{20, 10, 5}}, {{20, 2}}, 20},
      {"an ancestor", {{8, 5, 5}}, {{8, 4}, {10, 3}}, 0},
      {"the file was written from scratch", {{30, 20, 20}}, {{30, 2}}, 0},
      {"an abandoned copy", {{20, 10, 10}}, {{10, 5}, {20, 1}}, 0},
      {"an unused copy whose parent is gone", {{20, 10, 10}}, {{20, 1}}, 20},
      {"an earlier restore has continued without it", {{20, 10, 10}}, {{10, of_epoch_two}, {20, 2}}, 0},
  };
  for (const SuccessorCase& one : cases) {
    std::vector<bus::ReadOrigins::Copy> copies;
    for (const auto& [handle, parent, root] : one.copies) copies.push_back({{handle}, {1}, 0, {parent}, {root}});
    const auto newest = [&one](ChunkHandle handle) {
      return Version{one.held.contains(handle.value) ? one.held.at(handle.value) : 0};
    };
    EXPECT_EQ(choose_successor({10}, copies, newest).value, one.expected) << one.name;
  }
}

}  // namespace
}  // namespace gfs::master
