// Runs another program and waits for it to exit. This blocks, so use it only on worker threads or in gfs-cli.
#pragma once

#include <atomic>
#include <string>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace gfs {

struct ChildProcess {
  std::vector<std::string> words;           // the program, which is looked for in PATH, and its arguments
  std::vector<std::string> variables = {};  // "NAME=value", besides those of this process
  std::string input = {};
  Duration patience = 30s;
  const std::atomic<bool>* stop = nullptr;
};

// Fails with io_error if the program cannot be started or fails. The start of its output may contain secrets, so it
// appears only in the error's `why`. After the timeout (`patience`), or once `stop` is set, kills the program and its
// children and fails with deadline.
Result<> run_child(ChildProcess child);

}  // namespace gfs
