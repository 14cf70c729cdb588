// Runs another program to its end. Blocks: for worker threads and for gfs-cli.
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

// io_error: it cannot be started, or has failed. The first things that it printed may have secrets, so they are only in
// the error's `why`. deadline: the patience is over or `stop` was set, and it was killed with all its children.
Result<> run_child(ChildProcess child);

}  // namespace gfs
