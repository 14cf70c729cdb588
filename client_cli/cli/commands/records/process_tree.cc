#include "client_cli/cli/commands/records/process_tree.h"

#include <poll.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <sstream>
#include <string>
#include <thread>

#include "base/runtime/own_proc.h"
#include "client_cli/cli/output/interrupt.h"

namespace gfs::cli {

namespace {

using Clock = std::chrono::steady_clock;

constexpr Duration kGrace = 2s;
constexpr Duration kCheckEvery = 50ms;

struct Process {
  pid_t parent = 0, group = 0;
};

// Zombies are left out.
std::map<pid_t, Process> running_processes() {
  std::map<pid_t, Process> all;
  if (!has_own_proc()) return all;
  std::error_code failed;
  for (std::filesystem::directory_iterator entry("/proc", failed), end; !failed && entry != end;
       entry.increment(failed)) {
    pid_t id = 0;
    std::string line;  // "ID (NAME) STATE PARENT GROUP ...", where NAME may contain any character
    if (!(std::istringstream(entry->path().filename()) >> id)) continue;
    std::getline(std::ifstream(entry->path() / "stat"), line, '\0');
    char state = 0;
    Process one;
    std::istringstream fields(line.substr(line.rfind(')') + 1));
    if (fields >> state >> one.parent >> one.group && state != 'Z') all.emplace(id, one);
  }
  return all;
}

// Returns those of `groups` that still have a running process, and the groups of all descendants of these processes.
std::set<pid_t> running_groups(const std::set<pid_t>& groups) {
  const std::map<pid_t, Process> all = running_processes();
  std::set<pid_t> found;
  for (std::size_t before = SIZE_MAX; before != found.size();) {
    before = found.size();
    for (const auto& [id, one] : all) {
      const auto parent = all.find(one.parent);
      const bool descends = parent != all.end() && found.contains(parent->second.group);
      if ((descends || groups.contains(one.group)) && one.group > 1 && one.group != ::getpgrp())
        found.insert(one.group);
    }
  }
  return found;
}

void signal_groups(std::set<pid_t> groups, pid_t leader, int signal) {
  groups.insert(leader);  // even if /proc cannot be read
  for (const pid_t group : groups) (void)::killpg(group, signal);
}

bool has_exited(pid_t child) {
  siginfo_t info{};
  return ::waitid(P_PID, static_cast<id_t>(child), &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_pid != 0;
}

}  // namespace

bool exits_within(pid_t leader, Duration timeout) {
  const Clock::time_point start = Clock::now();
  // If the kernel has no pidfd_open(), poll() only sleeps.
  pollfd exit{static_cast<int>(::syscall(SYS_pidfd_open, leader, 0)), POLLIN, 0};
  bool forwarded = false;
  while (!has_exited(leader) && Clock::now() - start < timeout) {
    if (!forwarded && interrupted() && !told_to_end()) forwarded = ::killpg(leader, SIGINT) == 0;
    (void)::poll(&exit, 1, static_cast<int>(to_ms(std::min(kCheckEvery, timeout))));
  }
  if (exit.fd >= 0) ::close(exit.fd);
  return has_exited(leader);
}

void kill_process_tree(pid_t leader) {
  std::set<pid_t> groups = running_groups({leader});
  signal_groups(groups, leader, SIGTERM);
  signal_groups(groups, leader, SIGCONT);  // a stopped process cannot handle the signal
  for (const Clock::time_point until = Clock::now() + kGrace; !groups.empty() && Clock::now() < until;) {
    std::this_thread::sleep_for(kCheckEvery);
    groups = running_groups(groups);
  }
  signal_groups(groups, leader, SIGKILL);
}

void reap_orphans() {
  while (::getpid() == 1 && ::waitpid(-1, nullptr, WNOHANG | __WNOTHREAD) > 0) continue;
}

}  // namespace gfs::cli
