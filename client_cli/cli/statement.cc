#include "client_cli/cli/statement.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "base/runtime/unique_fd.h"
#include "base/scope_exit.h"
#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/operands.h"
#include "client_cli/cli/commands/records/shell_job.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Result<> local_error(const std::string& what, int number) {
  const Code code = number == ENOENT ? Code::not_found : number == EACCES ? Code::not_allowed : Code::io_error;
  return fail(Error{code, what + ": " + std::strerror(number), {system_reason(number)}});
}

// With `forward_sigterm`, a SIGTERM to gfs-cli is passed on to the program.
int wait_for(Session& session, pid_t process, bool forward_sigterm) {
  int status = 0;
  while (waitpid(process, &status, 0) < 0) {
    if (errno != EINTR) return kFailed;
    if (told_to_end() && std::exchange(forward_sigterm, false)) kill(process, SIGTERM);
  }
  if (told_to_end()) return kInterrupted;
  const bool by_key = WIFSIGNALED(status) && WTERMSIG(status) == SIGINT;
  if (by_key && session.interactive()) session.out().raw_error("\n");  // the terminal shows ^C, and no line end
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

int run_local(Session& session, const std::string& text) {
  Streams streams = session.out().streams();
  UniqueFd nothing;
  if (session.input_is_script()) {  // it must not read the script
    nothing.reset(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    streams.input = nothing.get();
  }
  Result<pid_t> started = start_shell(text, streams);
  return started ? wait_for(session, *started, true) : session.report("", started.error());
}

Result<> open_file(const std::optional<Statement::File>& file, UniqueFd& descriptor) {
  if (!file) return {};
  const std::string path = local_path(file->path);
  const int how = file->append ? O_APPEND : O_TRUNC;
  descriptor.reset(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | how, 0666));
  return descriptor.get() < 0 ? local_error(path, errno) : Result<>();
}

bool replaces_content(const Statement::File& file) {
  struct stat found{};
  return !file.append && ::stat(local_path(file.path).c_str(), &found) == 0 && S_ISREG(found.st_mode) &&
         found.st_size > 0;
}

// Redirects the output for the lifetime of the result.
auto redirect(Output& out, Streams streams) {
  return ScopeExit([&out, before = out.redirect(streams)] { out.redirect(before); });
}

int run_into_program(Session& session, const Statement& statement, Streams streams) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return session.report("", local_error("a pipe", errno).error());
  UniqueFd from(ends[0]), to(ends[1]);
  Result<pid_t> program = start_shell(statement.program, {from.get(), streams.output, session.out().streams().error});
  from.reset();
  if (!program) return session.report("", program.error());
  int code = kOk;
  bool left = false;
  {
    const auto redirected =
        redirect(session.out(), {streams.input, to.get(), statement.errors_too ? to.get() : streams.error});
    code = execute(session, statement.words, statement.patterns);
    left = session.out().reader_left() && !session.request();  // after a change its outcome matters
  }
  to.reset();
  // If the command was interrupted, let the program finish its input, because consumed records are not redelivered.
  const int program_code = wait_for(session, *program, code != kInterrupted);
  return code == kOk || left ? program_code : code;
}

}  // namespace

int execute(Session& session, const Statement& statement) {
  if (!statement.local.empty()) return run_local(session, statement.local);
  const bool replaces_file = statement.output && replaces_content(*statement.output);
  UniqueFd output, errors;
  Result<> opened = open_file(statement.output, output);
  if (opened) opened = open_file(statement.errors, errors);
  if (!opened) return session.report("", opened.error());
  Streams streams = session.out().streams();
  if (statement.output) streams.output = output.get();
  streams.replaces_file = replaces_file;
  if (statement.errors) streams.error = errors.get();
  if (!statement.program.empty()) return run_into_program(session, statement, streams);
  if (statement.errors_too) streams.error = streams.output;
  const auto redirected = redirect(session.out(), streams);
  return execute(session, statement.words, statement.patterns);
}

}  // namespace gfs::cli
