#include "client_cli/mount/fuse/caller.h"

#include <fmt/format.h>
#include <linux/capability.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <fstream>
#include <iterator>
#include <ranges>
#include <sstream>
#include <string>
#include <vector>

#include "base/runtime/own_proc.h"

namespace gfs::mount::fuse {

namespace {

constexpr std::uint64_t bit_of(int signal) { return std::uint64_t{1} << (signal - 1); }

// The kernel turns most fatal signals into a pending SIGKILL, but not those that dump core.
bool has_fatal_signal(pid_t thread) {
  std::uint64_t pending = 0;
  std::uint64_t harmless = bit_of(SIGCHLD) | bit_of(SIGCONT) | bit_of(SIGURG) | bit_of(SIGWINCH) | bit_of(SIGSTOP) |
                           bit_of(SIGTSTP) | bit_of(SIGTTIN) | bit_of(SIGTTOU);
  std::ifstream status(fmt::format("/proc/{}/status", thread));
  for (std::string line; std::getline(status, line);) {
    const std::uint64_t signals = std::strtoull(line.c_str() + (line.find(':') + 1), nullptr, 16);
    if (line.starts_with("SigPnd:") || line.starts_with("ShdPnd:")) pending |= signals;
    if (line.starts_with("SigBlk:") || line.starts_with("SigIgn:") || line.starts_with("SigCgt:")) harmless |= signals;
  }
  return (pending & ~harmless) != 0;
}

// The thread has taken the signal, and is closing its files.
bool exits_by_signal(pid_t thread) {
  // As proc(5) numbers the fields. The second is the name in parentheses, which may contain anything.
  constexpr std::size_t kAfterName = 3, kFlags = 9, kExitCode = 52;
  constexpr std::uint64_t kExiting = 4, kSignalBits = 0x7f;
  std::string text;
  std::getline(std::ifstream(fmt::format("/proc/{}/stat", thread)), text, '\0');
  std::istringstream rest(text.substr(text.rfind(')') + 1));
  const std::vector<std::string> fields(std::istream_iterator<std::string>(rest), {});
  if (fields.size() <= kExitCode - kAfterName) return false;
  const auto field = [&](std::size_t number) {
    return std::strtoull(fields[number - kAfterName].c_str(), nullptr, 10);
  };
  return (field(kFlags) & kExiting) != 0 && (field(kExitCode) & kSignalBits) != 0;
}

bool is_hidden(pid_t thread) {
  static const bool ids_match = has_own_proc();
  return thread <= 0 || !ids_match || ::access(fmt::format("/proc/{}/status", thread).c_str(), R_OK) != 0;
}

}  // namespace

CallerState state_of_caller(pid_t thread) {
  if (is_hidden(thread)) return CallerState::hidden;
  return has_fatal_signal(thread) || exits_by_signal(thread) ? CallerState::dying : CallerState::waiting;
}

bool is_outside_group(pid_t thread, gid_t group) {
  if (is_hidden(thread)) return false;
  std::ifstream status(fmt::format("/proc/{}/status", thread));
  for (std::string line; std::getline(status, line);) {
    const std::string value = line.substr(line.find(':') + 1);
    // The last of the four ids is the one for file access.
    if (line.starts_with("Gid:") && value.ends_with(fmt::format("\t{}", group))) return false;
    if (line.starts_with("Groups:")) {
      std::istringstream groups(value);
      if (std::ranges::count(std::views::istream<gid_t>(groups), group) > 0) return false;
    }
    if (line.starts_with("CapEff:")) return (std::strtoull(value.c_str(), nullptr, 16) >> CAP_FSETID & 1) == 0;
  }
  return false;
}

// The table of a caller in a chroot lacks the mounts above its root, so this process's own is better if it applies.
MountTable mounts_of_caller(pid_t thread) {
  if (is_hidden(thread)) return {};
  struct stat own{}, theirs{};
  const bool is_here = ::stat("/proc/self/ns/mnt", &own) == 0 &&
                       ::stat(fmt::format("/proc/{}/ns/mnt", thread).c_str(), &theirs) == 0 &&
                       own.st_ino == theirs.st_ino;
  return is_here ? read_mount_table() : read_mount_table(fmt::format("/proc/{}/mountinfo", thread));
}

bool may_have_hidden_callers() {
  constexpr ino_t kHostNamespace = 0xEFFFFFFC;  // the kernel's PROC_PID_INIT_INO
  struct stat own{};
  return ::stat("/proc/self/ns/pid", &own) != 0 || own.st_ino != kHostNamespace;
}

}  // namespace gfs::mount::fuse
