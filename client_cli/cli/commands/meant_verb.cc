#include "client_cli/cli/commands/meant_verb.h"

#include <algorithm>

#include "client_cli/cli/commands/commands.h"

namespace gfs::cli {

namespace {

constexpr std::size_t kWordMax = 40;  // longer words cannot be typos of a command

// How many letters must be changed, added, removed or swapped to turn one word into the other.
std::size_t distance(std::string_view from, std::string_view to) {
  std::vector<std::size_t> before, row(to.size() + 1), next(to.size() + 1);
  for (std::size_t j = 0; j <= to.size(); ++j) row[j] = j;
  for (std::size_t i = 1; i <= from.size(); ++i) {
    next[0] = i;
    for (std::size_t j = 1; j <= to.size(); ++j) {
      std::size_t change = row[j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1);
      next[j] = std::min({change, row[j] + 1, next[j - 1] + 1});
      bool swapped = i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1];
      if (swapped) next[j] = std::min(next[j], before[j - 2] + 1);
    }
    before = std::move(row);
    row = std::move(next);
    next.assign(to.size() + 1, 0);
  }
  return row[to.size()];
}

std::string_view first_word_of(const Command& command) { return command.name.substr(0, command.name.find(' ')); }

}  // namespace

std::string_view meant_verb(std::string_view word) {
  if (word.empty() || word.size() > kWordMax) return {};
  // Try a prefix match first. Then allow one typo in a short word, or two in a long word.
  std::string_view nearest;
  for (const Command* command : commands()) {
    const std::string_view name = first_word_of(*command);
    const bool shorter = nearest.empty() || name.size() < nearest.size();
    if (word.size() > 1 && name.starts_with(word) && shorter) nearest = name;
  }
  std::size_t least = nearest.empty() ? (word.size() < 5 ? 2 : 3) : 0;
  for (const Command* command : commands()) {
    const std::string_view name = first_word_of(*command);
    const std::size_t changes = least == 0 ? least : distance(word, name);
    if (changes >= least || changes >= name.size()) continue;
    least = changes;
    nearest = name;
  }
  return nearest;
}

}  // namespace gfs::cli
