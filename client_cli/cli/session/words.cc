#include "client_cli/cli/session/words.h"

#include <utility>

#include "client_cli/cli/session/patterns.h"
#include "client_cli/cli/session/shell_text.h"

namespace gfs::cli {

namespace {

std::string trimmed(std::string_view text) {
  const std::size_t first = text.find_first_not_of(" \t\r");
  if (first == std::string_view::npos) return "";
  return std::string(text.substr(first, text.find_last_not_of(" \t\r") + 1 - first));
}

// Reads a line character by character. The line may be unfinished.
class Scanner {
 public:
  explicit Scanner(std::string_view line) : line_(line) {
    while (at_ < line_.size()) step();
  }

  std::vector<Statement> statements{1};
  std::string error;
  // The word at the end.
  std::string word;
  std::string pattern;
  std::size_t word_start = 0;
  std::size_t shell_start = std::string_view::npos;  // of the last command's text for sh
  bool in_word = false;
  char quote = 0;
  bool backslash = false;
  enum class Target { none, output, errors } target = Target::none;  // the word names a file after >

  void end_word() {
    if (!in_word) return;
    Statement& now = statements.back();
    if (target == Target::none) {
      now.words.push_back(word);
      now.patterns.push_back(special_ ? pattern : "");
    } else {
      std::optional<Statement::File>& file = target == Target::output ? now.output : now.errors;
      if (file) error = "two files for the same output";
      file = Statement::File{pattern, append_};
    }
    target = Target::none;
    word.clear();
    pattern.clear();
    in_word = special_ = false;
  }
  void end_statement() {
    end_word();
    if (target != Target::none) error = "no file follows the >";
    target = Target::none;
  }

 private:
  void begin() {
    if (!in_word) word_start = at_;
    in_word = true;
  }
  void take(char c, bool literal) {
    word += c;
    if (literal && std::string_view("*?[]\\~").find(c) != std::string_view::npos) pattern += '\\';
    pattern += c;
  }

  void step() {
    const char c = line_[at_];
    if (backslash) {
      if (quote == '"' && c != '"' && c != '\\') take('\\', true);
      take(c, true);
      backslash = false;
    } else if (c == '\\' && quote != '\'') {
      begin();
      backslash = true;
    } else if (quote != 0) {
      if (c == quote) {
        quote = 0;
      } else {
        take(c, true);
      }
    } else {
      step_outside_quotes(c);
    }
    ++at_;
  }

  void step_outside_quotes(char c) {
    if (c == '\'' || c == '"') {
      begin();
      quote = c;
    } else if (c == ' ' || c == '\t' || c == '\r') {
      end_word();
    } else if (c == ';' || c == '\n') {
      end_statement();
      statements.emplace_back();
      shell_start = std::string_view::npos;
    } else if (c == '#' && !in_word) {
      at_ = std::min(line_.find('\n', at_), line_.size()) - 1;
    } else if (c == '>') {
      redirect();
    } else if (c == '|') {
      end_statement();
      statements.back().program = for_shell();
      if (statements.back().words.empty()) error = "no command precedes the |";
      if (statements.back().program.empty()) error = "nothing follows the |";
      if (statements.back().program.starts_with('|')) error = "|| is not supported";
    } else if (is_foreign_operator(c)) {
      error = c == '&' ? "& and && are not supported; separate commands with ;" : "< is not supported";
    } else if (c == '!' && !in_word && statements.back().words.empty()) {
      statements.back().local = for_shell();
      if (statements.back().local.empty()) error = "nothing follows the !";
    } else {
      special_ = special_ || c == '*' || c == '?' || c == '[' || (c == '~' && !in_word);
      begin();
      take(c, c == '~' && word_start != at_);
    }
  }

  // The words after an operator of sh would become arguments of this command. Names such as R&D need no quotes.
  bool is_foreign_operator(char c) const {
    const bool ends_word = line_.substr(at_ + 1, 1).find_first_not_of(" \t\r\n;&") != 0;
    return c == '&' ? !in_word || ends_word : c == '<' && ends_word;
  }

  // Takes what sh is to run, and stops before the ; or line end.
  std::string for_shell() {
    shell_start = at_ + 1;
    const std::size_t end = end_of_shell_text(line_, shell_start);
    at_ = end - 1;
    return trimmed(line_.substr(shell_start, end - shell_start));
  }

  // > >> 2> 2>> 2>&1
  void redirect() {
    const bool errors = in_word && word == "2" && word_start + 1 == at_;
    if (errors) {
      word.clear();
      pattern.clear();
      in_word = false;
    }
    end_word();
    if (target != Target::none) error = "no file follows the >";
    if (errors && line_.substr(at_).starts_with(">&1")) {
      statements.back().errors_too = true;
      at_ += 2;
      return;
    }
    append_ = line_.substr(at_).starts_with(">>");
    if (append_) ++at_;
    target = errors ? Target::errors : Target::output;
  }

  const std::string_view line_;
  std::size_t at_ = 0;
  bool special_ = false;  // something in the word is special outside quotes
  bool append_ = false;
};

}  // namespace

Result<std::vector<Statement>> split_commands(std::string_view line) {
  Scanner scanned(line);
  if (scanned.quote != 0) return fail(Code::invalid_argument, "the quote {} is not closed: {}", scanned.quote, line);
  if (scanned.backslash) return fail(Code::invalid_argument, "nothing follows the backslash: {}", line);
  scanned.end_statement();
  if (!scanned.error.empty()) return fail(Code::invalid_argument, "{}: {}", scanned.error, line);
  for (const Statement& one : scanned.statements) {
    const bool empty = one.words.empty() && (one.output || one.errors || one.errors_too);
    if (empty) return fail(Code::invalid_argument, "no command precedes the >: {}", line);
    if (one.output && !one.program.empty())
      return fail(Code::invalid_argument, "the output goes either to a file or to a program: {}", line);
  }
  std::erase_if(scanned.statements, [](const Statement& one) { return one.words.empty() && one.local.empty(); });
  return std::move(scanned.statements);
}

std::string quote_word(std::string_view word) {
  if (word.empty()) return "''";
  if (word.find('\n') != std::string_view::npos) {
    std::string quoted = "\"";
    for (char c : word) {
      if (c == '"' || c == '\\') quoted += '\\';
      quoted += c;
    }
    return quoted + "\"";
  }
  std::string quoted;
  for (char c : word) {
    const bool special = std::string_view(" \t\r;'\"\\#*?[>|&<").find(c) != std::string_view::npos;
    if (special || (quoted.empty() && (c == '~' || c == '!'))) quoted += '\\';
    quoted += c;
  }
  return quoted;
}

Typing typing_at_end(std::string_view line) {
  Scanner scanned(line);
  if (scanned.shell_start != std::string_view::npos) {
    Typing inner = typing_at_end(line.substr(scanned.shell_start));
    inner.word_start += scanned.shell_start;
    inner.local = true;
    return inner;
  }
  Typing typing;
  typing.before = std::move(scanned.statements.back().words);
  typing.word = std::move(scanned.word);
  typing.word_start = scanned.in_word ? scanned.word_start : line.size();
  typing.quote = scanned.quote;
  typing.local = scanned.target != Scanner::Target::none;
  return typing;
}

}  // namespace gfs::cli
