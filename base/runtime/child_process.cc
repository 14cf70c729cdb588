#include "base/runtime/child_process.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>

#include "base/disk/posix_file.h"
#include "base/units.h"

namespace gfs {

namespace {

constexpr std::size_t kPrintedMax = 512;
constexpr int kChildPollMs = 20;

std::vector<char*> pointers_to(std::vector<std::string>& texts) {
  std::vector<char*> pointers;
  pointers.reserve(texts.size() + 1);
  for (std::string& text : texts) pointers.push_back(text.data());
  pointers.push_back(nullptr);
  return pointers;
}

// The child gets its own process group, and inherits neither the descriptors nor the signal settings of this process.
Result<pid_t> start_child(ChildProcess& child, const Descriptor& input, const Descriptor& output) {
  for (char** one = environ; *one != nullptr; ++one) {
    const std::string_view variable = *one;
    // The units load this allocator for the daemon. With the tarball, the host's programs cannot find it.
    if (variable == "LD_PRELOAD=libtcmalloc_minimal.so.4" || variable.starts_with("NOTIFY_SOCKET=")) continue;
    child.variables.emplace_back(variable);
  }
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, input.number(), STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&files, output.number(), STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&files, output.number(), STDERR_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t how;
  posix_spawnattr_init(&how);
  sigset_t signals;
  sigemptyset(&signals);
  posix_spawnattr_setsigmask(&how, &signals);
  sigfillset(&signals);
  posix_spawnattr_setsigdefault(&how, &signals);
  posix_spawnattr_setflags(&how, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  pid_t process = 0;
  const int error = posix_spawnp(&process, child.words.front().c_str(), &files, &how, pointers_to(child.words).data(),
                                 pointers_to(child.variables).data());
  posix_spawnattr_destroy(&how);
  posix_spawn_file_actions_destroy(&files);
  if (error == 0) return process;
  return fail(Code::io_error, "{}", errno_failure(error, "start", child.words.front()).error().message);
}

void read_printed(const Descriptor& from, int wait_ms, std::string& printed) {
  pollfd watched{from.number(), POLLIN, 0};
  if (::poll(&watched, 1, wait_ms) <= 0) return;
  std::array<char, 4096> buffer{};
  const ssize_t size = ::read(from.number(), buffer.data(), buffer.size());
  if (size > 0) printed.append(buffer.data(), std::min(static_cast<std::size_t>(size), kPrintedMax - printed.size()));
}

}  // namespace

Result<> run_child(ChildProcess child) {
  const Descriptor input(::memfd_create("input", MFD_CLOEXEC), "input");
  std::array<int, 2> ends{};
  if (input.number() < 0 || ::pwrite(input.number(), child.input.data(), child.input.size(), 0) < 0 ||
      ::pipe2(ends.data(), O_CLOEXEC) != 0)
    return errno_failure(errno, "start", child.words.front());
  const Descriptor from(ends[0], "output"), to(ends[1], "output");
  Result<pid_t> process = start_child(child, input, to);
  if (!process) return fail(std::move(process));
  const auto deadline = std::chrono::steady_clock::now() + child.patience;
  std::string printed;
  int status = 0;
  while (::waitpid(*process, &status, WNOHANG) == 0) {
    if (std::chrono::steady_clock::now() >= deadline || (child.stop != nullptr && *child.stop)) {
      ::kill(-*process, SIGKILL);
      ::waitpid(*process, &status, 0);
      return fail(Code::deadline, "the command did not end within {}", format_duration(child.patience));
    }
    read_printed(from, kChildPollMs, printed);
  }
  if (status == 0) return {};
  read_printed(from, 0, printed);
  printed.resize(printed.find_last_not_of('\n') + 1);
  auto failure = fail(Code::io_error, "the command ended with {} {}", WIFEXITED(status) ? "exit code" : "signal",
                      WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
  if (!printed.empty()) failure.error().why.push_back({"it printed", std::move(printed)});
  return failure;
}

}  // namespace gfs
