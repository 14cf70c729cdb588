// OpLog: where the journal writes its ops: the files of one master, or the log of a group.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/runtime/task.h"

namespace gfs::master {

class OpLog {
 public:
  virtual ~OpLog() = default;

  // Appends ops with the next indices, and returns the last one when no failure can undo them any more. no_space,
  // unavailable: none of them is in the log.
  virtual Task<std::uint64_t> append(std::vector<std::string> ops) = 0;
  // Appends a record that says that everything before it is durable.
  virtual Task<> mark() = 0;
  virtual std::uint64_t last_index() const = 0;
};

}  // namespace gfs::master
