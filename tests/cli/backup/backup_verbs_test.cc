// The backup and orphan commands, with an embedded cluster. tests/e2e/lost_master/ restores real processes.
#include <gmock/gmock.h>
#include <sys/stat.h>

#include <nlohmann/json.hpp>

#include "tests/cli/cli_fixture.h"

namespace gfs::cli {
namespace {

using nlohmann::ordered_json;
using testing::HasSubstr;

class CliBackup : public CliTest {};

TEST_F(CliBackup, AFileThatOnlyItsOwnerReadsHasAllNames) {
  ok({"mkdir", remote("d")});
  const std::string file = local("gfs.backup");
  const ordered_json made = ordered_json::parse(ok({"--json", "backup", file}));
  EXPECT_EQ(made["key"], false);
  EXPECT_GT(made["index"], 0);
  struct stat found{};
  ASSERT_EQ(::stat(file.c_str(), &found), 0);
  EXPECT_EQ(found.st_mode & 0777, 0600u);
  const ordered_json checked = ordered_json::parse(ok({"--json", "backup", "--check", file}));
  EXPECT_EQ(checked["index"], made["index"]);
  EXPECT_GE(checked["directories"], 2);

  EXPECT_EQ(gfs({"backup", file}).code, 4) << "it is there";
  ok({"mkdir", remote("e")});
  ok({"backup", "-f", file});
  EXPECT_GT(ordered_json::parse(ok({"--json", "backup", "--check", file}))["index"], made["index"]);
  EXPECT_EQ(ordered_json::parse(ok({"--json", "backup", "--check", "-"}, ok({"backup", "-"})))["cluster"],
            made["cluster"]);
}

TEST_F(CliBackup, ABadFileIsNamed) {
  const std::string file = local("gfs.backup");
  write_file(file, "something else");
  const Said said = gfs({"backup", "--check", file});
  EXPECT_EQ(said.code, 8);
  EXPECT_THAT(said.err, HasSubstr(file));
  EXPECT_THAT(said.err, HasSubstr("not a backup"));
  EXPECT_EQ(gfs({"backup", "--check", local("none")}).code, 3);
  EXPECT_EQ(gfs({"backup", local("none/gfs.backup")}).code, 3);
  EXPECT_EQ(gfs({"backup"}).code, 2);
  EXPECT_THAT(plain({"restore", file}).err, HasSubstr("not a backup"));
  EXPECT_EQ(plain({"restore", local("none")}).code, 3);
}

TEST_F(CliBackup, WithoutARestoreThereAreNoOrphans) {
  ok({"put", "-", remote("a")}, "bytes");
  EXPECT_EQ(ok({"orphan", "ls"}), "");
  const Said said = gfs({"orphan", "get", "00010000000000a1", local("a")});
  EXPECT_EQ(said.code, 3);
  EXPECT_EQ(gfs({"orphan", "rm"}).code, 2);
  EXPECT_EQ(gfs({"orphan", "rm", "00010000000000a1"}).code, 3);
  ok({"orphan", "rm", "--all"});
  EXPECT_EQ(gfs({"master", "promote", "tcp://127.0.0.1:1"}).code, 6);
}

}  // namespace
}  // namespace gfs::cli
