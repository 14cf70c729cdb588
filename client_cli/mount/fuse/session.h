// Session: one mount's connection to the kernel. It reads requests from /dev/fuse whenever the loop runs.
//
// The loop, the Volume and the Notifier outlive it. The loop is stopped when the file system is unmounted.
#pragma once

#include <string>

#include "base/runtime/event_loop.h"
#include "client_cli/mount/fuse/notifier.h"
#include "client_cli/mount/fuse/operations.h"
#include "client_cli/mount/fuse/options.h"

namespace gfs::mount::fuse {

class Session {
 public:
  Session(EventLoop& loop, Volume& volume, Notifier& notifier, Options options);
  // Fails the requests that still wait, and unmounts. It runs the loop, so the loop must not be running.
  ~Session();

  // The mount is ready when this returns. If it fails, libfuse has printed the reason to stderr.
  Result<> mount();
  // Whether the kernel has ended the connection of a session that was mounted.
  bool is_unmounted() const;

 private:
  std::string kernel_options() const;
  // Returns false if there is no request at the moment.
  bool serve_one();
  void on_readable();
  void stop_reading();

  EventLoop& loop_;
  Notifier& notifier_;
  const Options options_;

  Target target_;
  bus::MountCounters& counters_;
  fuse_session* session_ = nullptr;
  fuse_buf buffer_{};  // libfuse allocates its memory
  std::string device_;
  EventLoop::WatchId watch_ = 0;
};

}  // namespace gfs::mount::fuse
