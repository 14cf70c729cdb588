#include "client_cli/cli/cli.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "base/home.h"
#include "base/units.h"
#include "bus/address.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/completion_line.h"
#include "client_cli/cli/script.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/shell.h"

namespace gfs::cli {

namespace {

const std::vector<Option> kGlobal{
    {0, "master", "ADDR", ""}, {0, "local", "DIR", ""}, {0, "timeout", "D", ""}, {'c', "command", "COMMANDS", ""},
    {0, "json", "", ""},       {0, "quiet", "", ""},    {0, "no-color", "", ""}, {0, "keep-going", "", ""},
    {'h', "help", "", ""},     {0, "version", "", ""},  {0, "stale-ok", "", ""}, {0, "shadow", "ADDR", ""},
    {0, "key", "FILE", ""},    {0, "trace", "", ""}};

// Where the verb begins, after the global options.
std::size_t first_verb(const Words& words) {
  std::size_t i = 0;
  while (i < words.size() && words[i].size() > 1 && words[i][0] == '-' && words[i] != "--") {
    std::string_view name = std::string_view(words[i]).substr(words[i].starts_with("--") ? 2 : 1);
    auto takes = std::ranges::find_if(kGlobal, [&](const Option& option) {
      return !option.value.empty() && (option.name == name || std::string_view(&option.letter, 1) == name);
    });
    i += takes == kGlobal.end() ? 1 : 2;
  }
  return std::min(i, words.size());
}

std::string environment(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// A duration; a bare number counts seconds.
Result<Duration> parse_seconds(const std::string& text) {
  const bool bare = text.find_first_not_of("0123456789.") == std::string::npos;
  return parse_duration(bare ? text + "s" : text);
}

// Whether shadows may answer reads, and which ones.
Result<> shadow_options(const Arguments& given, GlobalOptions& options) {
  const std::string wanted = environment("GFS_STALE_OK");
  options.stale_ok = given.has("stale-ok") || (!wanted.empty() && wanted != "0");
  if (given.has("shadow") && !options.stale_ok)
    return fail(Code::invalid_argument, "--shadow needs --stale-ok: a shadow's answers may be old");
  if (!options.stale_ok || !options.local.empty()) return {};
  Result<std::vector<bus::Address>> shadows = bus::master_addresses(given.value("shadow", environment("GFS_SHADOW")));
  if (!shadows) return fail(std::move(shadows));
  options.shadows = std::move(*shadows);
  return {};
}

Result<GlobalOptions> global_options(const Arguments& given) {
  GlobalOptions options;
  if (given.has("master") && given.has("local")) {
    return fail(Code::invalid_argument, "--master and --local exclude each other");
  }
  options.local = given.value("local");
  if (given.has("local") && options.local.empty()) return fail(Code::invalid_argument, "--local needs a directory");
  const std::string master = options.local.empty() ? given.value("master", environment("GFS_MASTER")) : "";
  if (!master.empty()) {
    Result<std::vector<bus::Address>> masters = bus::master_addresses(master);
    if (!masters) return fail(std::move(masters));
    options.master = fmt::format("{}", fmt::join(*masters, ","));
  }
  Result<> shadows = shadow_options(given, options);
  if (!shadows) return fail(std::move(shadows));
  options.key = given.value("key", environment("GFS_KEY"));
  for (std::string* path : {&options.key, &options.local}) {
    if (Result<> expanded = expand_home(*path); !expanded) return fail(std::move(expanded));
  }
  options.json = given.has("json");
  options.trace = given.has("trace");
  options.quiet = given.has("quiet");
  options.color = !given.has("no-color") && environment("NO_COLOR").empty();
  options.keep_going = given.has("keep-going");
  std::string timeout = given.value("timeout", environment("GFS_TIMEOUT"));
  if (timeout.empty()) return options;
  Result<Duration> parsed = parse_seconds(timeout);
  if (!parsed) return fail(std::move(parsed));
  if (*parsed < 1ms || *parsed > 24h) {
    return fail(Code::invalid_argument, "--timeout {}: must be from 1ms to 24h", timeout);
  }
  options.timeout = *parsed;
  return options;
}

}  // namespace

const std::vector<Option>& options_before_verb() { return kGlobal; }
std::size_t verb_begins(const Words& words) { return first_verb(words); }

int run(std::vector<std::string> arguments, Streams streams) {
  const std::optional<CompletionLine> line = CompletionLine::asked_by(arguments);
  if (line) arguments = line->options;
  std::size_t verb_at = first_verb(arguments);
  Words before(arguments.begin(), arguments.begin() + static_cast<std::ptrdiff_t>(verb_at));
  Words words(arguments.begin() + static_cast<std::ptrdiff_t>(verb_at), arguments.end());
  if (!words.empty() && words[0] == "--") words.erase(words.begin());
  Result<Arguments> given = Arguments::parse(before, kGlobal);
  Result<GlobalOptions> options;
  if (given) {
    options = global_options(*given);
  } else {
    options = fail(std::move(given));
  }
  if (!options) {
    GlobalOptions plain;
    plain.json = std::ranges::find(before, "--json") != before.end();
    return Session(plain, streams).report("", options.error());
  }
  Session session(*options, streams);
  if (line) return line->answer(session);
  if (given->has("help")) return execute(session, {"help"});
  if (given->has("version")) return execute(session, {"version"});
  if (given->has("command")) {
    if (!words.empty())
      return session.report("", {Code::invalid_argument, "-c cannot be combined with a command: " + words[0], {}});
    return run_script_text(session, given->value("command"));
  }
  if (!words.empty() && names_script(words)) {
    if (words.size() == 1) return run_script_file(session, words[0]);
    return session.report("", {Code::invalid_argument, "a script takes no arguments: " + words[1], {}});
  }
  if (!words.empty()) {
    int code = execute(session, words);
    if (code != kOk || session.demo() == nullptr) {
      session.leave();
      return code;
    }
  }
  if (isatty(streams.input) == 1) return run_shell(session);
  return run_script(session);
}

}  // namespace gfs::cli
