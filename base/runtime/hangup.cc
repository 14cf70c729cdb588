#include "base/runtime/hangup.h"

#include <fcntl.h>
#include <signal.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <mutex>
#include <set>
#include <string>
#include <system_error>
#include <thread>

#include "base/log.h"
#include "base/runtime/signals_blocked.h"

namespace gfs {

namespace {

struct HangupListeners {
  std::mutex mutex;
  std::set<const std::function<void()>*> calls;
};

// Never destroyed, because the waiting thread outlives main().
HangupListeners& hangup_listeners() {
  static auto* const listeners = new HangupListeners;
  return *listeners;
}

// Keeps SIGHUP from terminating the process while no thread is waiting for it.
void ignore_hangup(int) {}

sigset_t hangup() {
  sigset_t set;
  sigemptyset(&set);
  sigaddset(&set, SIGHUP);
  return set;
}

// The path of the plain file behind stderr; empty: there is none.
std::string log_file() {
  struct stat file{};
  if (fstat(STDERR_FILENO, &file) != 0 || !S_ISREG(file.st_mode) || file.st_nlink == 0) return {};
  std::array<char, 4096> path;
  const ssize_t size = readlink("/proc/self/fd/2", path.data(), path.size());
  if (size <= 0 || static_cast<std::size_t>(size) == path.size()) return {};
  return {path.data(), static_cast<std::size_t>(size)};
}

void reopen(const std::string& path) {
  if (path.empty()) return log::info("hangup_ignored", {{"why", "the log is not written to a file"}});
  struct stat old{}, out{};
  const bool known = fstat(STDERR_FILENO, &old) == 0;
  const int opened = open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NOCTTY | O_NONBLOCK,
                          known ? old.st_mode & 0777 : 0640);
  if (opened < 0) return log::warn("log_not_reopened", {{"file", path}, {"why", std::strerror(errno)}});
  // With "> log 2>&1", stdout must be reopened too, or it would keep writing to the old file.
  const bool both = known && fstat(STDOUT_FILENO, &out) == 0 && out.st_dev == old.st_dev && out.st_ino == old.st_ino;
  if (both) dup2(opened, STDOUT_FILENO);
  dup2(opened, STDERR_FILENO);
  close(opened);
  log::info("log_reopened", {{"file", path}});
}

void wait_for_hangups(const std::string& path) {
  const SignalsBlocked blocked;  // other signals are for the threads that expect them
  const sigset_t set = hangup();
  while (true) {
    int signal = 0;
    if (sigwait(&set, &signal) != 0) continue;
    reopen(path);
    const std::lock_guard lock(hangup_listeners().mutex);
    for (const std::function<void()>* call : hangup_listeners().calls) (*call)();
  }
}

}  // namespace

void reopen_log_on_hangup() {
  struct sigaction action{};
  action.sa_handler = ignore_hangup;
  sigaction(SIGHUP, &action, nullptr);
  const sigset_t set = hangup();
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  try {
    std::thread([path = log_file()] { wait_for_hangups(path); }).detach();
  } catch (const std::system_error& error) {
    log::warn("hangups_ignored", {{"why", error.what()}});
  }
}

HangupListener::HangupListener(std::function<void()> call) : call_(std::move(call)) {
  const std::lock_guard lock(hangup_listeners().mutex);
  hangup_listeners().calls.insert(&call_);
}

HangupListener::~HangupListener() {
  const std::lock_guard lock(hangup_listeners().mutex);
  hangup_listeners().calls.erase(&call_);
}

}  // namespace gfs
