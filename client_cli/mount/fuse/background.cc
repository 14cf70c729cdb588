#include "client_cli/mount/fuse/background.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "base/log_file.h"

namespace gfs::mount::fuse {

namespace {

int await_child(pid_t child, int pipe) {
  char ready = 0;
  if (::read(pipe, &ready, 1) == 1) return 0;
  int status = 0;
  return ::waitpid(child, &status, 0) == child && WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}

}  // namespace

Result<Background> Background::enter() {
  std::array<int, 2> pipe{};
  const pid_t child = ::pipe2(pipe.data(), O_CLOEXEC) == 0 ? ::fork() : -1;
  if (child < 0) return fail(Code::unavailable, "cannot start a process: {}", std::strerror(errno));
  ::close(pipe[child == 0 ? 0 : 1]);
  if (child > 0) ::_exit(await_child(child, pipe[0]));
  return Background(pipe[1]);
}

void Background::detach() const {
  ::setsid();  // not earlier, so that Ctrl-C also ends a child that is still starting
  log::write_to_syslog("gfs-mount");
  const int nothing = ::open("/dev/null", O_RDWR | O_CLOEXEC);
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(nothing, stream);
  ::close(nothing);
  [[maybe_unused]] const ssize_t written = ::write(parent_, "", 1);  // fails only if the parent is gone
  ::close(parent_);
}

}  // namespace gfs::mount::fuse
