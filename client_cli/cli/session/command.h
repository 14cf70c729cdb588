// Command: one verb of gfs-cli, the same on the command line and in the shell. Each has a file in commands/.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "client_cli/cli/session/arguments.h"
#include "client_cli/cli/session/session.h"

namespace gfs::cli {

// What an argument names.
enum class Takes {
  text,      // anything; patterns in it are not ours
  path,      // what is in the cluster: patterns are expanded
  new_path,  // a path that may be free
  local,     // a file of this machine: ~ is the home directory
  server,
  trashed,  // an item of the trash
  snapshot,
  verb,
  machine,
  demo_machine,
  master,
  health_code,
  code_or_machine,
  cursor,
  group,  // of consumers
  mirror,
  key,
  mount,
};

// The limit for commands that take a list of paths. It is more than xargs passes, and more than a pattern expands to.
inline constexpr std::size_t kManyArguments = 1'000'000;

struct Command {
  std::string_view name;     // "ls", "server ls"
  std::string_view group;    // a heading of `help`
  std::string_view usage;    // what follows the name
  std::string_view summary;  // one line
  std::string_view help;     // details, with an example at the end
  std::vector<Option> options;
  std::size_t arguments_min = 0;
  std::size_t arguments_max = 0;
  // Returns the exit code. execute() reports an error on stderr.
  Result<int> (*run)(Session&, const Arguments&) = nullptr;
  bool shell_only = false;
  // The arguments' kinds, by place. If there are more arguments than kinds, the first one that is not text is repeated:
  // {local, new_path} is `put LOCAL... PATH`. Empty: all are new_path.
  std::vector<Takes> takes = {};
  std::string_view missing_ok = {};  // the option with which it is no error if nothing fits a pattern
  // The fixed words that Tab offers for the arguments, by place: {"", "now|beginning"}.
  std::vector<std::string_view> keywords = {};
};

}  // namespace gfs::cli
