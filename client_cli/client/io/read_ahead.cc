#include "client_cli/client/io/read_ahead.h"

#include <algorithm>

#include "client_cli/client/cluster/fragments.h"

namespace gfs::client {

void ReadAhead::fill(std::uint64_t end) {
  const std::uint64_t grown = pace_.window() - std::min(pace_.window(), kPiecesMax * kFragmentMax);
  const std::uint64_t bytes_max = bytes_max_ < kPiecesMax * kFragmentMax ? bytes_max_ : bytes_max_ + grown;
  while (position_ < end && pieces_.size() < kPiecesMax + grown / kFragmentMax) {
    std::uint64_t in_chunk = position_ % chunk_size_;
    std::uint64_t size = std::min({kFragmentMax - in_chunk % kFragmentMax, chunk_size_ - in_chunk, end - position_,
                                   pace_.piece() - in_chunk % kBlockSize});
    if (!pieces_.empty() && bytes_ + size > std::min(bytes_max, pace_.window())) return;
    auto promise = std::make_shared<Promise<Bytes>>();
    pieces_.push_back({position_, size, promise->future()});
    group_.spawn<Bytes>(read_(position_, size), [promise](Result<Bytes> bytes) { promise->set(std::move(bytes)); });
    position_ += size;
    bytes_ += size;
  }
}

void ReadAhead::seek(std::uint64_t offset) {
  position_ = offset;
  pieces_.clear();
  bytes_ = 0;
  group_.cancel();
}

Task<Bytes> ReadAhead::next(std::uint64_t end) {
  while (true) {
    fill(end);
    if (pieces_.empty()) co_return Bytes();
    Piece piece = std::move(pieces_.front());
    pieces_.pop_front();
    bytes_ -= piece.size;
    if (piece.size < pace_.window()) fill(end);
    Result<Bytes> bytes = co_await std::move(piece.bytes).outcome();
    if (!bytes) {
      seek(std::min(position_, piece.offset));
      co_await fail(std::move(bytes));
    }
    if (!bytes->empty()) co_return std::move(*bytes);
  }
}

}  // namespace gfs::client
