// lcd and lpwd: change and print the local working directory, which put and get use.
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdlib>
#include <cstring>

#include "client_cli/cli/commands/commands.h"
#include "client_cli/cli/session/exit_code.h"

namespace gfs::cli {

namespace {

Result<std::string> local_directory() {
  char path[PATH_MAX];
  if (getcwd(path, sizeof path) != nullptr) return std::string(path);
  const Reason why = system_reason(errno);
  return fail(Error{Code::io_error, "the local directory: " + why.reason, {why}});
}

Result<int> run_lpwd(Session& session, const Arguments&) {
  Result<std::string> path = local_directory();
  if (!path) return fail(std::move(path));
  if (session.out().json()) {
    session.out().object({{"path", *path}});
  } else {
    session.out().line(session.out().name(*path));
  }
  return kOk;
}

Result<int> run_lcd(Session& session, const Arguments& arguments) {
  const char* home = std::getenv("HOME");
  const std::string path = arguments.count() > 0 ? arguments[0] : home != nullptr ? home : "/";
  // --local DIR may be relative: it is opened first, so that it means the directory in which gfs-cli was started.
  Result<> connected = session.options().local.empty() ? Result<>() : session.connect();
  if (!connected) return fail(std::move(connected));
  if (::chdir(path.c_str()) == 0) return kOk;
  const int number = errno;
  const Code code = number == ENOENT ? Code::not_found : number == ENOTDIR ? Code::not_a_directory : Code::io_error;
  return fail(Error{code, path + ": " + std::strerror(number), {system_reason(number)}});
}

}  // namespace

const Command kLcd{
    .name = "lcd",
    .group = "Shell",
    .usage = "[LOCAL]",
    .summary = "change the local directory (default ~)",
    .help =
        "`put` and `get` resolve local paths in this directory, and programs after | and\n"
        "! run in it.\n"
        "Example: lcd ~/photos",
    .options = {},
    .arguments_max = 1,
    .run = run_lcd,
    .shell_only = true,
    .takes = {Takes::local},
};

const Command kLpwd{
    .name = "lpwd",
    .group = "Shell",
    .usage = "",
    .summary = "print the local directory",
    .help = "Example: lpwd",
    .options = {},
    .run = run_lpwd,
    .shell_only = true,
};

}  // namespace gfs::cli
