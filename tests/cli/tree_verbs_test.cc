// Uploads and downloads of trees: modes, times, links, updates and several sources.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <future>
#include <nlohmann/json.hpp>

#include "tests/cli/cli_fixture.h"

namespace gfs::cli {
namespace {

using nlohmann::ordered_json;
using testing::HasSubstr;

class CliTrees : public CliTest {
 protected:
  // Type, mode, time to the nanosecond, size of files, and target of everything below a directory.
  static std::string looks(const std::string& top) {
    const std::string out = top + ".looks";
    const std::string find = "cd '" + top + "' && find . -printf '%P %y %m %T@ %l\\n' | sort > '" + out + "'";
    EXPECT_EQ(std::system(find.c_str()), 0);
    return read_file(out);
  }
  static void make_old(const std::string& path, std::int64_t seconds, std::int64_t nanoseconds) {
    const timespec times[2]{{seconds, nanoseconds}, {seconds, nanoseconds}};
    EXPECT_EQ(utimensat(AT_FDCWD, path.c_str(), times, AT_SYMLINK_NOFOLLOW), 0);
  }
  // A script, a key, a link and a directory that may only be read, each with its time.
  std::string make_tree() {
    const std::string tree = local("tree");
    write_file(tree + "/run", "echo");
    write_file(tree + "/keys/id", "secret");
    std::filesystem::create_symlink("../run", tree + "/keys/link");
    chmod((tree + "/run").c_str(), 0755);
    chmod((tree + "/keys/id").c_str(), 0600);
    make_old(tree + "/run", 1'000'000'000, 123'456'789);
    make_old(tree + "/keys/id", -5, 999'999'999);
    make_old(tree + "/keys/link", 1'000'000'001, 1);
    chmod((tree + "/keys").c_str(), 0500);
    make_old(tree + "/keys", 1'000'000'002, 2);
    make_old(tree, 1'000'000'003, 3);
    return tree;
  }
  void TearDown() override {
    const std::string open = "chmod -R u+rwx '" + work_ + "'";
    EXPECT_EQ(std::system(open.c_str()), 0);
    CliTest::TearDown();
  }
};

TEST_F(CliTrees, AnEmptyLocalPathIsNotTheRoot) {
  EXPECT_THAT(gfs({"get", "-r", "--dry-run", "/.", ""}).err, HasSubstr("the local path is empty"));
}

TEST_F(CliTrees, ModesTimesAndLinksComeBack) {
  const std::string tree = make_tree(), before = looks(tree);
  ok({"put", "-r", tree, remote("t")});
  ok({"get", "-r", remote("t"), local("back")});
  EXPECT_EQ(looks(local("back")), before);
  ok({"cp", "-r", remote("t"), remote("copy")});
  ok({"mv", remote("copy"), remote("moved")});
  ok({"get", "-r", remote("moved"), local("again")});
  EXPECT_EQ(looks(local("again")), before);
  ok({"get", "-f", remote("t/keys/id"), local("one")});
  struct stat found{};
  ASSERT_EQ(stat(local("one").c_str(), &found), 0);
  EXPECT_EQ(found.st_mode & 07777, 0600u);
}

TEST_F(CliTrees, UpdateSendsWhatChangedAndDeletesOnlyWhenTold) {
  const std::string tree = make_tree();
  ok({"put", "-r", tree, remote("t")});
  const auto update = [&](std::vector<std::string> more) {
    std::vector<std::string> words{"--json", "put", "-r", "--update", tree, remote("t")};
    words.insert(words.end(), more.begin(), more.end());
    return ok(words);
  };
  ordered_json done = ordered_json::parse(update({}));
  EXPECT_EQ(done["path"], remote("t"));
  EXPECT_EQ(done["files"], 0);
  EXPECT_EQ(done["unchanged"], 3);
  write_file(tree + "/run", "echo hi");
  write_file(tree + "/more", "");
  ok({"put", "-", remote("t/extra")}, "x");
  EXPECT_EQ(ok({"put", "-r", "--update", "--delete", "--dry-run", tree + "/", remote("t")}),
            "send\t" + remote("t/more") + "\nsend\t" + remote("t/run") + "\ndelete\t" + remote("t/extra") + "\n");
  done = ordered_json::parse(update({}));
  EXPECT_EQ(done["files"], 2);
  EXPECT_EQ(ok({"cat", remote("t/run")}), "echo hi");
  EXPECT_EQ(ok({"cat", remote("t/extra")}), "x");
  EXPECT_EQ(ok({"put", "-r", "--update", "--delete", "--dry-run", tree, remote("t")}),
            "delete\t" + remote("t/extra") + "\n")
      << "it is the same place";
  done = ordered_json::parse(ok({"--json", "put", "-r", "--update", "--delete", tree + "/", remote("t")}));
  EXPECT_EQ(done["deleted"], 1);
  EXPECT_EQ(ok({"ls", remote("t")}), "keys\nmore\nrun\n");
  EXPECT_THAT(ok({"trash", "ls"}), HasSubstr(remote("t/extra")));
  // The same for a download.
  ok({"get", "-r", remote("t"), local("back")});
  write_file(local("back/extra"), "x");
  write_file(local("back/run"), "");
  Said got = gfs({"get", "-r", "--update", "--delete", remote("t/."), local("back")});
  EXPECT_THAT(got.err, HasSubstr("get: 1 file, 7 B in "));
  EXPECT_THAT(got.err, HasSubstr("; 3 unchanged, 1 deleted\n"));
  EXPECT_EQ(looks(local("back")), looks(tree));
  EXPECT_EQ(gfs({"put", "-r", "--delete", tree, remote("t")}).code, 2);
  EXPECT_EQ(gfs({"put", "-r", "--update", "--delete", tree + "/", tree + "/", remote("t")}).code, 2)
      << "what one source does not have the other may";
}

TEST_F(CliTrees, ContentsAreMergedIntoADirectory) {
  write_file(local("www/index"), "old");
  ok({"put", "-r", local("www/."), remote("site")});
  write_file(local("www/index"), "new");
  EXPECT_EQ(gfs({"put", "-r", local("www/"), remote("site")}).code, 4);
  ok({"put", "-rf", local("www/"), remote("site")});
  EXPECT_EQ(ok({"ls", "-R", remote("site")}), "index\n");
  EXPECT_EQ(ok({"cat", remote("site/index")}), "new");
  ok({"get", "-rf", remote("site/."), local("www")});
  EXPECT_EQ(read_file(local("www/index")), "new");
  EXPECT_FALSE(std::filesystem::exists(local("www/site")));
}

TEST_F(CliTrees, ALinkThatIsNamedStandsForItsDirectory) {
  write_file(local("v1/a"), "a");
  std::filesystem::create_directory_symlink("v1", local("current"));
  ok({"put", "-r", local("current"), remote("backup")});
  EXPECT_EQ(ok({"cat", remote("backup/a")}), "a");
  ok({"ln", "-s", "backup", remote("latest")});
  ok({"get", "-r", remote("latest"), local("back")});
  EXPECT_EQ(read_file(local("back/a")), "a");
  ok({"put", local("v1/a"), remote("latest/b")});
  EXPECT_EQ(ok({"ls", remote("backup")}), "a\nb\n");
}

TEST_F(CliTrees, SeveralSourcesGoIntoADirectoryPastAFailure) {
  write_file(local("1"), "1");
  write_file(local("2"), "2");
  EXPECT_EQ(gfs({"put", local("1"), local("2"), remote("none")}).code, 3);
  ok({"mkdir", remote("a"), remote("b")});
  Said put = gfs({"put", local("1"), local("none"), local("2"), remote("a")});
  EXPECT_EQ(put.code, 7);
  EXPECT_THAT(put.err, HasSubstr(local("none")));
  ok({"cp", remote("a/1"), remote("a/2"), remote("b")});
  EXPECT_EQ(gfs({"mv", remote("a/1"), remote("a/none"), remote("a/2"), remote("b")}).code, 4) << "both are there";
  EXPECT_EQ(gfs({"mv", "-f", remote("a/1"), remote("a/none"), remote("a/2"), remote("b")}).code, 7);
  EXPECT_EQ(ok({"ls", remote("b")}), "1\n2\n");
  std::filesystem::create_directory(local("back"));
  ok({"get", remote("b/1"), remote("b/2"), local("back")});
  EXPECT_EQ(read_file(local("back/1")) + read_file(local("back/2")), "12");
}

TEST_F(CliTrees, ASlashMeansADirectory) {
  write_file(local("f"), "1");
  for (const std::vector<std::string>& words : {std::vector<std::string>{"put", "-f", local("f"), remote("none/")},
                                                {"get", remote("g"), local("none/")},
                                                {"cp", remote("g"), remote("none/")},
                                                {"mv", remote("g"), remote("none/")}}) {
    ok({"put", "-f", "-", remote("g")}, "1");
    EXPECT_EQ(gfs(words).code, 3) << words[0];
  }
  EXPECT_EQ(ok({"ls", top_}), "g\n");
}

TEST_F(CliTrees, GetWritesIntoAFifoAndThroughALink) {
  ok({"put", "-", remote("a")}, "hello");
  const std::string pipe = local("pipe");
  ASSERT_EQ(mkfifo(pipe.c_str(), 0600), 0);
  std::future<std::string> reader = std::async(std::launch::async, [&] { return read_file(pipe); });
  ok({"get", "-f", remote("a"), pipe});
  EXPECT_EQ(reader.get(), "hello");
  EXPECT_TRUE(std::filesystem::is_fifo(pipe));
  write_file(local("real"), "old");
  std::filesystem::create_symlink("real", local("link"));
  ok({"get", "-f", remote("a"), local("link")});
  EXPECT_TRUE(std::filesystem::is_symlink(local("link")));
  EXPECT_EQ(read_file(local("real")), "hello");
}

TEST_F(CliTrees, AttributesAreSetAndShown) {
  ok({"touch", "-d", "2001-09-09T01:46:40Z", remote("f")});
  ok({"chmod", "u=rw,go=r", remote("f")});
  ok({"chmod", "u+x", remote("f")});
  ok({"chown", "7:8", remote("f")});
  const ordered_json stat = ordered_json::parse(ok({"--json", "stat", remote("f")}));
  EXPECT_EQ(stat["mode"], "0744");
  EXPECT_EQ(stat["uid"], 7);
  EXPECT_EQ(stat["gid"], 8);
  EXPECT_EQ(stat["mtime_ms"], 1'000'000'000'000);
  EXPECT_THAT(ok({"stat", remote("f")}), HasSubstr("mode\t-rwxr--r--\n"));
  ok({"put", "-f", "-", remote("f")}, "");
  EXPECT_EQ(ordered_json::parse(ok({"--json", "stat", remote("f")}))["mode"], "0744") << "a stream has none";
  ok({"touch", "-d", "@1000000000", remote("f")});
  ok({"touch", "-r", remote("f"), remote("g")});
  EXPECT_EQ(ordered_json::parse(ok({"--json", "stat", remote("g")}))["mtime_ms"], stat["mtime_ms"]);
  EXPECT_EQ(gfs({"touch", "-c", remote("none")}).code, 0);
  EXPECT_EQ(gfs({"test", "-e", remote("none")}).code, 1);

  ok({"ln", "-s", "f", remote("link")});
  EXPECT_EQ(gfs({"ln", "-s", "g", remote("link")}).code, 4);
  ok({"ln", "-sf", "../nowhere", remote("link")});
  const ordered_json link = ordered_json::parse(ok({"--json", "stat", remote("link")}));
  EXPECT_EQ(link["type"], "link");
  EXPECT_EQ(link["target"], "../nowhere");
  EXPECT_THAT(ok({"ls", "-l", remote("link")}), testing::MatchesRegex("link\t10\t[0-9]\t[0-9-]+T[0-9:]+Z\tlink\n"));

  ok({"mkdir", remote("d")});
  ok({"put", "-", remote("d/x")}, "");
  EXPECT_EQ(gfs({"chmod", "-R", "go-rwx", remote("none"), remote("d")}).code, 7);
  EXPECT_EQ(ordered_json::parse(ok({"--json", "stat", remote("d/x")}))["mode"], "0600");
  EXPECT_EQ(ordered_json::parse(ok({"--json", "stat", remote("d")}))["mode"], "0700");
  EXPECT_EQ(gfs({"chmod", "u+q", remote("f")}).code, 2);
  EXPECT_EQ(gfs({"chown", "no such user", remote("f")}).code, 2);
  EXPECT_EQ(gfs({"ln", "f", remote("hard")}).code, 2);
}

}  // namespace
}  // namespace gfs::cli
