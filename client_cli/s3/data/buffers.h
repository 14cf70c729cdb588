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

  // For a small object that is stored in one piece. Nothing: there was no room soon, so the object has to be streamed.
  Task<std::optional<Semaphore::Held>> take_whole(Executor& executor, std::uint64_t size) {
    return take_within(executor, wholes_, size, 1s);
  }
  // For an XML body. Stalled uploads cannot use up this memory. overloaded: there was no room in time.
  Task<Semaphore::Held> take_document(Executor& executor, std::uint64_t size) {
    std::optional<Semaphore::Held> memory = co_await take_within(executor, documents_, size, 10s);
    if (!memory) co_await fail(Code::overloaded, "the gateway's buffers are in use");
    co_return *std::move(memory);
  }
  // Whether a body that could also be streamed may be read as a whole.
  bool has_spare_wholes() const { return wholes_.available() > kForWholes / 2; }

 private:
  static constexpr std::uint64_t kPiece = 1 << 20, kSmallPiece = 64 << 10;
  static constexpr std::uint64_t kForPieces = 20 << 20, kForWholes = 12 << 20, kForDocuments = 12 << 20;
  static constexpr std::size_t kInFlightMax = 6;

  static Task<std::optional<Semaphore::Held>> take_within(Executor& executor, Semaphore& pool, std::uint64_t size,
                                                          Duration wait) {
    if (size <= kSmallPiece) co_return Semaphore::Held();
    auto memory = co_await with_deadline(executor, executor.now() + wait, "", pool.take(size)).outcome();
    if (!memory) co_return std::nullopt;
    co_return *std::move(memory);
  }

  Semaphore pieces_{kForPieces}, wholes_{kForWholes}, documents_{kForDocuments};
};

}  // namespace gfs::s3
