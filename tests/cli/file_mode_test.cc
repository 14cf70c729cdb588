// Parsing and formatting of permissions and owners.
#include "client_cli/cli/commands/attributes/file_mode.h"

#include <gtest/gtest.h>

namespace gfs::cli {
namespace {

TEST(FileMode, IsChangedAsChmodDoes) {
  struct Row {
    const char* change;
    std::int64_t before;
    bool directory;
    std::int64_t after;  // -1: refused
  };
  const Row rows[] = {
      {"644", 0, false, 0644},       {"4755", 0, false, 04755},     {"u+x", 0644, false, 0744},
      {"+x", 0644, false, 0755},     {"go-rwx", 0755, false, 0700}, {"a=rX", 0755, false, 0555},
      {"a=rX", 0644, false, 0444},   {"a=rX", 0700, true, 0555},    {"u+s,g+s", 0755, false, 06755},
      {"+t", 0777, true, 01777},     {"g=u", 0640, false, 0660},    {"u-x+w", 0500, false, 0600},
      {"u=rwx", 02070, true, 02770}, {"o=", 0777, false, 0770},     {"", 0644, false, -1},
      {"8", 0644, false, -1},        {"77777", 0644, false, -1},    {"u", 0644, false, -1},
      {"u+q", 0644, false, -1},      {"u+x,", 0644, false, -1},     {"-1", 0644, false, -1},
  };
  for (const Row& row : rows) {
    const Result<std::int64_t> after = changed_mode(row.change, row.before, row.directory);
    EXPECT_EQ(after ? *after : -1, row.after) << row.change << " of " << row.before;
  }
}

TEST(FileMode, IsShownAsLsDoes) {
  client::FileInfo info;
  EXPECT_EQ(mode_text(info), "-rw-r--r--");
  info.mode = 04754;
  EXPECT_EQ(mode_text(info), "-rwsr-xr--");
  info.type = client::FileType::directory;
  info.mode = 01776;
  EXPECT_EQ(mode_text(info), "drwxrwxrwT");
}

TEST(FileMode, OwnersAreNamesOrNumbers) {
  EXPECT_EQ(owner_of("root")->uid, 0);
  EXPECT_EQ(owner_of("root")->gid, bus::Attributes::kKeep);
  EXPECT_EQ(owner_of(":5")->gid, 5);
  EXPECT_EQ(owner_of("123:root")->uid, 123);
  for (const char* text : {"", ":", "no such user", "4294967295", "-1"}) EXPECT_FALSE(owner_of(text)) << text;
}

}  // namespace
}  // namespace gfs::cli
