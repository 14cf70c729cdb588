#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/output/wrap.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

std::string overview(const Session& session) {
  std::string text;
  std::string_view group;
  for (const Command* command : commands()) {
    if (command->shell_only && !session.in_shell()) continue;
    if (command->group != group) {
      group = command->group;
      text += fmt::format("{}{}\n", text.empty() ? "" : "\n", group);
    }
    text += beside(usage_of(*command), 36, command->summary);
  }
  text += "\nhelp VERB explains one of them.\n";
  if (session.in_shell()) text += "VERB | PROGRAM, VERB > FILE and !PROGRAM use this machine's programs and files.\n";
  return text;
}

Result<int> run_help(Session& session, const Arguments& arguments) {
  if (arguments.count() == 0) {
    if (!session.in_shell()) {
      session.out().data(
          "gfs-cli [--master HOST[:PORT] | --local DIR] [--json] [--timeout SECONDS]\n"
          "        [--key FILE] [--quiet] [--no-color] [--trace] [VERB ... | SCRIPT]\n"
          "--stale-ok [--shadow HOST[:PORT],...]: shadows may answer reads while the master\n"
          "does not. Without a verb: a shell, or a script from standard input. -c 'VERB;\n"
          "VERB' runs several verbs; --keep-going continues after failures. --trace shows\n"
          "the steps of a verb on all nodes, with their times.\n\n");
    }
    session.out().data(overview(session));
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
    .group = "Others",
    .usage = "[VERB]",
    .summary = "lists the commands, or explains one",
    .help = "Example: help put",
    .options = {},
    .arguments_max = 2,
    .run = run_help,
    .takes = {Takes::verb},
};

}  // namespace gfs::cli
