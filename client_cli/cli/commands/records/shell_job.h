// Starts shell commands on this machine, or runs one with some bytes on its standard input.
#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "client_cli/cli/output/output.h"

namespace gfs::cli {

using Environment = std::vector<std::pair<std::string, std::string>>;

// Starts `sh -c COMMAND` with these streams, and adds `extra` to its environment. Thread-safe.
Result<pid_t> start_shell(const std::string& command, Streams streams, const Environment& extra = {});

// Runs a command and returns its exit status, which is 128 plus the signal number if it was killed. `streams` receives
// its output and errors. Thread-safe.
//
// With a timeout, the command has its own process group. If it runs for longer, it is killed with its child processes,
// and the error is Code::deadline.
Result<int> run_shell_job(const std::string& command, std::string_view input, Streams streams, const Environment& extra,
                          std::optional<Duration> timeout = {});

// The same with `streams.input` as its input.
Result<int> run_shell_job(const std::string& command, Streams streams, const Environment& extra,
                          std::optional<Duration> timeout);

}  // namespace gfs::cli
