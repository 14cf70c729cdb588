// Background: continues the program in a child process, while the parent waits until the child is ready.
#pragma once

#include "base/result.h"

namespace gfs::mount::fuse {

class Background {
 public:
  // Returns only in the child. The parent exits with status 0 at detach(), or with the child's status if the child ends
  // before that. It must be called before any thread starts.
  static Result<Background> enter();

  // Leaves the terminal, sends the log to syslog, and lets the parent exit.
  void detach() const;

 private:
  explicit Background(int parent) : parent_(parent) {}

  int parent_;  // a pipe
};

}  // namespace gfs::mount::fuse
