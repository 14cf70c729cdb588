// Buffers: bounds the memory for the bodies of all requests.
//
// A transfer never waits for it. If memory is short, it continues with one small piece at a time, so slow clients cannot
// stop the others. One thread.
#pragma once

#include "base/runtime/task_group.h"

namespace gfs::s3 {

class Buffers {
 public:
  struct Piece {
    std::uint64_t size = 0;
    Semaphore::Held memory;
  };

  // Whether a transfer that has this many pieces in flight may start another.
  bool allows_more(std::size_t in_flight) const {
    return in_flight == 0 || (in_flight < kInFlightMax && pieces_.available() > kForPieces / 2);
  }

  // The piece ends at a multiple of its full size.
  Task<Piece> take_piece(std::uint64_t offset) {
    if (pieces_.available() < kPiece) co_return Piece{kSmallPiece - offset % kSmallPiece};
    Semaphore::Held memory = co_await pieces_.take(kPiece);
    co_return Piece{kPiece - offset % kPiece, std::move(memory)};
  }

  // For a body that is needed in one piece. overloaded: there was no room in time.
  Task<Semaphore::Held> take_whole(Executor& executor, std::uint64_t size) {
    if (size <= kSmallPiece) co_return Semaphore::Held();
    auto memory = co_await with_deadline(executor, executor.now() + 10s, "", wholes_.take(size)).outcome();
    if (!memory) co_await fail(Code::overloaded, "the gateway's buffers are in use");
    co_return *std::move(memory);
  }
  // Whether a body that could also be streamed may be read as a whole.
  bool has_spare_wholes() const { return wholes_.available() > kForWholes / 2; }

 private:
  static constexpr std::uint64_t kPiece = 1 << 20, kSmallPiece = 64 << 10;
  static constexpr std::uint64_t kForPieces = 20 << 20, kForWholes = 12 << 20;
  static constexpr std::size_t kInFlightMax = 6;

  Semaphore pieces_{kForPieces}, wholes_{kForWholes};
};

}  // namespace gfs::s3
