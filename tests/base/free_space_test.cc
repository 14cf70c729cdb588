// FreeSpace: the order of the purge and warning thresholds, on large and small disks.
#include "base/disk/free_space.h"

#include <gtest/gtest.h>

#include <string>

namespace gfs {
namespace {

constexpr std::uint64_t kMiB = 1 << 20, kGiB = 1 << 30;

TEST(FreeSpace, DeletedDataGivesWayBeforeAnybodyIsAlarmed) {
  struct Row {
    const char* disk;
    std::uint64_t capacity, free;
    std::string state;
  };
  for (const Row& row : {Row{"large", 1000 * kGiB, 101 * kGiB, ""},
                         {"large", 1000 * kGiB, 99 * kGiB, "quarantine "},
                         {"large", 1000 * kGiB, 79 * kGiB, "quarantine trash "},
                         {"large", 1000 * kGiB, 49 * kGiB, "quarantine trash nearly "},
                         {"large", 1000 * kGiB, 63 * kMiB, "quarantine trash nearly full "},
                         {"small", 300 * kMiB, 257 * kMiB, ""},
                         {"small", 300 * kMiB, 193 * kMiB, "quarantine "},
                         {"small", 300 * kMiB, 129 * kMiB, "quarantine trash "},
                         {"small", 300 * kMiB, 65 * kMiB, "quarantine trash nearly "},
                         {"small", 300 * kMiB, 63 * kMiB, "quarantine trash nearly full "},
                         {"not known", 0, 0, ""}}) {
    const FreeSpace space{row.capacity, row.free};
    std::string state;
    if (space.due_from_quarantine() > 0) state += "quarantine ";
    if (space.due_from_trash() > 0) state += "trash ";
    if (space.nearly_full()) state += "nearly ";
    if (space.full()) state += "full ";
    EXPECT_EQ(state, row.state) << row.disk << ", " << row.free / kMiB << " MiB free";
  }
}

TEST(FreeSpace, NoMoreIsDueThanItTakes) {
  const FreeSpace space{1000 * kGiB, 97 * kGiB};
  EXPECT_NEAR(static_cast<double>(space.due_from_quarantine()), 3.0 * kGiB, kMiB);
  EXPECT_EQ(space.less(17 * kGiB).free, 80 * kGiB);
  EXPECT_EQ(space.less(98 * kGiB).free, 0u);
}

}  // namespace
}  // namespace gfs
