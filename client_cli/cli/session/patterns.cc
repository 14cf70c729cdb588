#include "client_cli/cli/session/patterns.h"

#include <algorithm>
#include <cctype>
#include <optional>
#include <vector>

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

bool is_punctuation(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte < 0x80 && std::isalnum(byte) == 0 && !std::string_view("*?[]\\").contains(c);
}

// The bounds of the longest run around `at` that has no separator.
std::pair<std::size_t, std::size_t> run_around(std::string_view text, std::size_t at, bool (*is_separator)(char)) {
  std::size_t begin = at, end = at;
  while (begin > 0 && !is_separator(text[begin - 1])) --begin;
  while (end < text.size() && !is_separator(text[end])) ++end;
  return {begin, end};
}

// Marks the characters of the pattern that stand for `part[offset]` in an occurrence of `part`.
void mark_occurrences(std::string_view part, std::size_t offset, std::string_view pattern, std::vector<bool>& marks) {
  const auto lower = [](char c) { return std::tolower(static_cast<unsigned char>(c)); };
  for (std::size_t at = 0; at + part.size() <= pattern.size(); ++at) {
    if (std::ranges::equal(part, pattern.substr(at, part.size()), {}, lower, lower)) marks[at + offset] = true;
  }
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

std::string escape_parts_of(std::string_view path, std::string_view pattern, std::string_view special) {
  std::vector<bool> in_word(pattern.size()), in_fragment(pattern.size());
  for (std::size_t at = 0; at < path.size(); ++at) {
    if (!special.contains(path[at])) continue;
    const auto [word, word_end] = run_around(path, at, is_punctuation);
    mark_occurrences(path.substr(word, word_end - word), at - word, pattern, in_word);
    const auto [name, name_end] = run_around(path, at, [](char c) { return c == '/'; });
    if (at > name) mark_occurrences(path.substr(name, at + 1 - name), at - name, pattern, in_fragment);
    if (at + 1 < name_end) mark_occurrences(path.substr(at, name_end - at), 0, pattern, in_fragment);
  }
  const std::vector<bool>& copied = std::ranges::count(in_word, true) > 0 ? in_word : in_fragment;
  std::string escaped;
  for (std::size_t at = 0; at < pattern.size(); ++at) {
    if (copied[at]) {
      escaped += '\\';
    } else if (pattern[at] == '\\' && at + 1 < pattern.size()) {
      escaped += pattern[at++];  // the script has escaped the next character itself
    }
    escaped += pattern[at];
  }
  return escaped;
}

}  // namespace gfs::cli
