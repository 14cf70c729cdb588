// main() of all programs: see program.h.
#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

#include "base/runtime/program.h"

namespace {

// No other file may get the number of a closed standard stream. The opposite direction keeps its use an error.
void reserve_standard_streams() {
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) {
    if (::fcntl(stream, F_GETFD) >= 0) continue;
    // /dev/full also fails if it is reopened as /dev/stdout.
    if (stream == STDIN_FILENO || ::open("/dev/full", O_RDONLY) < 0)
      (void)::open("/dev/null", stream == STDIN_FILENO ? O_WRONLY : O_RDONLY);
  }
}

}  // namespace

int main(int argc, char** argv) {
  reserve_standard_streams();
  (void)std::signal(SIGCHLD, SIG_DFL);  // if the parent has ignored it, the exit status of children would be lost
  using gfs::Program;
  if (Program::first->next == nullptr) return Program::first->main(argc, argv);
  const std::string_view path = argc > 0 ? argv[0] : "";
  const std::string_view name = path.substr(path.rfind('/') + 1);  // npos + 1 is 0
  for (const Program* program = Program::first; program != nullptr; program = program->next) {
    if (program->name == name) return program->main(argc, argv);
  }
  std::fputs("gfs: call this program by one of its names:", stderr);
  for (const Program* program = Program::first; program != nullptr; program = program->next)
    std::fprintf(stderr, " %.*s", static_cast<int>(program->name.size()), program->name.data());
  std::fputc('\n', stderr);
  return 2;
}
