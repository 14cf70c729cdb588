// Buffers: bounds the memory for the bodies of all requests.
//
// A transfer never waits for it. If memory is short, it continues with one small piece at a time, so slow clients cannot
// stop the others. One thread.
#pragma once

#include "base/runtime/task_group.h"

namespace gfs::s3 {

class Buffers {
 public:
  static constexpr std::uint64_t kSmallPiece = 64 << 10;  // needs no reservation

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
    if (size <= kSmallPiece) co_return Semaphore::Held();
    auto memory = co_await with_deadline(executor, executor.now() + 1s, "", wholes_.take(size)).outcome();
    if (!memory) co_return std::nullopt;
    co_return *std::move(memory);
  }
  // The memory of an XML body. Stalled uploads cannot use it up.
  struct Document {
    std::vector<Semaphore::Held> pieces;
    std::optional<Semaphore::Held> overdraft;
  };
  // Reserves memory for bytes that have arrived, so a stalled client holds only as much as it has sent. One body at a time
  // may exceed the pool, or bodies that have filled it together would wait for each other. overloaded: no room in time.
  Task<> grow(Executor& executor, Document& document, std::uint64_t size) {
    if (document.overdraft || size <= kSmallPiece) co_return;
    if (documents_.available() >= size) co_return document.pieces.push_back(co_await documents_.take(size));
    auto turn = co_await with_deadline(executor, executor.now() + 10s, "", overdraft_.take(1)).outcome();
    if (!turn) co_await fail(Code::overloaded, "the gateway's buffers are in use");
    document.overdraft = *std::move(turn);
  }
  // Whether a body that could also be streamed may be read as a whole.
  bool has_spare_wholes() const { return wholes_.available() > kForWholes / 2; }

 private:
  static constexpr std::uint64_t kPiece = 1 << 20;
  static constexpr std::uint64_t kForPieces = 20 << 20, kForWholes = 12 << 20, kForDocuments = 8 << 20;
  static constexpr std::size_t kInFlightMax = 6;

  Semaphore pieces_{kForPieces}, wholes_{kForWholes}, documents_{kForDocuments}, overdraft_{1};
};

}  // namespace gfs::s3
