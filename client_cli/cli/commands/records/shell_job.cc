#include "client_cli/cli/commands/records/shell_job.h"

#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "base/units.h"
#include "client_cli/cli/commands/records/process_tree.h"

namespace gfs::cli {

namespace {

// Holds the input in an anonymous file. Unlike a pipe, this needs no writer, and the command may leave it unread.
class Input {
 public:
  explicit Input(std::string_view bytes) : descriptor_(memfd_create("job", MFD_CLOEXEC)) {
    if (descriptor_ < 0) failed_ = errno;
    while (failed_ == 0 && !bytes.empty()) {
      const ssize_t written = ::write(descriptor_, bytes.data(), bytes.size());
      if (written < 0 && errno != EINTR) failed_ = errno;
      if (written > 0) bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    if (failed_ == 0 && lseek(descriptor_, 0, SEEK_SET) != 0) failed_ = errno;
  }
  Input(const Input&) = delete;
  Input& operator=(const Input&) = delete;
  ~Input() {
    if (descriptor_ >= 0) close(descriptor_);
  }
  int descriptor() const { return descriptor_; }
  int failed() const { return failed_; }

 private:
  int descriptor_;
  int failed_ = 0;
};

std::vector<std::string> variables(const Environment& extra) {
  std::vector<std::string> all;
  for (char** one = environ; *one != nullptr; ++one) {
    const std::string_view text = *one;
    const std::string_view name = text.substr(0, text.find('='));
    if (std::ranges::find(extra, name, &std::pair<std::string, std::string>::first) == extra.end())
      all.emplace_back(text);
  }
  for (const auto& [name, value] : extra) all.push_back(name + "=" + value);
  return all;
}

Result<pid_t> spawn_shell(const std::string& command, Streams streams, std::vector<std::string> texts, bool own_group) {
  posix_spawn_file_actions_t files;
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_init(&files);
  posix_spawnattr_init(&attributes);
  // Copy via higher descriptor numbers, so that no stream is overwritten before it has been copied.
  const int given[] = {streams.input, streams.output, streams.error};
  const int above = std::max({2, streams.input, streams.output, streams.error}) + 1;
  for (int i = 0; i < 3; ++i) posix_spawn_file_actions_adddup2(&files, given[i], above + i);
  for (int i = 0; i < 3; ++i) posix_spawn_file_actions_adddup2(&files, above + i, i);
  for (int i = 0; i < 3; ++i) posix_spawn_file_actions_addclose(&files, above + i);
  // Restore the default signal handling, because gfs-cli ignores some signals and blocks others in its threads.
  sigset_t none, usual;
  sigemptyset(&none);
  sigemptyset(&usual);
  for (const int one : {SIGPIPE, SIGINT, SIGTERM}) sigaddset(&usual, one);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &usual);
  constexpr short kSignals = POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF;
  posix_spawnattr_setflags(&attributes, own_group ? kSignals | POSIX_SPAWN_SETPGROUP : kSignals);
  std::string shell = "sh", option = "-c", text = command;
  char* const words[] = {shell.data(), option.data(), text.data(), nullptr};
  std::vector<char*> environment;
  for (std::string& one : texts) environment.push_back(one.data());
  environment.push_back(nullptr);
  pid_t process = 0;
  const int failed = posix_spawn(&process, "/bin/sh", &files, &attributes, words, environment.data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (failed != 0) {
    const Reason why = system_reason(failed);
    return fail(Error{Code::unavailable, "/bin/sh cannot be started: " + why.reason, {why}});
  }
  return process;
}

}  // namespace

Result<pid_t> start_shell(const std::string& command, Streams streams, const Environment& extra) {
  return spawn_shell(command, streams, variables(extra), false);
}

Result<int> run_shell_job(const std::string& command, std::string_view input, Streams streams, const Environment& extra,
                          std::optional<Duration> timeout) {
  const Input file(input);
  if (file.failed() != 0) return fail(Code::no_space, "the command's input: {}", std::strerror(file.failed()));
  streams.input = file.descriptor();
  return run_shell_job(command, streams, extra, timeout);
}

Result<int> run_shell_job(const std::string& command, Streams streams, const Environment& extra,
                          std::optional<Duration> timeout) {
  std::vector<std::string> texts = variables(extra);
  // A job does not report to the manager of the service that runs it.
  std::erase_if(texts, [](const std::string& text) { return text.starts_with("NOTIFY_SOCKET="); });
  Result<pid_t> process = spawn_shell(command, streams, std::move(texts), timeout.has_value());
  if (!process) return fail(std::move(process));
  const bool late = timeout && !exits_within(*process, *timeout);
  if (late) kill_process_tree(*process);
  int status = 0;
  while (waitpid(*process, &status, 0) < 0) {
    if (errno != EINTR) return fail(Code::internal, "the command's exit status is not known: {}", std::strerror(errno));
  }
  if (late) return fail(Code::deadline, "the command was killed after {}", format_duration(*timeout));
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

}  // namespace gfs::cli
