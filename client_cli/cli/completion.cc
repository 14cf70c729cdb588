#include "client_cli/cli/completion.h"

#include <algorithm>
#include <optional>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/operands.h"

namespace gfs::cli {

namespace {

std::string common_start(const std::vector<std::string>& names) {
  std::string common = names.empty() ? "" : names.front();
  for (const std::string& name : names) {
    std::size_t same = 0;
    while (same < common.size() && same < name.size() && common[same] == name[same]) ++same;
    common.resize(same);
  }
  // Never end in the middle of a character.
  while (!common.empty() && names.size() > 1 && (static_cast<unsigned char>(common.back()) & 0x80) != 0)
    common.pop_back();
  return common;
}

// `text` as it continues a word in which `quote` is open.
std::string continued(std::string_view text, char quote) {
  if (quote == 0) return text.empty() ? "" : quote_word(text);
  std::string out;
  for (char c : text) {
    if (quote == '"' && (c == '"' || c == '\\')) out += '\\';
    out += c;
    if (quote == '\'' && c == '\'') out += "\\''";
  }
  return out;
}

Offer fitting(std::string kept, std::string_view typed, std::vector<std::string> names) {
  std::erase_if(names, [&](const std::string& name) { return !name.starts_with(typed); });
  std::ranges::sort(names);
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return {std::move(kept), std::move(names)};
}

std::vector<std::string> next_words_of_verbs(const Words& before) {
  std::string typed;
  for (const std::string& word : before) typed += word + " ";
  std::vector<std::string> words;
  for (const Command* command : commands()) {
    if (!command->name.starts_with(typed)) continue;
    const std::string_view rest = command->name.substr(typed.size());
    words.emplace_back(rest.substr(0, rest.find(' ')));
  }
  return words;
}

Offer offer_path(const std::string& word, const Names& names) {
  std::size_t slash = word.rfind('/');
  std::string directory = slash == std::string::npos ? "" : word.substr(0, slash + 1);
  std::string name = word.substr(directory.size());
  std::vector<std::string> candidates = names(directory.empty() ? "." : directory);
  // Hidden names only if the typed name begins with a dot.
  if (name.empty()) std::erase_if(candidates, [](const std::string& entry) { return entry.starts_with('.'); });
  return fitting(directory, name, std::move(candidates));
}

Offer offer_snapshot(const std::string& word, const Names& names) {
  std::vector<std::string> candidates = names("/.snapshots/");
  for (std::string& name : candidates) {
    if (name.ends_with('/')) name.pop_back();
  }
  return fitting("", word, std::move(candidates));
}

// Ids are offered once one begins to type one: addresses are easier to tell apart.
Offer offer_known(const std::string& word, const Things& things, bool (*first)(const std::string&)) {
  if (!things) return {};
  std::vector<std::string> names = things();
  if (word.empty()) std::erase_if(names, [&](const std::string& name) { return !first(name); });
  return fitting("", word, std::move(names));
}

Offer offer_argument(const std::string& word, Takes takes, const Directories& directories) {
  switch (takes) {
    case Takes::verb: {
      std::vector<std::string> topics = next_words_of_verbs({});
      topics.emplace_back("all");
      return fitting("", word, std::move(topics));
    }
    case Takes::server:
      return offer_known(word, directories.servers, [](const std::string& name) { return name.contains("://"); });
    case Takes::trashed:
      return offer_known(word, directories.trashed, [](const std::string& name) { return name.starts_with('/'); });
    case Takes::snapshot:
      if (!word.contains('/')) return offer_snapshot(word, directories.remote);
      break;
    case Takes::local:
      return offer_path(word, directories.local);
    case Takes::text:
      return {};
    case Takes::path:
    case Takes::new_path:
      break;
  }
  return offer_path(word, directories.remote);
}

// "primary|all" is a fixed set; what is in capitals stands for something else.
Offer offer_value(const std::string& word, const Option& option, const Directories& directories) {
  if (option.value == "SERVER") return offer_argument(word, Takes::server, directories);
  if (option.value == "PATH") return offer_argument(word, Takes::path, directories);
  if (option.value == "FILE" || option.value == "DIR") return offer_argument(word, Takes::local, directories);
  std::vector<std::string> values;
  for (std::string_view left = option.value; left.contains('|') || !values.empty();) {
    const std::size_t end = left.find('|');
    const std::string_view one = left.substr(0, end);
    if (std::ranges::all_of(one, [](char c) { return c < 'A' || c > 'Z'; })) values.emplace_back(one);
    if (end == std::string_view::npos) break;
    left.remove_prefix(end + 1);
  }
  return fitting("", word, std::move(values));
}

// The option that takes its value from the next word.
const Option* waits_for_value(const std::string& word, const Command& command) {
  if (word.size() < 2 || word[0] != '-') return nullptr;
  const std::string_view name = std::string_view(word).substr(word[1] == '-' ? 2 : 1);
  for (const Option& option : command.options) {
    const bool last_letter = word[1] != '-' && option.letter != 0 && word.back() == option.letter;
    if (!option.value.empty() && (option.name == name || last_letter)) return &option;
  }
  return nullptr;
}

Offer offer_option(const std::string& word, const Command& command, const Directories& directories) {
  const std::size_t equals = word.find('=');
  if (equals != std::string::npos) {
    const Option* option = waits_for_value(word.substr(0, equals), command);
    if (option == nullptr) return {};
    Offer values = offer_value(word.substr(equals + 1), *option, directories);
    values.kept = word.substr(0, equals + 1) + values.kept;
    return values;
  }
  std::vector<std::string> names{"--json", "--help"};
  for (const Option& option : command.options) names.push_back("--" + std::string(option.name));
  return fitting("", word, std::move(names));
}

}  // namespace

Offer offer(const Typing& typing, const Directories& directories) {
  if (typing.local) return offer_path(typing.word, directories.local);
  Found found = find_command(typing.before);
  // `health` is a verb, and the first word of others.
  const bool family = !typing.word.starts_with('-') && !next_words_of_verbs(typing.before).empty();
  if (typing.before.empty() || family) {
    return fitting("", typing.word, next_words_of_verbs(typing.before));
  }
  if (found.command == nullptr) return {};
  const Command& command = *found.command;
  std::size_t position = 0;
  const Option* waiting = nullptr;
  for (std::size_t i = found.words; i < typing.before.size(); ++i) {
    const bool value = waiting != nullptr;
    waiting = value ? nullptr : waits_for_value(typing.before[i], command);
    if (!value && !typing.before[i].starts_with('-')) ++position;
  }
  if (waiting != nullptr) return offer_value(typing.word, *waiting, directories);
  if (typing.word.starts_with('-')) return offer_option(typing.word, command, directories);
  if (position >= command.arguments_max) return {};
  if (&command == &kHelp && position > 0)
    return fitting("", typing.word, next_words_of_verbs({typing.before.begin() + 1, typing.before.end()}));
  const Takes last = takes_at(command, position, position + 1);
  Offer found_names = offer_argument(typing.word, last, directories);
  // `put a b` may go on with another file, or with the target.
  const Takes before = takes_at(command, position, position + 2);
  const bool other = found_names.names.empty() && before != last && command.arguments_max > command.takes.size();
  return other ? offer_argument(typing.word, before, directories) : found_names;
}

// Extends the word to the common start of the names. After a single one comes a space, unless it is a directory.
Completion complete(std::string_view line_to_cursor, const Directories& directories) {
  const Typing typing = typing_at_end(line_to_cursor);
  Offer offered = offer(typing, directories);
  if (offered.names.empty()) return {};
  const std::string common = common_start(offered.names);
  const std::size_t typed = typing.word.size() - offered.kept.size();
  Completion completion{common.size() > typed ? continued(common.substr(typed), typing.quote) : "", {}};
  if (offered.names.size() > 1) {
    completion.candidates = std::move(offered.names);
  } else if (!common.ends_with('/')) {
    if (typing.quote != 0) completion.insert += typing.quote;
    completion.insert += ' ';
  }
  return completion;
}

}  // namespace gfs::cli
