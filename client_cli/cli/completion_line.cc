#include "client_cli/cli/completion_line.h"

#include <algorithm>

#include "client_cli/cli/cli.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/completion_sources.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

// Characters at which bash splits a word for completion (COMP_WORDBREAKS), although it is a single argument.
constexpr std::string_view kBashWordBreaks = "@=:";

// Formats a candidate for bash: quoted, and without the part before the last word break.
std::string for_bash(const std::string& word, const Typing& typing) {
  const std::string_view special = typing.quote == 0     ? " \t\"'\\;|&<>()$`!*?[]{}#~"
                                   : typing.quote == '"' ? "\"\\$`"
                                                         : "";
  std::string quoted;
  std::size_t cut = 0;
  for (std::size_t i = 0; i < word.size(); ++i) {
    if (special.contains(word[i])) quoted += '\\';
    quoted += word[i];
    if (typing.quote == 0 && i < typing.word.size() && kBashWordBreaks.contains(word[i])) cut = quoted.size();
  }
  return quoted.substr(cut);
}

bool works_without_shell(const std::string& verb) {
  const Command* command = find_command({verb}).command;
  return command == nullptr || !command->shell_only;
}

Offer offer_for(const Typing& typing, const Directories& directories) {
  Offer offered;
  if (!typing.before.empty()) return offer(typing, directories);
  if (!typing.word.starts_with('-')) {
    offered = offer(typing, directories);
    std::erase_if(offered.names, [](const std::string& name) { return !works_without_shell(name); });
    return offered;
  }
  for (const Option& option : options_before_verb()) {
    std::string name = "--" + std::string(option.name);
    if (name.starts_with(typing.word)) offered.names.push_back(std::move(name));
  }
  return offered;
}

}  // namespace

std::optional<CompletionLine> CompletionLine::asked_by(const Words& arguments) {
  const std::size_t at = verb_begins(arguments);
  if (arguments.size() != at + 4 || arguments[at] != "completion" || arguments[at + 2] != "--line") return std::nullopt;
  CompletionLine line{.shell = arguments[at + 1], .options = {}, .typing = typing_at_end(arguments[at + 3])};
  Words& before = line.typing.before;
  if (!before.empty()) before.erase(before.begin());  // the program's name
  const auto verb = before.begin() + static_cast<std::ptrdiff_t>(verb_begins(before));
  Words with_value = before;
  with_value.emplace_back("value");
  line.value = verb_begins(with_value) == with_value.size();
  line.options.assign(arguments.begin(), arguments.begin() + static_cast<std::ptrdiff_t>(at));
  if (!line.value) line.options.insert(line.options.end(), before.begin(), verb);
  before.erase(before.begin(), verb);
  return line;
}

int CompletionLine::answer(Session& session) const {
  if (typing.local || value) return kOk;  // leave these to the shell's own completion
  CompletionSources sources(session);
  const Offer offered = offer_for(typing, sources.directories());
  for (const std::string& name : offered.names) {
    std::string word = offered.kept + name;
    if (word.contains('\n')) continue;  // the scripts read lines
    const bool whole = offered.names.size() == 1 && !name.ends_with('/') && !name.ends_with('=');
    if (shell == "bash") word = for_bash(word, typing) + (whole && typing.quote == 0 ? " " : "");
    session.out().line(word);
  }
  return session.out().flush() ? kOk : kFailed;
}

}  // namespace gfs::cli
