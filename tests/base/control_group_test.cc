// The memory limit of a process, in directories that stand in for /proc and the cgroup file systems.
#include "base/runtime/control_group.h"

#include <fmt/format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <vector>

namespace gfs {
namespace {

TEST(ControlGroup, TheLowestLimitCounts) {
  struct Row {
    const char *name, *cgroup, *root, *type;
    std::map<std::string, std::string> files;
    std::uint64_t limit;
  };
  const char *const v1 = "cgroup cgroup rw,cpu,memory", *const v2 = "cgroup2 cgroup2 rw";
  const std::string self = fmt::format("1\n{}\n", ::getpid());
  const std::vector<Row> rows{
      {"no limit", "0::/a", "/", v2, {{"a/memory.max", "max"}, {"b/memory.max", "5"}}, UINT64_MAX},
      {"memory.high", "0::/a", "/", v2, {{"a/memory.max", "9"}, {"a/memory.high", "7"}}, 7},
      {"an ancestor", "0::/a/b:c", "/", v2, {{"a/memory.high", "6"}, {"a/b:c/memory.max", "9"}}, 6},
      {"a namespace", "0::/", "/", v2, {{"memory.max", "8"}}, 8},
      {"a mount of the group", "0::/box/a", "/box", v2, {{"a/memory.max", "4"}, {"box/a/memory.max", "1"}}, 4},
      {"a mount of another group", "0::/a", "/box", v2, {{"memory.max", "4"}}, UINT64_MAX},
      {"outside the namespace", "0::/../a", "/", v2, {{"memory.max", "4"}}, UINT64_MAX},
      {"a mount from outside",
       "0::/",
       "/../..",
       v2,
       {{"a/b/cgroup.procs", self}, {"a/memory.max", "3"}, {"a/c/memory.max", "1"}},
       3},
      {"version 1", "5:pids:/b\n4:cpu,memory:/a\n0::/", "/", v1, {{"a/memory.limit_in_bytes", "5"}}, 5},
      {"a hidden ancestor",
       "4:cpu,memory:/box",
       "/box",
       v1,
       {{"memory.limit_in_bytes", "9"}, {"memory.stat", "rss 1\nhierarchical_memory_limit 2"}},
       2},
  };
  const std::filesystem::path process = fmt::format("{}gfs-cgroup-{}", testing::TempDir(), ::getpid());
  for (const Row& row : rows) {
    for (const auto& [name, text] : row.files) {
      const std::filesystem::path file = process / "the groups" / name;
      std::filesystem::create_directories(file.parent_path());
      std::ofstream(file) << text << '\n';
    }
    std::ofstream(process / "cgroup") << row.cgroup << '\n';
    std::ofstream(process / "mountinfo") << fmt::format("9 1 0:9 {} {}/the\\040groups rw shared:2 - {}\n", row.root,
                                                        process.string(), row.type);
    EXPECT_EQ(control_group_memory_limit(process), row.limit) << row.name;
    std::filesystem::remove_all(process);
  }
  EXPECT_EQ(control_group_memory_limit(process), UINT64_MAX) << "without /proc";
}

}  // namespace
}  // namespace gfs
