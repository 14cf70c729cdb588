#include "client_cli/cli/statement.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <utility>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/commands/operands.h"
#include "client_cli/cli/commands/records/shell_job.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Result<> local_error(const std::string& what, int number) {
  const Code code = number == ENOENT ? Code::not_found : number == EACCES ? Code::not_allowed : Code::io_error;
  return fail(Error{code, what + ": " + std::strerror(number), {{"this machine", std::strerror(number)}}});
}

class Descriptor {
 public:
  explicit Descriptor(int descriptor = -1) : descriptor_(descriptor) {}
  ~Descriptor() { close(); }
  Descriptor(const Descriptor&) = delete;
  Descriptor& operator=(const Descriptor&) = delete;
  int get() const { return descriptor_; }
  void set(int descriptor) {
    close();
    descriptor_ = descriptor;
  }
  void close() {
    if (descriptor_ >= 0) ::close(descriptor_);
    descriptor_ = -1;
  }

 private:
  int descriptor_;
};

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
  Descriptor nothing;
  if (session.input_is_script()) {  // it must not read the script
    nothing.set(::open("/dev/null", O_RDONLY | O_CLOEXEC));
    streams.input = nothing.get();
  }
  Result<pid_t> started = start_shell(text, streams);
  return started ? wait_for(session, *started, true) : session.report("", started.error());
}

Result<> open_file(const std::optional<Statement::File>& file, Descriptor& descriptor) {
  if (!file) return {};
  const std::string path = local_path(file->path);
  const int how = file->append ? O_APPEND : O_TRUNC;
  descriptor.set(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC | how, 0666));
  return descriptor.get() < 0 ? local_error(path, errno) : Result<>();
}

// Redirects the output for the lifetime of this object.
class Redirected {
 public:
  Redirected(Output& out, Streams streams) : out_(out), before_(out.redirect(streams)) {}
  ~Redirected() { out_.redirect(before_); }

 private:
  Output& out_;
  const Streams before_;
};

int run_into_program(Session& session, const Statement& statement, Streams streams) {
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return session.report("", local_error("a pipe", errno).error());
  Descriptor from(ends[0]), to(ends[1]);
  Result<pid_t> program = start_shell(statement.program, {from.get(), streams.output, session.out().streams().error});
  from.close();
  if (!program) return session.report("", program.error());
  int code = kOk;
  bool left = false;
  {
    const Redirected redirected(session.out(),
                                {streams.input, to.get(), statement.errors_too ? to.get() : streams.error});
    code = execute(session, statement.words, statement.patterns);
    left = session.out().reader_left() && !session.request();  // after a change its outcome matters
  }
  to.close();
  // If the command was interrupted, let the program finish its input, because consumed records are not redelivered.
  const int program_code = wait_for(session, *program, code != kInterrupted);
  return code == kOk || left ? program_code : code;
}

}  // namespace

int execute(Session& session, const Statement& statement) {
  if (!statement.local.empty()) return run_local(session, statement.local);
  Descriptor output, errors;
  Result<> opened = open_file(statement.output, output);
  if (opened) opened = open_file(statement.errors, errors);
  if (!opened) return session.report("", opened.error());
  Streams streams = session.out().streams();
  if (statement.output) streams.output = output.get();
  if (statement.errors) streams.error = errors.get();
  if (!statement.program.empty()) return run_into_program(session, statement, streams);
  if (statement.errors_too) streams.error = streams.output;
  const Redirected redirected(session.out(), streams);
  return execute(session, statement.words, statement.patterns);
}

}  // namespace gfs::cli
