// Scripts: common encodings and line endings are accepted, a file can be run by name, and errors name the line.
#include <gmock/gmock.h>

#include <cstdlib>
#include <filesystem>
#include <nlohmann/json.hpp>

#include "client_cli/cli/cli.h"
#include "client_cli/cli/output/interrupt.h"
#include "client_cli/cli/session/script_lines.h"
#include "tests/cli/cli_fixture.h"

namespace gfs::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::StartsWith;
using namespace std::string_literals;

// The lines of a script that arrives in pieces of this size.
std::vector<std::string> lines_of(const std::string& bytes, std::size_t piece) {
  ScriptLines lines;
  std::vector<std::string> all;
  const auto take = [&] {
    while (true) {
      const Result<std::optional<std::string>> line = lines.next();
      if (!line) return all.push_back(line.error().message);
      if (!*line) return;
      all.push_back(**line);
    }
  };
  for (std::size_t at = 0; at < bytes.size(); at += piece) {
    lines.add(std::string_view(bytes).substr(at, piece));
    take();
  }
  lines.end();
  take();
  return all;
}

TEST(ScriptLines, ReadsWhatEditorsWrite) {
  for (std::size_t piece : {1u, 2u, 3u, 1000u}) {
    EXPECT_THAT(lines_of("", piece), ElementsAre());
    EXPECT_THAT(lines_of("\n", piece), ElementsAre(""));
    EXPECT_THAT(lines_of("a", piece), ElementsAre("a"));
    EXPECT_THAT(lines_of("ls /\xc3\xa4\n\nb", piece), ElementsAre("ls /\xc3\xa4", "", "b"));
    EXPECT_THAT(lines_of("a\r\rb\rc", piece), ElementsAre("a", "", "b", "c"));
    EXPECT_THAT(lines_of("a\r\n'b\rc'\n", piece), ElementsAre("a", "'b\rc'"));
    EXPECT_THAT(lines_of("\xef\xbb\xbfls\n", piece), ElementsAre("ls"));
    EXPECT_THAT(lines_of("\xff\xfel\0\xe4\0\n\0b\0"s, piece), ElementsAre("l\xc3\xa4", "b"));
    EXPECT_THAT(lines_of("\xfe\xff\0l\xd8\x3d\xde\x00\0\n"s, piece), ElementsAre("l\xf0\x9f\x98\x80"));
    EXPECT_THAT(lines_of("l\0s\0\n\0"s, piece), ElementsAre("ls")) << "without a mark";
  }
  EXPECT_THAT(lines_of("\xff\xfel\0\0\xd8x\0\n\0"s, 1000).back(), HasSubstr("not valid UTF-16"));
  EXPECT_THAT(lines_of("\xff\xfel\0\n"s, 1000).back(), HasSubstr("not valid UTF-16"));
}

// Runs in a separate process, because the local program in `line` sends it a signal.
int code_after_signal(const std::string& line) {
  catch_interrupts();
  return run({"-c", line}, {0, 1, 2});
}

TEST(ScriptDeathTest, SigtermEndsTheProgramThatRuns) {
  const std::string program = "kill $PPID && sleep 5 >/dev/null 2>&1 && echo late >&2";
  for (const std::string& line : {"!" + program + "; pwd", "pwd | cat && " + program})
    EXPECT_EXIT(std::exit(code_after_signal(line)), testing::ExitedWithCode(130), testing::Not(HasSubstr("late")));
}

class CliScript : public CliTest {};

TEST_F(CliScript, AFileIsRunByItsName) {
  write_file(local("make"), "#!/usr/bin/env gfs-cli\nmkdir " + remote("d") + "\r\nput - " + remote("d/x") + "\n");
  ok({local("make")}, "from standard input");
  EXPECT_EQ(ok({"cat", remote("d/x")}), "from standard input");
  const Said more = gfs({local("make"), "more"});
  EXPECT_EQ(more.code, 2);
  EXPECT_THAT(more.err, HasSubstr("a script takes no arguments"));
  const Said none = gfs({local("none")});
  EXPECT_EQ(none.code, 2);
  EXPECT_THAT(none.err, HasSubstr("no script of that name"));
}

TEST_F(CliScript, AMistypedVerbIsNoScript) {
  const std::filesystem::path before = std::filesystem::current_path();
  for (const char* name : {"lss", "a.gfs"}) write_file(local(name), "pwd\n");
  std::filesystem::current_path(work_);
  const Said verb = gfs({"lss"}), path = gfs({"./lss"}), dot = gfs({"a.gfs"});
  std::filesystem::current_path(before);
  EXPECT_EQ(verb.code, 2);
  EXPECT_THAT(verb.err, HasSubstr("did you mean ls?"));
  EXPECT_EQ(path.out + dot.out, "/\n/\n");
}

TEST_F(CliScript, ErrorsNameTheLine) {
  const std::string text = "ls " + top_ + "\n\nsl /\nls " + remote("none") + "\n";
  Said said = gfs({"--keep-going"}, text);
  EXPECT_THAT(said.err, StartsWith("gfs-cli: line 3: unknown command"));
  EXPECT_THAT(said.err, HasSubstr("gfs-cli: line 4: ls: "));
  write_file(local("script"), text);
  said = gfs({local("script")});
  EXPECT_EQ(said.code, 2);
  EXPECT_THAT(said.err, StartsWith("gfs-cli: " + local("script") + ":3: unknown command"));
  said = gfs({"--json", local("script")});
  EXPECT_EQ(nlohmann::json::parse(said.err)["error"]["line"], 3);
  EXPECT_THAT(gfs({"sl"}).err, StartsWith("gfs-cli: unknown command"));
}

}  // namespace
}  // namespace gfs::cli
