#include "client_cli/cli/session/shell_text.h"

#include <algorithm>
#include <array>
#include <string>

namespace gfs::cli {

namespace {

constexpr std::array<std::string_view, 6> kOpening{"while", "until", "for", "if", "case", "{"};
constexpr std::array<std::string_view, 4> kClosing{"done", "fi", "esac", "}"};
// After these words comes another command.
constexpr std::array<std::string_view, 8> kBefore{"while", "until", "if", "{", "do", "then", "else", "elif"};

bool is_one_of(const auto& words, std::string_view word) { return std::ranges::find(words, word) != words.end(); }

struct Nesting {
  std::string word;
  bool at_command = true;  // the next word is a command or a keyword
  int blocks = 0;
  int parentheses = 0;

  bool open() const { return blocks > 0 || parentheses > 0; }
  void end_word() {
    if (word.empty()) return;
    if (at_command && is_one_of(kOpening, word)) ++blocks;
    if (at_command && is_one_of(kClosing, word)) blocks = std::max(0, blocks - 1);
    at_command = at_command && is_one_of(kBefore, word);
    word.clear();
  }
};

}  // namespace

std::size_t end_of_shell_text(std::string_view line, std::size_t from) {
  Nesting nesting;
  char quote = 0;
  for (std::size_t i = from; i < line.size(); ++i) {
    const char c = line[i];
    if (c == '\\' && quote != '\'') {
      ++i;
      nesting.word += '\\';
    } else if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '\'' || c == '"' || c == '`') {
      quote = c;
      nesting.word += c;  // a quoted word is no keyword
    } else if (c == '#' && nesting.word.empty() && (i == from || line[i - 1] != ')')) {
      i = std::min(line.find('\n', i), line.size()) - 1;
    } else if (c == ' ' || c == '\t') {
      nesting.end_word();
    } else if (std::string_view(";\n|&()").find(c) != std::string_view::npos) {
      nesting.end_word();
      nesting.at_command = true;
      if (c == '(') ++nesting.parentheses;
      if (c == ')') nesting.parentheses = std::max(0, nesting.parentheses - 1);
      if ((c == ';' || c == '\n') && !nesting.open()) return i;
    } else {
      nesting.word += c;
    }
  }
  return line.size();
}

}  // namespace gfs::cli
