// Features of shell and script lines: patterns, pipes, redirection, and several paths in one command.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>

#include "base/runtime/unique_fd.h"
#include "tests/cli/cli_fixture.h"

namespace gfs::cli {
namespace {

using testing::HasSubstr;

class ShellVerbsTest : public CliTest {
 protected:
  void put(const std::string& name, const std::string& content = "") { ok({"put", "-", remote(name)}, content); }
  // A script in the test's directory.
  Said script(const std::string& line) { return gfs({"-c", "cd " + top_ + "; " + line}); }
};

TEST_F(ShellVerbsTest, PatternsStandForPaths) {
  for (const char* name : {"a.old", "b.old", "c.new", "*.x", "d.x"}) put(name, name);
  EXPECT_EQ(ok({"cat", remote("*.old")}), "a.oldb.old");
  EXPECT_EQ(script("cat *.new ?.old").out, "c.newa.oldb.old");
  EXPECT_EQ(ok({"cat", remote("*.x")}), "*.x") << "a name that exists as it is written";
  EXPECT_EQ(script("cat '*'.x").out, "*.x");
  EXPECT_EQ(script("cat '?.old'").code, 3);
  EXPECT_EQ(script("cat \\?.old").code, 3);
  const Said none = gfs({"rm", remote("a.old"), remote("*.none")});
  EXPECT_EQ(none.code, 3);
  EXPECT_THAT(none.err, HasSubstr(remote("*.none")));
  EXPECT_EQ(gfs({"rm", "-f", remote("*.none")}).code, 0);
  EXPECT_EQ(gfs({"mv", remote("?.old"), remote("e")}).code, 3) << "several need a directory";
  ok({"rm", remote("*.old")});
  EXPECT_EQ(ok({"ls", top_}), "*.x\nc.new\nd.x\n");
}

TEST_F(ShellVerbsTest, NamesOfThisMachineAreTakenAsAnotherShellGaveThem) {
  write_file(local("x\\y[1]"), "right");
  write_file(local("xy[1]"), "wrong");
  ok({"put", local("x\\y[1]"), remote("a")});
  EXPECT_EQ(ok({"cat", remote("a")}), "right");
  EXPECT_EQ(script("put -f " + local("x\\y[1]") + " a; cat a").out, "wrong") << "here the \\ is ours";
}

TEST_F(ShellVerbsTest, PatternsStandForFilesOfThisMachine) {
  for (const char* name : {"a.log", "b.log", "c.txt", "[ab].log"}) write_file(local(name), name);
  ok({"mkdir", remote("d")});
  EXPECT_EQ(script("put " + local("?.log") + " d; ls d").out, "a.log\nb.log\n");
  EXPECT_EQ(script("put -f " + local("[ab].log") + " d; ls d").out, "[ab].log\na.log\nb.log\n") << "as it is written";
  EXPECT_EQ(script("put '" + local("*.txt") + "' d").code, 3) << "quoted";
  EXPECT_EQ(script("put " + local("*.none") + " d").code, 3);
  EXPECT_EQ(script("get d/a.log " + local("?.log")).code, 2) << "two targets";
  EXPECT_EQ(script("get -f d/a.log " + local("b.*")).code, 0);
  EXPECT_EQ(read_file(local("b.log")), "a.log");
}

TEST_F(ShellVerbsTest, ARepeatedRequestExpandsNothing) {
  put("b.old");
  EXPECT_EQ(gfs({"rm", "--req", "11111111-2222-3333-4444-777777777777:1", remote("*.old")}).code, 3);
  EXPECT_EQ(ok({"ls", top_}), "b.old\n");
}

TEST_F(ShellVerbsTest, WhatFitsAPatternIsNoTargetOnThisMachine) {
  const std::filesystem::path before = std::filesystem::current_path();
  put("a", "a");
  put("b", "b");
  const Said said = script("lcd " + work_ + "; get *");
  std::filesystem::current_path(before);
  EXPECT_EQ(said.code, 0) << said.err;
  EXPECT_EQ(read_file(local("a")) + read_file(local("b")), "ab");
}

TEST_F(ShellVerbsTest, PutWithoutATargetUsesTheCurrentDirectory) {
  for (const char* name : {"a.log", "b.log", "c.txt", "d/c.txt", "at-the-root"}) write_file(local(name), name);
  EXPECT_EQ(script("put " + local("c.txt") + "; cat c.txt").out, "c.txt");
  EXPECT_EQ(script("put " + local("*.log") + "; cat a.log b.log").out, "a.logb.log") << "no match is the target";
  EXPECT_EQ(script("put -r --update " + local("d") + "; cat c.txt d/c.txt").out, "c.txtd/c.txt");
  EXPECT_THAT(gfs({"put", "-"}).err, HasSubstr("needs a file's name"));
  ok({"put", local("at-the-root")});
  ok({"rm", "/at-the-root"});
}

TEST_F(ShellVerbsTest, TotalsHaveUnitsOnlyOnATerminal) {
  put("a", std::string(2048, 'x'));
  const UniqueFd screen(posix_openpt(O_RDWR | O_NOCTTY));
  ASSERT_EQ(unlockpt(screen.get()), 0);
  for (const std::vector<std::string>& words : {std::vector<std::string>{"df"}, {"du", top_}}) {
    EXPECT_THAT(ok(words), testing::MatchesRegex("[0-9]+\t[^ ]+\n"));
    UniqueFd terminal(open(ptsname(screen.get()), O_WRONLY | O_NOCTTY));
    EXPECT_EQ(gfs(words, "", terminal.get()).code, 0);
    terminal.reset();
    std::string shown;
    for (char letter = 0; read(screen.get(), &letter, 1) == 1;) shown += letter;
    EXPECT_THAT(shown, HasSubstr("iB "));
  }
}

TEST_F(ShellVerbsTest, NamesAreCompletedFromTheCluster) {
  const auto ask = [&](const std::string& line) { return ok({"completion", "zsh", "--line", "gfs-cli " + line}); };
  ok({"cursor", "set", "camera", "now"});
  ok({"cursor", "set", "mirror:yard", "now"});
  EXPECT_EQ(ask("cursor rm c"), "camera\n");
  EXPECT_EQ(ask("watch --name c"), "camera\n");
  EXPECT_EQ(ask("mirror allow "), "yard\n");
  EXPECT_EQ(ask("health ack GFS_MASS_D"), "GFS_MASS_DELETION\n");
  const std::string machines = ok({"machine", "ls"});
  EXPECT_THAT(ask("machine replace "), HasSubstr(machines.substr(0, machines.find('\t')) + "\n"));
}

TEST_F(ShellVerbsTest, OutputGoesToProgramsAndFiles) {
  put("a", "one\ntwo\n");
  EXPECT_EQ(script("cat a | grep t | tr a-z A-Z; pwd").out, "TWO\n" + top_ + "\n");
  EXPECT_EQ(script("cat a | grep -q none").code, 1);
  EXPECT_EQ(script("cat none | cat").code, 3);
  EXPECT_EQ(script("cat a > " + local("f") + "; ls >> " + local("f")).out, "");
  EXPECT_EQ(read_file(local("f")), "one\ntwo\na\n");
  EXPECT_EQ(script("cat none 2> " + local("errors")).err, "");
  EXPECT_THAT(read_file(local("errors")), HasSubstr("not_found"));
  EXPECT_EQ(script("ls > /none/f").code, 3);
  EXPECT_EQ(script("!echo $((1 + 2)); !exit 4").out, "3\n");
  EXPECT_EQ(gfs({}, "!cat\npwd\n").out, "/\n") << "a program must not read the script";
}

TEST_F(ShellVerbsTest, AProgramThatReadsLessIsNoFailure) {
  put("big", std::string(3 << 20, 'x'));
  const Said said = script("cat big | head -c 3; pwd");
  EXPECT_EQ(said.code, 0) << said.err;
  EXPECT_EQ(said.out, "xxx" + top_ + "\n");
  EXPECT_EQ(said.err, "");
}

TEST_F(ShellVerbsTest, TheOtherPathsHaveTheirTurnAfterAFailure) {
  put("a", "a");
  put("b", "b");
  const Said cat = gfs({"cat", remote("a"), remote("none"), remote("b")});
  EXPECT_EQ(cat.code, 7);
  EXPECT_EQ(cat.out, "ab");
  EXPECT_THAT(cat.err, HasSubstr(remote("none")));
  EXPECT_EQ(gfs({"rm", remote("x"), remote("y")}).code, 3);
  EXPECT_EQ(gfs({"mkdir", remote("a"), remote("d")}).code, 7);
  EXPECT_EQ(gfs({"rm", remote("x"), remote("a"), "relative"}).code, 2);
  EXPECT_EQ(gfs({"rm", remote("x"), remote("a"), remote("b")}).code, 7);
  EXPECT_EQ(ok({"ls", top_}), "d\n");
}

TEST_F(ShellVerbsTest, RemovingWhatPeopleType) {
  ok({"mkdir", "-p", remote("d/e")});
  put("f");
  EXPECT_EQ(gfs({"rm", "-f", remote("none")}).code, 0);
  EXPECT_EQ(gfs({"rmdir", remote("f")}).code, 3);
  EXPECT_EQ(gfs({"rmdir", remote("d")}).code, 4);
  EXPECT_EQ(gfs({"rmdir", remote("d/e"), remote("d")}).code, 0);
  EXPECT_EQ(gfs({"rm", "-rf", remote("f"), remote("d")}).code, 0);
  EXPECT_EQ(ok({"ls", top_}), "");
}

TEST_F(ShellVerbsTest, HeadWritesTheBeginning) {
  put("a", "1\n2\n3\n4");
  put("b", "5\n");
  EXPECT_EQ(ok({"head", "-2", remote("a")}), "1\n2\n");
  EXPECT_EQ(ok({"head", remote("a")}), "1\n2\n3\n4");
  EXPECT_EQ(ok({"head", "-n", "0", remote("a")}), "");
  EXPECT_EQ(ok({"head", "-c", "3", remote("a")}), "1\n2");
  EXPECT_EQ(ok({"head", "-n1", remote("a"), remote("b")}),
            "==> " + remote("a") + " <==\n1\n\n==> " + remote("b") + " <==\n5\n");
}

TEST_F(ShellVerbsTest, FindSearchesBelow) {
  ok({"mkdir", "-p", remote("d/e")});
  put("d/big.log", std::string(2000, 'x'));
  put("d/e/small.log", "x");
  const std::string big = remote("d/big.log") + "\n", small = remote("d/e/small.log") + "\n";
  EXPECT_EQ(ok({"find", top_, "-name", "*.log"}), big + small);
  EXPECT_EQ(ok({"find", top_, "-type", "d", "--name", "e"}), remote("d/e") + "\n");
  EXPECT_EQ(ok({"find", top_, "-size", "+1K"}), big);
  EXPECT_EQ(ok({"find", top_, "-size", "-1K", "-type", "f"}), small);
  EXPECT_EQ(ok({"find", top_, "-mtime", "+1"}), "");
  EXPECT_EQ(ok({"find", top_, "-mtime", "+30", "-mtime", "-60"}), "");
  EXPECT_EQ(ok({"find", top_, "-size", "+1K", "-size", "-1G"}), big);
  EXPECT_EQ(ok({"find", top_, "-name", "big*", "-name", "*.log"}), big);
  EXPECT_EQ(ok({"find", top_, "-mtime", "-2h", "-type", "f"}), big + small);
  EXPECT_EQ(ok({"find", top_, "-newer", remote("d/e/small.log"), "-type", "f"}), "");
  EXPECT_EQ(ok({"find", remote("d/e"), "-0"}), remote("d/e") + '\0' + remote("d/e/small.log") + '\0');
  EXPECT_EQ(script("find -name *.log | wc -l").out, "2\n");
  EXPECT_EQ(gfs({"find", top_, "-type", "x"}).code, 2);
  EXPECT_EQ(gfs({"find", top_, "-size", "+x"}).code, 2);
  EXPECT_EQ(gfs({"find", remote("none")}).code, 3);
}

TEST_F(ShellVerbsTest, DirectoriesOfBothSides) {
  const std::filesystem::path before = std::filesystem::current_path();
  write_file(local("here"), "1");
  EXPECT_EQ(script("lcd " + work_ + "; lpwd; put here .; cat here; cd /; cd -").out,
            std::filesystem::canonical(work_).string() + "\n1" + top_ + "\n");
  std::filesystem::current_path(before);
  EXPECT_EQ(script("lcd /none").code, 3);
}

TEST_F(ShellVerbsTest, OtherShellsAskForCompletions) {
  put("a file");
  put("a:b1");
  put("a:b2");
  const auto ask = [&](const char* shell, const std::string& line) {
    return ok({"completion", shell, "--line", line});
  };
  EXPECT_EQ(ask("bash", "gfs-cli ls " + remote("a\\ ")), remote("a\\ file") + " \n");
  EXPECT_EQ(ask("bash", "gfs-cli ls " + remote("a:b")), "b1\nb2\n");
  EXPECT_EQ(ask("bash", "gfs-cli ls \"" + remote("a ")), remote("a file") + "\n");
  EXPECT_EQ(ask("fish", "gfs-cli ls '" + remote("a ")), remote("a file") + "\n");
  EXPECT_EQ(ask("zsh", "gfs-cli --json server l"), "ls\n");
  EXPECT_EQ(ask("zsh", "gfs-cli --ti"), "--timeout\n");
  EXPECT_EQ(ask("zsh", "gfs-cli lc"), "") << "only the shell has lcd";
  for (const char* shell : {"bash", "zsh", "fish"}) EXPECT_THAT(ok({"completion", shell}), HasSubstr("--line"));
  EXPECT_EQ(gfs({"completion", "csh"}).code, 2);
}

}  // namespace
}  // namespace gfs::cli
