#include "client_cli/mount/files/prefetch.h"

#include <algorithm>
#include <utility>

namespace gfs::mount {

namespace {

constexpr std::uint64_t kPiece = 1 << 20;
constexpr std::uint64_t kStreakMin = 256 << 10;
constexpr std::uint64_t kAheadMax = 8;      // pieces of one handle
constexpr std::size_t kPrefetchedMax = 32;  // of all handles
constexpr Duration kIdleTime = 5s;

}  // namespace

struct Prefetch::Piece {
  explicit Piece(std::size_t& counter) : count(counter) { ++count; }
  Piece(const Piece&) = delete;
  Piece& operator=(const Piece&) = delete;
  ~Piece() { --count; }

  std::size_t& count;
  std::optional<Bytes> bytes;  // empty if the read has failed
  WaitList<> arrived;
};

Task<Bytes> Prefetch::read(std::uint64_t offset, std::uint64_t size, std::uint64_t file_size) {
  if (std::exchange(generation_, view_.generation()) != view_.generation()) {
    pieces_.clear();
    streak_ = 0;
  }
  // The kernel's own read-ahead may swap two requests.
  const bool in_sequence = offset == expected_ || pieces_.contains(offset / kPiece);
  streak_ = in_sequence ? streak_ + size : 0;
  expected_ = offset + size;
  used_ = true;
  if (streak_ < kStreakMin + size && pieces_.empty()) co_return co_await view_.read(offset, size);
  if (in_sequence) request(offset, offset + size, file_size);
  if (!in_sequence) pieces_.clear();
  Bytes first = co_await take(offset, size);
  if (first.size() == size) co_return first;
  if (first.empty()) co_return co_await view_.read(offset, size);
  std::string all(first.view());
  all += (co_await take(offset + all.size(), size - all.size())).view();
  all += (co_await view_.read(offset + all.size(), size - all.size())).view();
  co_return Bytes::of(std::move(all));
}

void Prefetch::request(std::uint64_t offset, std::uint64_t end, std::uint64_t file_size) {
  const std::uint64_t first = offset / kPiece;
  // The piece before stays until the first half of this one is read, for swapped requests.
  const std::uint64_t kept = first - std::min<std::uint64_t>(first, offset % kPiece < kPiece / 2 ? 1 : 0);
  pieces_.erase(pieces_.begin(), pieces_.lower_bound(kept));
  const std::uint64_t last = (end - 1) / kPiece + std::min(kAheadMax, 1 + streak_ / kPiece);
  for (std::uint64_t number = first; number <= last && number * kPiece < file_size; ++number) {
    if (pieces_.contains(number)) continue;
    if (services_.prefetched >= kPrefetchedMax) break;
    const auto piece = pieces_[number] = std::make_shared<Piece>(services_.prefetched);
    group_.spawn(fetch(piece, number * kPiece, std::min(kPiece, file_size - number * kPiece)));
  }
  if (!std::exchange(watching_, true)) group_.spawn(drop_when_idle());
}

Task<> Prefetch::fetch(std::shared_ptr<Piece> piece, std::uint64_t offset, std::uint64_t size) {
  piece->bytes = (co_await view_.read(offset, size).outcome()).value_or(Bytes());
  piece->arrived.tell();
}

Task<Bytes> Prefetch::take(std::uint64_t offset, std::uint64_t size) {
  const auto found = pieces_.find(offset / kPiece);
  if (found == pieces_.end() || generation_ != view_.generation()) co_return Bytes();
  const std::shared_ptr<Piece> piece = found->second;
  if (!piece->bytes) co_await piece->arrived.wait();
  co_return piece->bytes.value_or(Bytes()).slice(offset % kPiece, size);
}

Task<> Prefetch::drop_when_idle() {
  while (std::exchange(used_, false)) co_await services_.connection.executor().sleep(kIdleTime);
  pieces_.clear();
  watching_ = false;
}

}  // namespace gfs::mount
