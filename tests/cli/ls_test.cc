// ls accepts the familiar options, and prints paths that other commands accept.
#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "tests/cli/cli_fixture.h"

namespace gfs::cli {
namespace {

using testing::HasSubstr;

class CliLs : public CliTest {
 protected:
  void SetUp() override {
    CliTest::SetUp();
    ok({"mkdir", remote("a"), remote("b")});
    ok({"put", "-", remote("a/x")}, "1");
    ok({"put", "-", remote("a/.y")}, "22");
  }
};

TEST_F(CliLs, SeveralDirectoriesGiveWholePaths) {
  const std::string x = remote("a/x") + "\n", y = remote("a/.y") + "\n";
  EXPECT_EQ(ok({"ls", remote("a"), remote("b")}), y + x);
  EXPECT_EQ(ok({"ls", "-R", remote("a"), remote("b")}), y + x);
  EXPECT_EQ(ok({"ls", remote("b"), remote("a/x")}), x);
  EXPECT_EQ(ok({"ls", remote("a")}), ".y\nx\n") << "one directory: names";
}

TEST_F(CliLs, TakesWhatPeopleType) {
  EXPECT_EQ(ok({"ls", "-a1d", remote("a")}), remote("a") + "\n");
  EXPECT_EQ(ok({"ls", "-dF", remote("a"), remote("a/x")}), remote("a") + "/\n" + remote("a/x") + "\n");
  EXPECT_EQ(ok({"ls", "-Ar", remote("a")}), "x\n.y\n");
  EXPECT_EQ(ok({"ls", "-rS", remote("a")}), "x\n.y\n");
  EXPECT_EQ(ok({"ls", "-0", remote("a")}), std::string(".y\0x\0", 5));
  EXPECT_EQ(gfs({"ls", "-0l", remote("a")}).code, 2);
}

TEST_F(CliLs, ListsTheOthersIfOneIsMissing) {
  const Said some = gfs({"ls", remote("none"), remote("a/x")});
  EXPECT_EQ(some.code, 7);
  EXPECT_EQ(some.out, remote("a/x") + "\n");
  EXPECT_THAT(some.err, HasSubstr(remote("none")));
  EXPECT_EQ(gfs({"ls", remote("none"), remote("nor")}).code, 3);
}

TEST_F(CliLs, ALinkIsListedAsItselfUnlessItLeadsToADirectory) {
  ok({"ln", "-s", "../a/x", remote("b/file")});
  ok({"ln", "-s", "nowhere", remote("b/lost")});
  ok({"ln", "-s", "../a", remote("b/tree")});
  EXPECT_EQ(ok({"ls", remote("b/file")}), "file\n");
  EXPECT_EQ(ok({"ls", remote("b/lost")}), "lost\n");
  EXPECT_EQ(ok({"ls", remote("b/tree")}), ".y\nx\n");
  EXPECT_EQ(ok({"ls", "-R", remote("b/tree")}), ".y\nx\n");
  EXPECT_EQ(ok({"ls", "-d", remote("b/tree")}), remote("b/tree") + "\n");
  EXPECT_EQ(ok({"ls", remote("b/[fl]*")}), remote("b/file") + "\n" + remote("b/lost") + "\n");
  EXPECT_EQ(ok({"ls", remote("b/*")}),
            remote("b/file") + "\n" + remote("b/lost") + "\n" + remote("a/.y") + "\n" + remote("a/x") + "\n");
}

TEST_F(CliLs, NamesThatAreNotUtf8AreWholeInJson) {
  ok({"put", "-", remote("b/caf\xe9")}, "");
  const nlohmann::json one = nlohmann::json::parse(ok({"--json", "ls", remote("b")}));
  EXPECT_EQ(one["path"], remote("b/caf\xef\xbf\xbd"));
  EXPECT_TRUE(one["path_base64"].is_string());
  EXPECT_FALSE(nlohmann::json::parse(ok({"--json", "ls", "-d", remote("b")})).contains("path_base64"));
}

}  // namespace
}  // namespace gfs::cli
