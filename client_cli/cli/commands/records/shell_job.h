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

// Starts `sh -c COMMAND` with these streams. `extra`: variables in addition to this program's. From any thread.
Result<pid_t> start_shell(const std::string& command, Streams streams, const Environment& extra = {});

// Waits for its end. The exit code, as a shell counts: 128 and the signal's number if one ended it. `streams`: where
// output and errors go. From any thread.
//
// With a timeout, the command has its own process group. If it runs for longer, it is killed with its child processes,
// and the error is Code::deadline.
Result<int> run_shell_job(const std::string& command, std::string_view input, Streams streams, const Environment& extra,
                          std::optional<Duration> timeout = {});

}  // namespace gfs::cli
