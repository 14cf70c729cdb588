#include "client_cli/cli/demo/demo_process.h"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <filesystem>
#include <fstream>

#include "base/disk/posix_file.h"
#include "base/runtime/program.h"

namespace gfs::cli {

namespace {

// Runs between fork() and exec() in a process with threads, so it must not allocate.
[[noreturn]] void become(const DemoProcess::Launch& launch, char* const* words, pid_t parent) {
  if (!launch.survives_parent && (::prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || ::getppid() != parent)) ::_exit(1);
  ::setsid();
  ::dup2(launch.input >= 0 ? launch.input : ::open("/dev/null", O_RDONLY), STDIN_FILENO);
  ::dup2(::open(launch.log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600), STDOUT_FILENO);
  ::dup2(STDOUT_FILENO, STDERR_FILENO);
  ::closefrom(STDERR_FILENO + 1);
  ::execv(launch.file.c_str(), words);
  ::_exit(127);
}

}  // namespace

Result<> DemoProcess::start(Launch launch) {
  std::vector<char*> words;
  for (std::string& word : launch.words) words.push_back(word.data());
  words.push_back(nullptr);
  const pid_t parent = ::getpid(), child = ::fork();
  if (child < 0) return errno_failure(errno, "start", launch.file);
  if (child == 0) become(launch, words.data(), parent);
  process_ = child;
  exited_ = false;
  name_ = launch.words.front();
  log_ = launch.log;
  return {};
}

void DemoProcess::kill() {
  if (running()) ::kill(process_, SIGKILL);
  wait();
  exited_ = false;
}

void DemoProcess::wait() {
  while (process_ != 0 && ::waitpid(process_, nullptr, 0) < 0 && errno == EINTR) continue;
  process_ = 0;
}

bool DemoProcess::running() {
  if (process_ != 0 && ::waitpid(process_, nullptr, WNOHANG) != 0) {
    process_ = 0;
    exited_ = true;
  }
  return process_ != 0;
}

Result<> DemoProcess::check() {
  if (running() || !exited_) return {};
  std::string reason = "its log is empty";
  std::ifstream lines(log_);
  for (std::string line; std::getline(lines, line);) {
    if (!line.starts_with("  try: ")) reason = line.starts_with("  why: ") ? line.substr(7) : line;
  }
  return fail(Code::io_error, "{} has exited: {}", name_, reason);
}

Result<std::string> find_program(const std::string& name) {
  std::error_code unknown;
  const std::filesystem::path own = std::filesystem::read_symlink("/proc/self/exe", unknown);
  const std::filesystem::path neighbour = own.parent_path() / name;
  for (const Program* program = Program::first; program != nullptr; program = program->next) {
    // A link gives the process the right name in `ps`.
    if (program->name == name) return (std::filesystem::equivalent(own, neighbour, unknown) ? neighbour : own).string();
  }
  if (::access(neighbour.c_str(), X_OK) != 0) return errno_failure(errno, "run", neighbour.string());
  return neighbour.string();
}

}  // namespace gfs::cli
