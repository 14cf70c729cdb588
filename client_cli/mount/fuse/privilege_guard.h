// PrivilegeGuard: keeps a mount nosuid and nodev, unless its options allow otherwise.
//
// Any key can store a set-user-ID program that belongs to root. The two flags belong to each mount point, and a remount
// that bypasses our helper drops them without a request to this process. There are two defences:
//
// * The guard watches the mount table, and sets the flags again. That needs root and Linux 5.12, and reaches only this
//   process's mount namespace.
// * The kernel opens a program before it looks at the flag. The guard refuses that open for a set-ID file, unless the
//   caller's own mount table shows nosuid. A device has no such defence, because the kernel opens it without a request.
//
// Lives on the loop's thread.
#pragma once

#include <cstdint>
#include <string>

#include "base/runtime/event_loop.h"
#include "base/runtime/unique_fd.h"
#include "client_cli/mount/fuse/options.h"
#include "client_cli/mount/volume.h"

namespace gfs::mount::fuse {

class PrivilegeGuard {
 public:
  PrivilegeGuard(EventLoop& loop, Volume& volume, const Options& options);
  PrivilegeGuard(const PrivilegeGuard&) = delete;
  PrivilegeGuard& operator=(const PrivilegeGuard&) = delete;
  ~PrivilegeGuard() { loop_.unwatch(watch_); }

  // `device` identifies the file system in mount tables.
  void start(std::string device);
  // Opens a file for execve(). not_allowed: the kernel might honour its set-ID bits.
  Task<Opened> open_program(NodeId node, ThreadId thread);

 private:
  void restore_flags() const;
  bool is_nosuid_for(ThreadId thread) const;

  EventLoop& loop_;
  Volume& volume_;
  const std::uint64_t required_;  // MOUNT_ATTR_NOSUID and MOUNT_ATTR_NODEV

  std::string device_;
  UniqueFd table_;
  EventLoop::WatchId watch_ = 0;
};

}  // namespace gfs::mount::fuse
