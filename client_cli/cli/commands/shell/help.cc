#include <algorithm>
#include <span>

#include "client_cli/cli/commands/command_search.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/wrap.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

constexpr std::string_view kSynopsis =
    "gfs-cli [--master HOST[:PORT] | --local DIR] [--key FILE] [--json]\n"
    "        [OPTION...] [COMMAND ... | SCRIPT]\n"
    "Without a command, gfs-cli opens a shell or runs a script from standard input.\n";

constexpr std::string_view kGlobalOptions =
    "Options (before the command)\n"
    "  --master HOST[:PORT]      connect to this master; separate several with commas\n"
    "  --local DIR               run or join the embedded cluster in this directory\n"
    "  --key FILE                authenticate with this key\n"
    "  --json                    print JSON, one object per line\n"
    "  --timeout SECONDS         time limit for each operation\n"
    "  --quiet                   suppress progress and notes\n"
    "  --no-color                disable colors\n"
    "  --trace                   show a command's steps on all nodes, with timings\n"
    "  --stale-ok                without a leader, read from a shadow or any master\n"
    "  --shadow HOST[:PORT],...  with --stale-ok: the shadows to read from\n"
    "  -c 'COMMAND; COMMAND'     run several commands\n"
    "  --keep-going              continue after a command fails\n"
    "  --version                 print the version\n";

constexpr std::string_view kLocalPrograms =
    "COMMAND | PROGRAM, COMMAND > FILE and !PROGRAM use local programs and files.\n";

constexpr std::size_t kMatchesShown = 12;

struct EverydayTask {
  std::vector<const Command*> commands;
  std::string_view purpose;
};

// With the text around them, these must fit on a screen of 24 lines and leave one for the prompt.
const std::vector<EverydayTask> kEveryday{
    {{&kLs, &kCd, &kFind, &kDu}, "browse files and directories"},
    {{&kPut, &kGet}, "upload and download"},
    {{&kCat, &kTail}, "print a file, or follow it as it grows"},
    {{&kMkdir, &kCp, &kMv, &kRm}, "create directories; copy, move and remove"},
    {{&kTrashLs, &kTrashRestore}, "find and restore deleted files"},
    {{&kSnapshotCreate, &kSnapshotLs}, "keep earlier states of a directory"},
    {{&kSetpolicy, &kGetpolicy}, "set and show replication, quotas and expiry"},
    {{&kRappend, &kRecords}, "append records to a file, and read them"},
    {{&kWatch}, "print changes as they happen"},
    {{&kConsume}, "run a command for each new file or record"},
    {{&kMirror}, "keep a copy in another cluster or on a disk"},
    {{&kStatus, &kHealth, &kDf}, "check the cluster and its free space"},
    {{&kMachineLs, &kMachineInvite}, "list and add machines"},
    {{&kKeyInvite, &kJoin}, "give a user or a program access"},
    {{&kDemo, &kSetup}, "try a cluster, or install one on this machine"},
    {{&kQuit}, "end the shell"},
};

std::string names_of(const Session& session, const std::vector<const Command*>& listed) {
  std::vector<std::string_view> names;
  for (const Command* command : listed) {
    if (!command->shell_only || session.in_shell()) names.push_back(command->name);
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

std::string everyday_commands(const Session& session) {
  std::string text = "Everyday commands\n";
  for (const EverydayTask& task : kEveryday) {
    const std::string names = names_of(session, task.commands);
    if (!names.empty()) text += beside(names, 29, task.purpose);
  }
  return text + "\n`help WORD` explains a command or searches for one. `help all` lists them all.\n";
}

std::string list_of_matches(std::span<const Command* const> matches) {
  std::string text = "Related commands\n";
  for (const Command* command : matches.first(std::min(matches.size(), kMatchesShown)))
    text += beside(command->name, 18, command->summary);
  if (matches.size() > kMatchesShown)
    text += fmt::format("  ... and {} more; add a word to narrow the search\n", matches.size() - kMatchesShown);
  return text + "\n`help COMMAND` explains a command.\n";
}

Result<int> explain_command(Session& session, const Command& command) {
  session.out().data(help_of(command));
  if (Result<> flushed = session.out().flush(); !flushed) return fail(std::move(flushed));
  const std::string related = names_of(session, related_commands(command));
  if (!related.empty() && session.out().to_terminal()) session.out().hint("\nSee also: " + related);
  return kOk;
}

std::string commands_by_subject(const Session& session) {
  std::vector<std::pair<std::string_view, std::string>> subjects;
  for (const Command* command : commands()) {
    if (command->shell_only && !session.in_shell()) continue;
    auto subject = std::ranges::find_if(subjects, [&](const auto& one) { return one.first == command->group; });
    if (subject == subjects.end()) subject = subjects.emplace(subjects.end(), command->group, "");
    subject->second += beside(usage_of(*command), 36, command->summary);
  }
  std::string text;
  for (const auto& [title, lines] : subjects) text += fmt::format("{}\n{}\n", title, lines);
  return text + "`help COMMAND` explains a command.\n";
}

std::string overview(const Session& session, bool all) {
  const std::string list = all ? commands_by_subject(session) : everyday_commands(session);
  if (session.in_shell()) return list + std::string(kLocalPrograms);
  if (all) return fmt::format("{}\n{}\n{}", kSynopsis, kGlobalOptions, list);
  return fmt::format("{}\n{}", kSynopsis, list);
}

Result<int> run_help(Session& session, const Arguments& arguments) {
  const bool all = arguments.count() == 1 && arguments[0] == "all";
  if (all || arguments.count() == 0) {
    session.out().data(overview(session, all));
    return kOk;
  }
  Found found = find_command(arguments.rest());
  if (found.command != nullptr) return explain_command(session, *found.command);
  const std::vector<const Command*> matches = search_commands(arguments.rest());
  if (matches.empty()) return session.report("help", unknown_verb(arguments.rest()), "`help all` lists all commands");
  session.out().data(list_of_matches(matches));
  return kOk;
}

}  // namespace

const Command kHelp{
    .name = "help",
    .group = "Help",
    .usage = "[COMMAND|WORD...|all]",
    .summary = "list, explain or search for commands",
    .help =
        "Without an argument, shows the everyday commands. `help all` lists every command\n"
        "by subject. Words that are not a command, such as quota or undelete, list the\n"
        "commands for that task.\n"
        "Example: help put",
    .options = {},
    .arguments_max = 16,
    .run = run_help,
    .takes = {Takes::verb},
};

}  // namespace gfs::cli
