// Which background moves between the disks of a server are worth making.
#include "chunkserver/disks/disk_balance.h"

#include <gtest/gtest.h>

namespace gfs::chunkserver {
namespace {

TEST(DiskBalance, AMoveMustHelpTheSourceAndSpareTheTarget) {
  struct Row {
    const char* name;
    DiskPair disks;  // capacity, free, chunk
    bool moves;
  };
  const Row rows[] = {
      {"an added disk", {{1000, 300, 1}, {1000, 1000, 1}}, true},
      {"nearly equal", {{1000, 300, 1}, {1000, 390, 1}}, false},
      {"a small disk keeps its share", {{1000, 700, 1}, {4000, 3000, 1}}, false},
      {"new chunks would go to the source", {{4000, 2000, 1}, {1000, 1000, 1}}, false},
      {"the source is low", {{1000, 90, 1}, {1000, 150, 1}}, true},
      {"the target would be low", {{1000, 0, 1}, {1000, 109, 1}}, false},
      {"the target would lack four chunks", {{1000, 0, 64}, {1000, 260, 64}}, false},
      {"the disks would swap roles", {{2000, 195, 1}, {1000, 210, 1}}, false},
      {"an unknown capacity", {{0, 0, 1}, {1000, 1000, 1}}, false},
  };
  for (const Row& row : rows) EXPECT_EQ(improves_balance(row.disks, 10), row.moves) << row.name;
}

}  // namespace
}  // namespace gfs::chunkserver
