#include "client_cli/cli/completion.h"

#include <algorithm>
#include <iterator>

#include "base/text.h"
#include "bus/messages/event_kinds.h"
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

Offer offer_known(const std::string& word, Takes takes, const Directories& directories) {
  if (!directories.known) return {};
  KnownNames known = directories.known(takes);
  Offer usual = fitting("", word, std::move(known.usual));
  return usual.names.empty() ? fitting("", word, std::move(known.others)) : usual;
}

// "primary|all" is a fixed set; what is in capitals stands for something else.
std::vector<std::string> keywords_in(std::string_view choices) {
  std::vector<std::string> keywords;
  for (const std::string_view one : split_at(choices, '|')) {
    if (std::ranges::all_of(one, [](char c) { return c < 'A' || c > 'Z'; })) keywords.emplace_back(one);
  }
  return keywords;
}

std::vector<std::string> keywords_at(const Command& command, std::size_t position) {
  return keywords_in(position < command.keywords.size() ? command.keywords[position] : "");
}

Offer offer_argument(const std::string& word, Takes takes, const Directories& directories) {
  switch (takes) {
    case Takes::verb: {
      std::vector<std::string> topics = next_words_of_verbs({});
      topics.emplace_back("all");
      return fitting("", word, std::move(topics));
    }
    case Takes::server:
    case Takes::trashed:
    case Takes::machine:
    case Takes::demo_machine:
    case Takes::master:
    case Takes::health_code:
    case Takes::code_or_machine:
    case Takes::cursor:
    case Takes::group:
    case Takes::mirror:
    case Takes::key:
    case Takes::mount:
      return offer_known(word, takes, directories);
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

Takes kind_of_value(const Option& option) {
  if (option.name == "machine") return Takes::machine;
  if (option.name == "group") return Takes::group;
  if (option.value == "CURSOR") return Takes::cursor;
  if (option.value == "SERVER") return Takes::server;
  if (option.value == "PATH" || option.name == "path" || option.name == "root") return Takes::path;
  return option.value == "FILE" || option.value == "DIR" ? Takes::local : Takes::text;
}

std::vector<std::string> keywords_of(const Option& option) {
  if (option.value == "WHEN") return keywords_in("now|beginning");
  if (option.value == "WHERE") return keywords_in("local");
  if (option.value == "ROLE") return keywords_in("master|shadow|chunkserver|client|reader|admin|metrics");
  if (option.value != "KIND") return keywords_in(option.value);
  std::vector<std::string> kinds(bus::kEventKinds.begin(), bus::kEventKinds.end());
  kinds.insert(kinds.end(), bus::kLiveEventKinds.begin(), bus::kLiveEventKinds.end());
  return kinds;
}

Offer offer_value(const std::string& word, const Option& option, const Directories& directories) {
  const Takes takes = kind_of_value(option);
  return takes == Takes::text ? fitting("", word, keywords_of(option)) : offer_argument(word, takes, directories);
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

Offer offer_operand(const Typing& typing, const Command& command, std::size_t position,
                    const Directories& directories) {
  if (&command == &kHelp && position > 0)
    return fitting("", typing.word, next_words_of_verbs({typing.before.begin() + 1, typing.before.end()}));
  if (&command == &kWhy && typing.before.back() == "server")
    return offer_known(typing.word, Takes::server, directories);
  const Takes last = takes_at(command, position, position + 1);
  Offer found = offer_argument(typing.word, last, directories);
  // `put a b` may go on with another file, or with the target.
  const Takes before = takes_at(command, position, position + 2);
  if (found.names.empty() && before != last && command.arguments_max > command.takes.size())
    return offer_argument(typing.word, before, directories);
  std::vector<std::string> names = keywords_at(command, position);
  if (names.empty()) return found;
  names.insert(names.end(), found.names.begin(), found.names.end());
  return fitting("", typing.word, std::move(names));
}

}  // namespace

Offer offer(const Typing& typing, const Directories& directories) {
  if (typing.local) return offer_path(typing.word, directories.local);
  Found found = find_command(typing.before);
  // `health` and `mirror` are commands with arguments, and also the first words of other commands.
  std::vector<std::string> verbs = next_words_of_verbs(typing.before);
  if (!verbs.empty() && found.command != nullptr)
    std::ranges::move(keywords_at(*found.command, 0), std::back_inserter(verbs));
  Offer next_word = fitting("", typing.word, std::move(verbs));
  if (!next_word.names.empty() || found.command == nullptr) return next_word;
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
  return position < command.arguments_max ? offer_operand(typing, command, position, directories) : Offer();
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
