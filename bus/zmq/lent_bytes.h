// LentBytes: the large frames of one connection that ZeroMQ still holds.
//
// ZeroMQ releases a frame on its I/O thread, once the kernel has accepted all of it or the connection has closed.
// Frames that ZeroMQ holds cannot be cancelled. A fast connection therefore gets enough frames to stay busy, and a slow
// connection gets one frame at a time.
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
  // After crowded() has returned true, `room` is called once on the loop when the connection can accept more.
  explicit LentBytes(Executor& loop, std::function<void()> room = {}) : loop_(&loop), room_(std::move(room)) {}
  // Detaches the owner, so that `room` is no longer called.
  void release();

  // Whether a frame on a connection of this address must be lent. ZmqSocket copies small frames. Over inproc the receiver
  // gets the sender's memory and keeps it for as long as it likes, so a frame that is still held has arrived long ago.
  static bool counts(std::string_view address, const Bytes& frame) {
    return frame.size() >= kCountedFrameMin && !address.starts_with("inproc://");
  }
  // Wraps the bytes, so that they are counted until ZeroMQ releases them.
  Bytes lend(const Bytes& bytes);
  std::size_t held() const;
  bool crowded();
  // Whether no frame is held and no callback is pending.
  bool idle() const;

 private:
  static constexpr std::size_t kCountedFrameMin = 8192;

  struct Loan;
  void returned(std::size_t size, Duration took);
  bool full() const;
  void notify_room();

  mutable std::mutex mutex_;  // guards everything below
  Executor* loop_;            // null: released
  std::function<void()> room_;
  std::size_t held_ = 0;
  bool slow_ = false;
  bool room_wanted_ = false;    // the owner is waiting for room_
  bool notify_posted_ = false;  // a call of room_ has been posted
};

}  // namespace gfs::bus
