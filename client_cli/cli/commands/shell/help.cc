#include <algorithm>
#include <array>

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

// With the text around them, these must fit on a screen of 24 lines and leave one for the prompt.
constexpr std::array kEveryday{
    &kLs,      &kPut,     &kGet,   &kCat,    &kMkdir,     &kCp,   &kMv, &kRm, &kTrashRestore, &kSnapshotCreate,
    &kRappend, &kRecords, &kWatch, &kStatus, &kMachineLs, &kSetup};

std::string everyday_commands() {
  std::string text = "Everyday commands\n";
  for (const Command* command : kEveryday) text += beside(command->name, 17, command->summary);
  return text + "\n`help COMMAND` explains a command. `help all` lists all commands and options.\n";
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
  const std::string list = all ? commands_by_subject(session) : everyday_commands();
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
  if (found.command == nullptr) return fail(unknown_verb(arguments.rest()));
  session.out().data(help_of(*found.command));
  return kOk;
}

}  // namespace

const Command kHelp{
    .name = "help",
    .group = "Help",
    .usage = "[COMMAND|all]",
    .summary = "list the commands, or explain one",
    .help =
        "Without an argument, shows the everyday commands. `help all` lists every command\n"
        "by subject.\n"
        "Example: help put",
    .options = {},
    .arguments_max = 3,
    .run = run_help,
    .takes = {Takes::verb},
};

}  // namespace gfs::cli
