#include "client_cli/cli/script.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/runtime/unique_fd.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"
#include "client_cli/cli/session/script_lines.h"
#include "client_cli/cli/session/words.h"
#include "client_cli/cli/statement.h"
#include "client_cli/transfer/transfer.h"

namespace gfs::cli {

namespace {

// Returns the exit code so far; sets `ended` if the script must not continue.
int run_line(Session& session, std::string_view line, int code, bool& ended) {
  Result<std::vector<Statement>> commands = split_commands(line);
  if (!commands) {
    code = session.report("", commands.error());
    ended = !session.options().keep_going;
    return code;
  }
  for (const Statement& command : *commands) {
    ended = interrupted();
    if (ended) return kInterrupted;  // this one is left out
    int one = execute(session, command);
    if (one != kOk) code = one;
    bool stop = one != kOk && !session.options().keep_going;
    ended = stop || session.wants_to_quit();
    if (ended) break;
  }
  return code;
}

int run_lines(Session& session, LocalSource input, const std::string& name) {
  ScriptLines lines;
  int code = kOk;
  bool ended = false, at_end = false;
  while (!ended) {
    Result<std::optional<std::string>> line = lines.next();
    if (line && *line) {
      session.set_script_line(name, lines.number());
      code = run_line(session, **line, code, ended);
      continue;
    }
    if (line && at_end) break;
    if (interrupted()) return kInterrupted;  // a script that comes through a pipe may have no end
    Result<std::string> piece = line ? input.read_some() : fail(std::move(line));
    session.set_script_line(name, lines.number() + 1);
    if (!piece) return session.report("", piece.error());
    at_end = piece->empty();
    lines.add(*piece);
    if (at_end) lines.end();
  }
  session.set_script_line("", 0);
  return code;
}

}  // namespace

int run_script_text(Session& session, const std::string& text) {
  session.enter_shell(false);
  bool ended = false;
  return run_line(session, text, kOk, ended);
}

int run_script(Session& session) {
  session.enter_shell(false);
  session.set_input_is_script();
  return run_lines(session, LocalSource::borrowed(session.out().streams().input, "standard input", interrupted), "");
}

int run_script_file(Session& session, const std::string& path) {
  session.enter_shell(false);
  const UniqueFd descriptor(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!descriptor) {
    const Reason why = system_reason(errno);
    return session.report("", {Code::io_error, path + ": " + why.reason, {why}});
  }
  return run_lines(session, LocalSource::borrowed(descriptor.get(), path, interrupted), path);
}

bool names_script(const Words& words) {
  const auto of_family = [&](const Command* command) { return command->name.starts_with(words[0] + " "); };
  if (find_command(words).command != nullptr || std::ranges::any_of(commands(), of_family)) return false;
  if (words[0].find_first_of("./") == std::string::npos) return false;
  struct stat found{};
  return ::stat(words[0].c_str(), &found) == 0 && (S_ISREG(found.st_mode) || S_ISFIFO(found.st_mode));
}

}  // namespace gfs::cli
