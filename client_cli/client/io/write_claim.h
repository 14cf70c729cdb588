// WriteClaim: one writer's claim on a file, which tells readers and consumer groups that it is being written (bus::ClaimFile).
//
// One thread. The executor, and whatever `send` refers to, outlive it.
#pragma once

#include <functional>

#include "base/runtime/task_group.h"
#include "bus/messages/client/inode.h"
#include "client_cli/client/cluster/context.h"

namespace gfs::client {

class WriteClaim {
 public:
  static constexpr std::uint64_t kNoBytes = UINT64_MAX;
  // Gets a request without its inode and its writer.
  using Send = std::function<Task<>(bus::ClaimFile)>;

  WriteClaim(Executor& executor, Send send) : executor_(executor), send_(std::move(send)) {}
  // For a client without a mount session.
  WriteClaim(Context& context, const bus::FileInfo& file);

  // For a watched file: claims it, and keeps the claim until release(). not_found: the file has been removed.
  Task<> open();
  // The same if the file is already open. `claimed`: the master has just done the first part.
  void keep(bool claimed = false);
  // Must succeed before any byte from this offset on is written or cut off.
  Task<> cover(std::uint64_t from);
  // Fails if a kept claim has lapsed, and a worker may have removed the file.
  Task<> check();
  Task<> release();
  // A request that completes the file, and so ends the claim, is about to be sent.
  void note_completing();

  // Whether the master may have the claim.
  bool is_held() const { return held_; }
  bool is_kept() const { return kept_; }
  // The id under which the second constructor's claim is held; 0 before the first request.
  std::uint64_t writer() const { return writer_; }

 private:
  Task<> claim(bus::ClaimFile ask);
  Task<> renew();

  Executor& executor_;
  const Send send_;
  std::uint64_t writer_ = 0;
  bool held_ = false, kept_ = false;
  std::uint64_t from_ = kNoBytes;
  Instant renew_at_{};
  std::uint64_t ends_ = 0;
  TaskGroup renewals_;
};

}  // namespace gfs::client
