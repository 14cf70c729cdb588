// Help fits a terminal of 80 columns, finds commands by their task, and corrects mistyped commands.
#include <gmock/gmock.h>

#include <algorithm>
#include <map>

#include "client_cli/cli/commands/command_search.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/meant_verb.h"
#include "client_cli/cli/completion.h"
#include "client_cli/cli/output/table.h"
#include "tests/cli/cli_fixture.h"

namespace gfs::cli {
namespace {

void expect_fits(const std::string& text, std::string_view of) {
  std::size_t at = 0;
  for (std::size_t end = text.find('\n'); end != std::string::npos; at = end + 1, end = text.find('\n', at)) {
    const std::string line = text.substr(at, end - at);
    EXPECT_LE(shown_width(line), 80u) << of << ": " << line;
  }
}

class CliHelp : public CliTest {};

TEST_F(CliHelp, Fits80Columns) {
  expect_fits(ok({"help"}), "help");
  expect_fits(ok({"-c", "help"}), "help in a shell");
  expect_fits(ok({"help", "all"}), "help all");
  for (const Command* command : commands()) expect_fits(help_of(*command), command->name);
  EXPECT_EQ(ok({"-h"}), ok({"help"}));
  EXPECT_EQ(ok({"put", "-h"}), ok({"help", "put"}));
}

TEST_F(CliHelp, OverviewFitsOnOneScreen) {
  for (const std::string& text : {ok({"help"}), ok({"-c", "help"})}) {
    EXPECT_LT(std::ranges::count(text, '\n'), 24) << "the prompt needs a line too";
    EXPECT_THAT(text, testing::HasSubstr("\n  put, get "));
    EXPECT_THAT(text, testing::AllOf(testing::HasSubstr(" consume "), testing::HasSubstr(" health,")));
    EXPECT_THAT(text, testing::HasSubstr("`help all`"));
  }
  EXPECT_THAT(ok({"-c", "help"}), testing::HasSubstr(" cd,"));
}

TEST_F(CliHelp, AllListsEveryCommandUnderItsSubject) {
  const std::string text = "\n" + ok({"-c", "help all"});
  std::map<std::string_view, int> sizes;
  for (const Command* command : commands()) {
    const std::string title = fmt::format("\n{}\n", command->group);
    const std::size_t begin = text.find(title);
    ASSERT_NE(begin, std::string::npos) << command->group;
    EXPECT_EQ(begin, text.rfind(title)) << command->group;
    EXPECT_THAT(text.substr(begin, text.find("\n\n", begin) - begin),
                testing::HasSubstr(fmt::format("\n  {} ", command->name)));
    EXPECT_LT(++sizes[command->group], 24) << command->group << " no longer fits on a screen";
  }
}

TEST_F(CliHelp, ACommandMayHaveThreeWords) {
  EXPECT_EQ(ok({"help", "s3", "key", "add"}), help_of(kS3KeyAdd));
  EXPECT_EQ(ok({"s3", "key", "add", "-h"}), help_of(kS3KeyAdd));
  EXPECT_EQ(find_command({"s3", "key", "add", "backup"}).words, 3u);
  EXPECT_THAT(gfs({"s3"}).err, testing::HasSubstr("choose one of: s3 key add"));
  EXPECT_THAT(gfs({"s3", "key", "new", "backup"}).err, testing::HasSubstr("\"s3 key new\"; choose one of: s3 key add"));
  EXPECT_EQ(complete("s3 k", {}).insert, "ey ");
  EXPECT_EQ(complete("s3 key ", {}).insert, "add ");
  EXPECT_EQ(complete("s3 key add --b", {}).insert, "ucket ");
  EXPECT_EQ(complete("help s3 key a", {}).insert, "dd ");
}

TEST_F(CliHelp, AWordListsTheCommandsForIt) {
  const std::string group = ok({"help", "group"});
  for (const char* name : {"group ls", "group retry", "group rm", "consume"})
    EXPECT_THAT(group, testing::HasSubstr(fmt::format("\n  {} ", name)));
  const std::string many = ok({"help", "files"});
  expect_fits(many, "help files");
  EXPECT_LT(std::ranges::count(many, '\n'), 24);
  const Said none = gfs({"help", "xyzzy"});
  EXPECT_EQ(none.code, 2);
  EXPECT_THAT(none.err, testing::HasSubstr("`help all`"));
  EXPECT_THAT(gfs({"help", "checksim"}).err, testing::HasSubstr("did you mean checksum?"));
}

TEST_F(CliHelp, AnUnknownCommandLeadsToTheOneForItsTask) {
  const std::pair<Words, std::string> rows[] = {
      {{"quota", "/a"}, "setpolicy"},
      {{"undelete", "/a"}, "trash restore"},
      {{"dir"}, "ls"},
      {{"list"}, "ls"},
      {{"list", "snapshots"}, "snapshot ls"},
      {{"add", "machine", "pi4"}, "machine invite"},
      {{"copy", "backup", "old"}, "cp"},
      {{"delete", "/snapshot"}, "rm"},
      {{"servers"}, "server ls"},
      {{"he"}, "help"},
      {{"?"}, "help"},
  };
  for (const auto& [words, meant] : rows) {
    const Said said = gfs(words);
    EXPECT_EQ(said.code, 2);
    EXPECT_THAT(said.err, testing::HasSubstr(fmt::format("did you mean {}?", meant)));
  }
  EXPECT_THAT(gfs({"fifo"}).err,
              testing::AllOf(testing::HasSubstr("help fifo` lists"), testing::Not(testing::HasSubstr("did you mean"))));
}

TEST(CommandSearch, TheBestMatchDoesTheTask) {
  const std::pair<Words, std::string_view> rows[] = {
      {{"quota"}, "setpolicy"},
      {{"Quotas"}, "setpolicy"},
      {{"undelete"}, "trash restore"},
      {{"webhook"}, "watch"},
      {{"browser"}, "s3 key add"},
      {{"drain"}, "server drain"},
      {{"salvage"}, "get"},
      {{"crc32c"}, "checksum"},
      {{"fifo"}, "get"},
      {{"how", "do", "I", "remove", "a", "machine"}, "machine remove"},
      {{"empty the trash"}, "trash purge"},
      {{"recover", "deleted", "files"}, "trash restore"},
      {{"the"}, ""},
      {{""}, ""},
  };
  for (const auto& [words, best] : rows) {
    const std::vector<const Command*> found = search_commands(words);
    EXPECT_EQ(found.empty() ? "" : found.front()->name, best) << words.front();
  }
}

TEST(CommandSearch, AnAmbiguousNamePointsToItsOtherMeanings) {
  EXPECT_THAT(related_commands(kRestore), testing::ElementsAre(&kTrashRestore, &kSnapshotRestore));
  EXPECT_THAT(related_commands(kHealth), testing::Contains(&kHealthMute));
  EXPECT_THAT(related_commands(kMkdir), testing::IsEmpty());
}

TEST(MeantVerb, IsTheOneWithTheNearestSpelling) {
  struct Row {
    const char *word, *verb;
  };
  for (const Row& row : {Row{"snapshto", "snapshot"},
                         {"reb", "rebalance"},
                         {"sl", "ls"},
                         {"hlep", "help"},
                         {"checksim", "checksum"},
                         {"xyz", ""},
                         {"q", ""},
                         {"", ""}}) {
    EXPECT_EQ(meant_verb(row.word), row.verb) << row.word;
  }
}

}  // namespace
}  // namespace gfs::cli
