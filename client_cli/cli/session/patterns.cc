#include "client_cli/cli/session/patterns.h"

#include <optional>

namespace gfs::cli {

namespace {

std::size_t character_length(std::string_view text) {
  std::size_t length = 1;
  while (length < text.size() && length < 4 && (static_cast<unsigned char>(text[length]) & 0xc0) == 0x80) ++length;
  return length;
}

// A bracket expression such as [a-z]: its length, and whether it contains `character`. Without a closing bracket,
// read_set() returns nullopt, and the [ is literal.
struct Set {
  std::size_t length = 0;
  bool matches = false;
};

std::optional<Set> read_set(std::string_view pattern, std::string_view character) {
  std::size_t at = 1;
  const bool inverted = at < pattern.size() && (pattern[at] == '!' || pattern[at] == '^');
  if (inverted) ++at;
  const std::size_t first = at;
  bool found = false;
  auto next = [&] {
    if (pattern[at] == '\\' && at + 1 < pattern.size()) ++at;
    std::string_view one = pattern.substr(at, character_length(pattern.substr(at)));
    at += one.size();
    return one;
  };
  while (at < pattern.size() && (pattern[at] != ']' || at == first)) {
    const std::string_view low = next();
    const bool range = at + 1 < pattern.size() && pattern[at] == '-' && pattern[at + 1] != ']';
    if (range) ++at;
    const std::string_view high = range ? next() : low;
    found = found || (low <= character && character <= high);  // UTF-8 keeps the order of characters
  }
  if (at >= pattern.size()) return std::nullopt;
  return Set{at + 1, found != inverted};
}

// Matches the first character of `name` against the first element of `pattern`, which must not be *. Returns the
// element's length, or 0 on a mismatch.
std::size_t match_element(std::string_view pattern, std::string_view name) {
  const std::string_view character = name.substr(0, character_length(name));
  if (pattern[0] == '?') return 1;
  if (pattern[0] == '[') {
    if (std::optional<Set> set = read_set(pattern, character)) return set->matches ? set->length : 0;
  }
  const std::size_t escape = pattern[0] == '\\' && pattern.size() > 1 ? 1 : 0;
  return pattern.substr(escape).starts_with(character) ? escape + character.size() : 0;
}

}  // namespace

bool is_pattern(std::string_view text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      ++i;
    } else if (text[i] == '*' || text[i] == '?' || text[i] == '[') {
      return true;
    }
  }
  return false;
}

// A mismatch backtracks only to the last *, so the time is bounded by the product of the two lengths.
bool fits(std::string_view pattern, std::string_view name) {
  std::optional<std::string_view> after_star;
  std::string_view taken_from;
  while (true) {
    if (!pattern.empty() && pattern[0] == '*') {
      pattern.remove_prefix(1);
      after_star = pattern;
      taken_from = name;
      continue;
    }
    if (name.empty() && pattern.empty()) return true;
    const std::size_t length = name.empty() || pattern.empty() ? 0 : match_element(pattern, name);
    if (length > 0) {
      pattern.remove_prefix(length);
      name.remove_prefix(character_length(name));
      continue;
    }
    if (!after_star || taken_from.empty()) return false;
    taken_from.remove_prefix(character_length(taken_from));
    name = taken_from;
    pattern = *after_star;
  }
}

std::string literal_start(std::string_view pattern) {
  std::string start;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i] == '*' || pattern[i] == '?' || pattern[i] == '[') break;
    if (pattern[i] == '\\' && i + 1 < pattern.size()) ++i;
    start += pattern[i];
  }
  return start;
}

std::string escape_pattern(std::string_view text) {
  std::string escaped;
  for (char c : text) {
    if (std::string_view("*?[]\\~").find(c) != std::string_view::npos) escaped += '\\';
    escaped += c;
  }
  return escaped;
}

}  // namespace gfs::cli
