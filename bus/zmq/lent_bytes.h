// LentBytes: the large frames of one connection that ZeroMQ still holds.
//
// ZeroMQ lets go of a frame when the kernel has taken all of it, or when the connection has ended, on its I/O thread.
// What ZeroMQ holds cannot be withdrawn. So a fast connection gets enough to be busy always, and a slow one only a frame
// at a time.
//
// One owner, on the loop's thread; the frames may outlive it.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string_view>

#include "base/bytes.h"
#include "base/runtime/executor.h"

namespace gfs::bus {

class LentBytes : public std::enable_shared_from_this<LentBytes> {
 public:
  // `room` is called on the loop once after crowded() was true.
  explicit LentBytes(Executor& loop, std::function<void()> room = {}) : loop_(&loop), room_(std::move(room)) {}
  // The owner ends: `room` is not called any more.
  void release();

  // Whether a frame on a connection of this address must be lent. ZmqSocket copies small frames. Over inproc the receiver
  // gets the sender's memory and keeps it for as long as it likes, so a frame that is still held has arrived long ago.
  static bool counts(std::string_view address, const Bytes& frame) {
    return frame.size() >= kLeast && !address.starts_with("inproc://");
  }
  // The same bytes, counted until ZeroMQ lets go of them.
  Bytes lend(const Bytes& bytes);
  std::size_t held() const;
  bool crowded();
  // Nothing is held, and nobody waits for room.
  bool idle() const;

 private:
  static constexpr std::size_t kLeast = 8192;

  struct Loan;
  void returned(std::size_t size, Duration took);
  bool full() const;
  void tell();

  mutable std::mutex mutex_;  // guards everything below
  Executor* loop_;            // null: released
  std::function<void()> room_;
  std::size_t held_ = 0;
  bool slow_ = false;
  bool asked_ = false;    // for room
  bool telling_ = false;  // that there is room
};

}  // namespace gfs::bus
