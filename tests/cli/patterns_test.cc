// Table tests of pattern expansion, and of the parts of a line that go to the local shell.
#include "client_cli/cli/session/patterns.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "client_cli/cli/session/expansion.h"
#include "client_cli/cli/session/words.h"

namespace gfs::cli {
namespace {

TEST(Patterns, Fit) {
  struct Row {
    const char* pattern;
    const char* name;
    bool fits;
  };
  const Row rows[] = {
      {"*", "", true},          {"*", "a", true},           {"a*b*c", "aXbYc", true}, {"a*b*c", "aXcYb", false},
      {"*.old", "x.old", true}, {"*.old", "x.olds", false}, {"?", "ä", true},         {"?", "ab", false},
      {"[a-c]x", "bx", true},   {"[a-c]x", "dx", false},    {"[!a-c]x", "dx", true},  {"[^a]", "a", false},
      {"[]x]", "]", true},      {"[a", "[a", true},         {"[ä-ö]", "é", true},     {"\\*", "*", true},
      {"\\*", "x", false},      {"[\\]]", "]", true},       {"", "", true},           {"", "a", false},
      {"a\\", "a\\", true},     {"**", "abc", true},
  };
  for (const Row& row : rows) EXPECT_EQ(fits(row.pattern, row.name), row.fits) << row.pattern << " " << row.name;
  EXPECT_TRUE(fits("*a*a*a*a*a*a*a*a*a*", std::string(3000, 'a')));
  EXPECT_FALSE(fits("*a*a*a*a*a*a*a*a*b", std::string(3000, 'a')));
  EXPECT_TRUE(fits(R"(a\*\[\~\\\?)", "a*[~\\?"));
  EXPECT_FALSE(is_pattern("a\\*b"));
  EXPECT_TRUE(is_pattern("a\\\\*b"));
  EXPECT_EQ(literal_start("a\\*b*c"), "a*b");
}

TEST(Patterns, PartsOfAJobsPathAreLiteral) {
  struct Row {
    const char* path;
    const char* pattern;
    const char* escaped;
  };
  const Row rows[] = {
      {"/in/IMG[1].jpg", "/out/IMG[1].jpg", R"(/out/IMG\[1].jpg)"},
      {"/in/IMG[1].jpg", "/out/img[1].png", R"(/out/img\[1].png)"},
      {"/in/IMG[1].jpg", "/out/IMG[1]-*.[jp]ng", R"(/out/IMG\[1]-*.[jp]ng)"},
      {"/in/IMG[1].jpg", "/out/[1].jpg", R"(/out/\[1].jpg)"},
      {"/in/c?m/a.jpg", "/out/c?m/*", R"(/out/c\?m/*)"},
      {"/in/a*.jpg", "/out/a*_*.jpg", R"(/out/a\*_*.jpg)"},
      {"/in/a*b.jpg", "/tmp/*.old", "/tmp/*.old"},
      {"/in/*_gate.jpg", "/days/*", R"(/days/\*)"},
      {"/in/a.*", "/types/*", R"(/types/\*)"},
      {"/in/*.jpg", "/out/**/*.png", R"(/out/\*\*/\*.png)"},
      {"/in/*.jpg", R"(/out/\*.jpg)", R"(/out/\*.jpg)"},
      {"/in/[a-z] x", "/out/[a-z]_x", R"(/out/\[a-z]_x)"},
      {R"(/in/\a.jpg)", R"(/out/\a-*)", R"(/out/\\a-*)"},
      {"/in/plain.jpg", "/out/plain*", "/out/plain*"},
      {"", "*", "*"},
  };
  for (const Row& row : rows) EXPECT_EQ(escape_parts_of(row.path, row.pattern, "*?[\\"), row.escaped) << row.path;
}

// A tree: names with a slash at the end are directories.
Expansion tree() {
  static const std::map<std::string, std::vector<std::string>> kNames{
      {"/", {"a*b", "axb", "logs/", "other/"}},
      {"/logs", {".hidden", "2025/", "2026-01/", "2026-02/", "x.old", "y.old"}},
      {"/logs/2025", {}},
      {"/logs/2026-01", {"today"}},
      {"/logs/2026-02", {"deep/", "today"}},
      {"/logs/2026-02/deep", {"z.old"}},
      {"/other", {"today"}},
      {"", {"here.txt"}}};
  Expansion by;
  by.list = [](const std::string& directory, const std::string& start, const auto& visit) -> Result<> {
    auto found = kNames.find(directory);
    if (found == kNames.end()) return {};
    for (std::string name : found->second) {
      const bool is_directory = name.ends_with('/');
      if (is_directory) name.pop_back();
      if (name.starts_with(start) && !visit({name, is_directory})) return {};
    }
    return {};
  };
  by.exists = [](const std::string& path) -> Result<bool> {
    const std::size_t slash = path.rfind('/');
    auto found = kNames.find(slash == 0 ? "/" : path.substr(0, slash));
    if (found == kNames.end()) return false;
    const std::string name = path.substr(slash + 1);
    return std::ranges::any_of(found->second, [&](const std::string& one) { return one == name || one == name + "/"; });
  };
  return by;
}

TEST(Patterns, StandForTheNamesThatFit) {
  struct Row {
    const char* pattern;
    std::vector<std::string> paths;
  };
  const Row rows[] = {
      {"/logs/*.old", {"/logs/x.old", "/logs/y.old"}},
      {"/logs/2026-*/today", {"/logs/2026-01/today", "/logs/2026-02/today"}},
      {"/logs//2026-*/", {"/logs/2026-01", "/logs/2026-02"}},
      {"/*/today", {"/other/today"}},
      {"/logs/*/", {"/logs/2025", "/logs/2026-01", "/logs/2026-02"}},
      {"/a\\*?", {"/a*b"}},
      {"/logs/.*", {"/logs/.hidden"}},
      {"*.txt", {"here.txt"}},
      {"/logs/**/*.old", {"/logs/2026-02/deep/z.old", "/logs/x.old", "/logs/y.old"}},
  };
  for (const Row& row : rows) {
    Result<std::vector<std::string>> paths = expand(row.pattern, tree());
    ASSERT_TRUE(paths) << row.pattern << ": " << paths.error().text();
    EXPECT_EQ(*paths, row.paths) << row.pattern;
  }
}

TEST(Patterns, WithoutAFitOrWithTooManyAreErrors) {
  for (const char* pattern : {"/logs/*.new", "/none/*", "/logs/x.old/*", "/logs/*/none"}) {
    Result<std::vector<std::string>> paths = expand(pattern, tree());
    ASSERT_FALSE(paths) << pattern;
    EXPECT_EQ(paths.error().code, Code::not_found);
    EXPECT_NE(paths.error().message.find(pattern), std::string::npos);
  }
  Expansion few = tree();
  few.names_max = 3;
  EXPECT_EQ(expand("/logs/*", few).error().code, Code::too_large);
  few = tree();
  few.directories_max = 3;
  EXPECT_EQ(expand("/**/x", few).error().code, Code::too_large);
}

TEST(Words, PartsForTheLocalMachine) {
  using File = Statement::File;
  struct Row {
    const char* line;
    std::vector<Statement> statements;
  };
  const Row rows[] = {
      {"ls /a | grep 'x;y' | wc -l; pwd",
       {{.words = {"ls", "/a"}, .patterns = {"", ""}, .program = "grep 'x;y' | wc -l"},
        {.words = {"pwd"}, .patterns = {""}}}},
      {"ls|while read f; do echo \"$f\"; done; pwd",
       {{.words = {"ls"}, .patterns = {""}, .program = "while read f; do echo \"$f\"; done"},
        {.words = {"pwd"}, .patterns = {""}}}},
      {"ls | (cat; echo done)", {{.words = {"ls"}, .patterns = {""}, .program = "(cat; echo done)"}}},
      {"ls | echo done; if",
       {{.words = {"ls"}, .patterns = {""}, .program = "echo done"}, {.words = {"if"}, .patterns = {""}}}},
      {"cat /a>b", {{.words = {"cat", "/a"}, .patterns = {"", ""}, .output = File{"b"}}}},
      {"cat /a 2>> 'e*' >~/b",
       {{.words = {"cat", "/a"}, .patterns = {"", ""}, .output = File{"~/b"}, .errors = File{"e\\*", true}}}},
      {"ls 2 2>&1 | less", {{.words = {"ls", "2"}, .patterns = {"", ""}, .program = "less", .errors_too = true}}},
      {"!make -j; ls", {{.local = "make -j"}, {.words = {"ls"}, .patterns = {""}}}},
      {"rm /a/*.old '/b*' \"/c d\"/\\**",
       {{.words = {"rm", "/a/*.old", "/b*", "/c d/**"}, .patterns = {"", "/a/*.old", "", "/c d/\\**"}}}},
      {"ls '|' \\> a!", {{.words = {"ls", "|", ">", "a!"}, .patterns = {"", "", "", ""}}}},
  };
  for (const Row& row : rows) {
    Result<std::vector<Statement>> statements = split_commands(row.line);
    ASSERT_TRUE(statements) << row.line << ": " << statements.error().text();
    EXPECT_EQ(*statements, row.statements) << row.line;
  }
  for (const char* line : {"ls |", "| wc", "ls >", "> a", "ls > a > b", "ls > a | wc", "ls || pwd", "!", "ls > ; pwd"})
    EXPECT_FALSE(split_commands(line)) << line;
}

}  // namespace
}  // namespace gfs::cli
