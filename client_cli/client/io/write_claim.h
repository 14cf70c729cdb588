// WriteClaim: one writer's claim on a file, which tells readers and consumer groups that it is being written (bus::ClaimFile).
//
// The master takes a claim that lapses for a change of the file. An idle writer therefore ends its claim first, if it has
// reported all its writes. A writer that has not reported them never ends it, except by completing the file.
//
// One thread. The executor, and whatever the callbacks refer to, outlive it.
#pragma once

#include <functional>
#include <optional>

#include "base/runtime/scoped_timer.h"
#include "base/runtime/task_group.h"
#include "bus/messages/client/inode.h"
#include "client_cli/client/cluster/context.h"

namespace gfs::client {

class WriteClaim {
 public:
  static constexpr std::uint64_t kNoBytes = UINT64_MAX;
  // Gets a request without its inode and its writer.
  using Send = std::function<Task<>(bus::ClaimFile)>;
  // Whether the master knows of every write that has begun.
  using IsReported = std::function<bool()>;

  WriteClaim(Executor& executor, Send send, IsReported is_reported)
      : executor_(executor), send_(std::move(send)), is_reported_(std::move(is_reported)) {}
  // For a client without a mount session. A writer that only appends needs no `is_reported`.
  WriteClaim(Context& context, const bus::FileInfo& file, IsReported is_reported = [] { return true; });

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
  // The mount was fenced, or has lost its session, so its claim no longer covers any bytes.
  void note_revoked();

  // Whether the master may have the claim.
  bool is_held() const { return held_; }
  bool is_kept() const { return kept_; }
  // The id under which the second constructor's claim is held; 0: there is none.
  std::uint64_t writer() const { return writer_; }

 private:
  Task<> claim(bus::ClaimFile ask);
  Task<> renew();

  Executor& executor_;
  const Send send_;
  const IsReported is_reported_;
  std::uint64_t writer_ = 0;
  bool held_ = false, kept_ = false;
  bool covers_bytes_ = false;  // some request of this claim has named an offset
  std::uint64_t from_ = kNoBytes;
  Instant renew_at_{};
  std::uint64_t ends_ = 0;
  std::optional<ScopedTimer> idle_;
  TaskGroup renewals_, releases_;
};

}  // namespace gfs::client
