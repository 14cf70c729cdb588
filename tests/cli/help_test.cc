// Help fits a terminal of 80 columns, and mistyped commands get sensible suggestions.
#include <gmock/gmock.h>

#include <algorithm>
#include <map>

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
    EXPECT_THAT(text, testing::HasSubstr("\n  put "));
    EXPECT_THAT(text, testing::HasSubstr("`help all`"));
  }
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

TEST(MeantVerb, IsTheOneThatDoesIt) {
  struct Row {
    const char *word, *verb;
  };
  for (const Row& row : {Row{"dir", "ls"},
                         {"list", "ls"},
                         {"copy", "cp"},
                         {"delete", "rm"},
                         {"sl", "ls"},
                         {"hlep", "help"},
                         {"he", "help"},
                         {"checksim", "checksum"},
                         {"xyz", ""},
                         {"q", ""},
                         {"", ""}}) {
    EXPECT_EQ(meant_verb(row.word), row.verb) << row.word;
  }
}

}  // namespace
}  // namespace gfs::cli
