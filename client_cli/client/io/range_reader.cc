#include "client_cli/client/io/range_reader.h"

#include <map>

#include "client_cli/client/cluster/fragments.h"

namespace gfs::client {
namespace {

constexpr std::uint64_t kStreakMin = 256 << 10;
constexpr std::uint64_t kReordered = 512 << 10;  // concurrent reads may arrive this far out of order
constexpr std::uint64_t kStreamAhead = 6 * kFragmentMax;
constexpr std::size_t kStreamsMax = 4;
constexpr Duration kStreamIdle = 5s;

// ReadAhead would take a short piece for a gap.
Task<Bytes> whole_piece(Task<Bytes> read, std::uint64_t size) {
  Bytes bytes = co_await std::move(read);
  if (bytes.size() < size) co_await fail(Code::conflict, "the file has become shorter");
  co_return bytes;
}

}  // namespace

struct RangeReader::Stream {
  Stream(RangeReader& reader, std::uint64_t offset)
      : count(reader.streams_),
        end(offset),
        ahead(kFragmentMax, kStreamAhead, pace,
              [&reader](std::uint64_t at, std::uint64_t size) { return whole_piece(reader.read_(at, size), size); }) {
    ++count;
    ahead.seek(offset);
  }
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;
  ~Stream() { --count; }

  bool is_near(std::uint64_t offset) const {
    return offset >= (pieces.empty() ? end : pieces.begin()->first) && offset <= end + kFragmentMax;
  }

  // Returns no bytes if the stream cannot serve the range.
  Task<Bytes> read(std::uint64_t offset, std::uint64_t size, std::uint64_t file_size) {
    const Semaphore::Held held = co_await turn.take(1);
    if (interrupted || !is_near(offset)) co_return Bytes();
    while (end < offset + size) {
      interrupted = true;
      const Bytes piece = co_await ahead.next(file_size);
      if (piece.empty()) co_return Bytes();
      interrupted = false;
      pieces.emplace(std::exchange(end, end + piece.size()), piece);
    }
    std::erase_if(pieces, [offset](const auto& one) { return one.first + one.second.size() + kReordered < offset; });
    auto piece = std::prev(pieces.upper_bound(offset));
    const Bytes first = piece->second.slice(offset - piece->first, size);
    if (first.size() == size) co_return first;
    std::string all(first.view());
    while (all.size() < size) all += (++piece)->second.view().substr(0, size - all.size());
    co_return Bytes::of(std::move(all));
  }

  std::size_t& count;
  std::map<std::uint64_t, Bytes> pieces;  // adjacent, up to `end`
  std::uint64_t end;
  bool interrupted = false;  // a read has failed or was cancelled, so a piece may be missing
  SharedWindows windows;
  Pace pace{Pace::For::reads, kStreamAhead, windows};
  Semaphore turn{1};
  ReadAhead ahead;
};

Task<Bytes> RangeReader::read(std::uint64_t offset, std::uint64_t size, std::uint64_t file_size,
                              std::uint64_t generation) {
  const bool outdated = std::exchange(generation_, generation) != generation;
  if (outdated || (stream_ ? !stream_->is_near(offset) : offset != expected_)) {
    stream_.reset();
    streak_ = 0;
  }
  if (!stream_ && streak_ >= kStreakMin && streams_ < kStreamsMax) stream_ = std::make_shared<Stream>(*this, offset);
  streak_ += size;
  expected_ = offset + size;
  used_ = true;
  if (const std::shared_ptr<Stream> stream = stream_) {
    if (idle_.empty()) idle_.spawn(drop_when_idle());
    Bytes bytes = (co_await stream->read(offset, size, file_size).outcome()).value_or(Bytes());
    if (!bytes.empty()) co_return bytes;
    stream_.reset();
    streak_ = 0;
  }
  co_return co_await read_(offset, size);
}

Task<> RangeReader::drop_when_idle() {
  while (std::exchange(used_, false)) co_await executor_.sleep(kStreamIdle);
  stream_.reset();
}

}  // namespace gfs::client
