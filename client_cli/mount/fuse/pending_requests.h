// PendingRequests: runs the Volume's call for each request of the kernel, and sees to it that each gets one reply.
//
// A call waits for as long as the cluster is unreachable. Signals do not end the wait, because few programs expect EINTR from a
// file. The exceptions are a wait for a lock, a caller that is dying, and the mount's timeout. One ticker checks for the
// last two, so a request needs no timer.
//
// The kernel reports only that a signal has come, and /proc shows whether it is fatal. If the caller is hidden there, any
// signal therefore ends a long wait for an unreachable cluster.
//
// Lives on the loop's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <utility>

#include "base/runtime/task_group.h"
#include "client_cli/mount/errors.h"
#include "client_cli/mount/fuse/libfuse.h"
#include "client_cli/mount/volume.h"

namespace gfs::mount::fuse {

struct KernelRequest {
  fuse_req_t handle = nullptr;
  const char* operation = "";  // for the log
  NodeId node = 0;
  Call call = Call::name;
  bool waits_for_lock = false;
};

class PendingRequests {
 public:
  PendingRequests(Executor& executor, Volume& volume, std::optional<Duration> timeout);
  ~PendingRequests();

  // If the task succeeds, `reply` gets its value and must answer the request. Errors are answered here.
  template <class T, class Reply>
  void run(const KernelRequest& request, Task<T> task, Reply reply) {
    const std::uint64_t id = tasks_.next_id();
    if (!admit(id, request)) return;
    tasks_.spawn(std::move(task), [this, id, reply = std::move(reply)](Result<T> result) {
      const KernelRequest finished = take(id);
      if (!result) return reply_error(finished, result.error());
      if constexpr (std::is_void_v<T>) {
        reply(finished.handle);
      } else {
        reply(finished.handle, *result);
      }
    });
  }
  // For a request whose reply has no content.
  void run(const KernelRequest& request, Task<> task);

  // Answers all requests with ENOTCONN, now and from now on.
  void refuse_all();

 private:
  struct Waiting {
    KernelRequest request;
    Instant since;
  };

  bool admit(std::uint64_t id, const KernelRequest& request);
  KernelRequest take(std::uint64_t id);
  void reply_error(const KernelRequest& request, const Error& error);
  void log_failure(const KernelRequest& request, int number, const std::string& cause);
  void cancel(std::uint64_t id, int number);
  void on_interrupt(fuse_req_t handle);
  void start_ticker();
  void tick();

  Executor& executor_;
  Volume& volume_;
  bus::MountCounters& counters_;
  const std::optional<Duration> timeout_;

  std::map<std::uint64_t, Waiting> waiting_;  // by the id of the task, so the oldest is first
  TimerId ticker_ = 0;
  bool refusing_ = false;
  TaskGroup tasks_;
};

}  // namespace gfs::mount::fuse
