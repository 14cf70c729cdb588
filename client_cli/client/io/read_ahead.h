// ReadAhead: reads a file from front to back, and requests a few pieces of 1 MiB before the caller needs them; smaller and
// fewer ones over a slow connection, and more over a long one.
//
// If a piece fails, next() returns the error once; the next call tries the same piece again. Owned by OpenFile or
// RangeReader; one thread.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>

#include "base/bytes.h"
#include "base/runtime/task.h"
#include "base/runtime/task_group.h"
#include "client_cli/client/io/pace.h"

namespace gfs::client {

class ReadAhead {
 public:
  // Reads [offset, offset + size) of the file; size <= 1 MiB, within one chunk. The result is shorter, perhaps empty,
  // where the gap after a sealed chunk begins.
  using ReadPiece = std::function<Task<Bytes>(std::uint64_t offset, std::uint64_t size)>;

  // `pace` outlives it.
  ReadAhead(std::uint64_t chunk_size, std::uint64_t bytes_max, const Pace& pace, ReadPiece read)
      : chunk_size_(chunk_size), bytes_max_(bytes_max), pace_(pace), read_(std::move(read)) {}

  // The next piece before `end`, the file's current size. Skips gaps. Empty at the end.
  Task<Bytes> next(std::uint64_t end);
  // The next piece begins here.
  void seek(std::uint64_t offset);

 private:
  static constexpr std::size_t kPiecesMax = 4;
  struct Piece {
    std::uint64_t offset;
    std::uint64_t size;
    Future<Bytes> bytes;
  };

  void fill(std::uint64_t end);

  const std::uint64_t chunk_size_;
  const std::uint64_t bytes_max_;
  const Pace& pace_;
  const ReadPiece read_;
  std::uint64_t position_ = 0;  // where the next piece to request begins
  std::uint64_t bytes_ = 0;     // requested and not yet given to the caller
  std::deque<Piece> pieces_;
  TaskGroup group_;
};

}  // namespace gfs::client
