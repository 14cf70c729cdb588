#include "client_cli/cli/commands/commands.h"

#include <algorithm>
#include <span>

#include "base/scope_exit.h"
#include "client_cli/cli/commands/command_search.h"
#include "client_cli/cli/commands/meant_verb.h"
#include "client_cli/cli/commands/monitoring/traced.h"
#include "client_cli/cli/commands/operands.h"
#include "client_cli/cli/output/wrap.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

constexpr std::size_t kNameWordsMax = 3;

std::string first_words(const Words& words, std::size_t count) {
  return fmt::format("{}", fmt::join(std::span(words).first(std::min(count, words.size())), " "));
}

// The command's own options, and those that every command has.
std::vector<Option> with_common_options(const Command& command) {
  std::vector<Option> options = command.options;
  const bool has_h = std::ranges::find(options, 'h', &Option::letter) != options.end();
  options.push_back({.name = "json", .help = "print JSON, one object per line"});
  options.push_back({.name = "help", .help = "print this help"});
  if (!has_h) options.back().letter = 'h';
  return options;
}

Result<> check_count(const Command& command, const Arguments& arguments) {
  const std::size_t count = arguments.count();
  if (count >= command.arguments_min && count <= command.arguments_max) return {};
  return fail(Code::invalid_argument, "too {} arguments; usage: {}", count < command.arguments_min ? "few" : "many",
              usage_of(command));
}

Result<int> run_command(Session& session, const Command& command, Arguments& arguments, const Words& patterns) {
  if (arguments.has("help")) {
    session.out().data(help_of(command));
    return kOk;
  }
  if (command.shell_only && !session.in_shell()) {
    return fail(Code::invalid_argument, "{} works only in the shell: start gfs-cli without a command", command.name);
  }
  Result<> counted = check_count(command, arguments);
  if (!counted) return fail(std::move(counted));
  Result<> expanded = expand_operands(session, command, patterns, arguments);
  if (expanded && command.arguments_max < kManyArguments) expanded = check_count(command, arguments);
  if (!expanded) return fail(std::move(expanded));
  if (arguments.count() < command.arguments_min) return kOk;  // nothing fits a pattern, and that is fine
  if (!session.options().trace || session.traces()) return command.run(session, arguments);
  return run_traced(session, command.name, [&] { return command.run(session, arguments); });
}

// Overriding a number is common, but a second path, pattern or interval is usually meant as an addition.
void warn_of_dropped_values(Session& session, const Command& command, const Arguments& arguments) {
  for (const Option& option : command.options) {
    const bool is_number = option.value == "N" || option.value == "TIME" || option.value == "SIZE";
    if (option.repeats || (is_number && option.name != "every")) continue;
    const Words values = arguments.values(option.name);
    if (std::ranges::adjacent_find(values, std::not_equal_to()) != values.end())
      session.warn(fmt::format("--{} was given {} times, and only the last value counts", option.name, values.size()));
  }
}

bool occurs_in_help(const std::string& word) { return !word.contains('/') && !search_commands({word}).empty(); }

// Empty: the usual advice.
std::string advice_for_unknown(const Session& session, const Words& words) {
  const std::string help = session.in_shell() ? "help" : "gfs-cli help";
  if (words[0] == "gfs-cli") return "type the command without the name of the program";
  if (occurs_in_help(words[0])) {
    return fmt::format("`{} {}` lists the related commands", help,
                       escape_for_terminal(quote_word(words[0].substr(0, 100))));
  }
  return session.in_shell() ? "`help` lists the commands, and `!PROGRAM` runs a local program" : "";
}

}  // namespace

const std::vector<const Command*>& commands() {
  static const std::vector<const Command*> all{&kLs,
                                               &kTree,
                                               &kStat,
                                               &kCat,
                                               &kHead,
                                               &kTail,
                                               &kPut,
                                               &kGet,
                                               &kMkdir,
                                               &kRm,
                                               &kRmdir,
                                               &kMv,
                                               &kCp,
                                               &kLn,
                                               &kChmod,
                                               &kChown,
                                               &kTouch,
                                               &kDu,
                                               &kFind,
                                               &kTest,
                                               &kChecksum,
                                               &kAppend,
                                               &kRappend,
                                               &kRecords,
                                               &kTruncate,
                                               &kSetpolicy,
                                               &kGetpolicy,
                                               &kSetrep,
                                               &kTrashLs,
                                               &kTrashRestore,
                                               &kTrashPurge,
                                               &kSnapshotCreate,
                                               &kSnapshotLs,
                                               &kSnapshotDiff,
                                               &kSnapshotRestore,
                                               &kSnapshotRm,
                                               &kSnapshotUnlock,
                                               &kSnapshotSchedule,
                                               &kWatch,
                                               &kEventsTail,
                                               &kCursorLs,
                                               &kCursorSet,
                                               &kCursorRm,
                                               &kMirror,
                                               &kMirrorLs,
                                               &kMirrorAllow,
                                               &kConsume,
                                               &kGroupLs,
                                               &kGroupRetry,
                                               &kGroupRm,
                                               &kStatus,
                                               &kHealth,
                                               &kDf,
                                               &kMounts,
                                               &kMountsEvict,
                                               &kMachineInvite,
                                               &kMachineLs,
                                               &kMachineRemove,
                                               &kMachineReplace,
                                               &kServerLs,
                                               &kServerInfo,
                                               &kServerDrain,
                                               &kServerUndrain,
                                               &kServerMaint,
                                               &kServerReplace,
                                               &kServerForget,
                                               &kMasterLs,
                                               &kMasterAdd,
                                               &kMasterRemove,
                                               &kMasterTransfer,
                                               &kMasterPromote,
                                               &kKeyInit,
                                               &kKeyRequire,
                                               &kKeyInvite,
                                               &kKeyLs,
                                               &kKeyRevoke,
                                               &kKeyRenew,
                                               &kS3KeyAdd,
                                               &kS3Public,
                                               &kJoin,
                                               &kSetup,
                                               &kServerOkToStop,
                                               &kUpgradeFinalize,
                                               &kRepairStatus,
                                               &kRepairLs,
                                               &kRepairPause,
                                               &kRepairResume,
                                               &kRepairLimit,
                                               &kRebalanceStatus,
                                               &kRebalanceStart,
                                               &kRebalanceStop,
                                               &kWhy,
                                               &kScrubStatus,
                                               &kScrubStart,
                                               &kScrubPause,
                                               &kScrubResume,
                                               &kGossip,
                                               &kChunkLs,
                                               &kChunkInfo,
                                               &kChunkVerify,
                                               &kLeaseLs,
                                               &kLeaseRevoke,
                                               &kBackup,
                                               &kRestore,
                                               &kOrphanLs,
                                               &kOrphanGet,
                                               &kOrphanRm,
                                               &kCheckpointNow,
                                               &kLogStat,
                                               &kLogDump,
                                               &kLogRepair,
                                               &kGcStatus,
                                               &kGcLs,
                                               &kGcAllow,
                                               &kGcRestore,
                                               &kGcPurge,
                                               &kBenchRead,
                                               &kBenchWrite,
                                               &kBenchAppend,
                                               &kBenchMeta,
                                               &kTop,
                                               &kHealthAck,
                                               &kHealthMute,
                                               &kHealthUnmute,
                                               &kHealthTest,
                                               &kLogLevel,
                                               &kSupport,
                                               &kDemo,
                                               &kDemoStop,
                                               &kDemoStart,
                                               &kHelp,
                                               &kVersion,
                                               &kCompletion,
                                               &kCd,
                                               &kPwd,
                                               &kLcd,
                                               &kLpwd,
                                               &kClear,
                                               &kHistory,
                                               &kQuit,
                                               &kExit};
  return all;
}

Found find_command(const Words& words) {
  Found found;
  for (std::size_t count = 1; count <= std::min(words.size(), kNameWordsMax); ++count) {
    const auto named = std::ranges::find(commands(), first_words(words, count), &Command::name);
    if (named != commands().end()) found = {*named, count};
  }
  return found;
}

Error unknown_verb(const Words& words) {
  std::vector<std::string> family;
  for (const Command* command : commands()) {
    if (command->name.starts_with(words[0] + " ")) family.emplace_back(command->name);
  }
  if (!family.empty()) {
    const auto spaces = static_cast<std::size_t>(std::ranges::count(family.front(), ' '));
    const std::string given = first_words(words, spaces + 1);
    return {
        Code::invalid_argument,
        fmt::format("unknown command \"{}\"; choose one of: {}", escape_for_terminal(given), fmt::join(family, ", ")),
        {}};
  }
  std::string shown = escape_for_terminal(std::string_view(words[0]).substr(0, 100));
  if (words[0].find('/') != std::string::npos)
    return {Code::invalid_argument, fmt::format("unknown command \"{}\", and no script of that name", shown), {}};
  std::string text = fmt::format("unknown command \"{}\"", shown);
  std::string_view meant;
  if (const Command* command = command_for_task(words)) {
    meant = command->name;
  } else if (!occurs_in_help(words[0])) {  // otherwise it is no typo
    meant = meant_verb(words[0]);
  }
  if (!meant.empty()) text += fmt::format("; did you mean {}?", meant);
  return {Code::invalid_argument, std::move(text), {}};
}

int execute(Session& session, const Words& words) { return execute(session, words, patterns_in(words)); }

int execute(Session& session, const Words& words, const Words& patterns) {
  Found found = find_command(words);
  const auto is_req = [](const Option& option) { return option.name == "req"; };
  session.begin_command(found.command != nullptr && std::ranges::any_of(found.command->options, is_req));
  if (found.command == nullptr) return session.report("", unknown_verb(words), advice_for_unknown(session, words));
  const Command& command = *found.command;
  const auto name_ends = static_cast<std::ptrdiff_t>(found.words);
  const Words rest(words.begin() + name_ends, words.end()), rest_patterns(patterns.begin() + name_ends, patterns.end());
  Result<Arguments> arguments = Arguments::parse(rest, with_common_options(command));
  if (!arguments) return session.report(command.name, arguments.error());
  // --json after a verb holds for that command only.
  const ScopeExit restore_format([&session, before = session.out().json()] { session.out().set_json(before); });
  if (arguments->has("json")) session.out().set_json(true);
  warn_of_dropped_values(session, command, *arguments);
  Result<int> code = run_command(session, command, *arguments, rest_patterns);
  Result<> flushed = session.out().flush();
  session.report_staleness();
  if (code && interrupted()) code = kInterrupted;
  if (code && !flushed) code = fail(std::move(flushed));
  if (code) return *code;
  if (!session.out().reader_left()) return session.report(command.name, code.error());
  if (!session.request()) return kFailed;  // as in `cat PATH | head`: there is nothing to report
  Error error = std::move(code).error();
  error.message += "; changes that were already made remain";
  return session.report(command.name, error, "check the current state before you run the command again");
}

std::string usage_of(const Command& command) {
  std::string usage(command.name);
  if (!command.usage.empty()) usage += " " + std::string(command.usage);
  return usage;
}

std::string help_of(const Command& command) {
  constexpr std::size_t kOptionWidth = 24;
  std::string text = wrap(usage_of(command), 0, 4);
  text += wrap(command.summary, 2, 2) + "\n" + std::string(command.help) + "\n\nOptions\n";
  for (const Option& option : with_common_options(command)) {
    std::string shown = option.letter != 0 ? fmt::format("-{}, --{}", option.letter, option.name)
                                           : fmt::format("    --{}", option.name);
    if (!option.value.empty()) shown += " " + std::string(option.value);
    text += beside(shown, kOptionWidth, option.help);
  }
  return text;
}

}  // namespace gfs::cli
