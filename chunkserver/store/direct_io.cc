#include "chunkserver/store/direct_io.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"
#include "base/probe.h"
#include "chunkserver/format/chunk_format.h"

namespace gfs::chunkserver {

namespace {

constexpr std::uint64_t kMergedMax = 4u << 20;
constexpr std::size_t kMergedPartsMax = 64;
// Well below the deadline of a call. A slower write pauses direct writes for kPauseTimes as long as it took.
constexpr Duration kPatience = 1s;
constexpr int kPauseTimes = 10;
constexpr Duration kPauseMax = 1min;
constexpr Duration kBeingRead = 10s;  // after its last read
constexpr std::size_t kReadChunksMax = 1024;

}  // namespace

Future<void> DirectIo::write(ChunkHandle handle, std::shared_ptr<File> file, std::uint64_t offset, Bytes bytes) {
  if (!writes_directly(handle, offset, bytes.size())) return file->write(offset, std::move(bytes));
  queue_.push_back({std::move(file), offset, std::move(bytes), executor_.now(), {}});
  Future<void> done = queue_.back().done.future();
  if (!std::exchange(writing_, true)) tasks_.spawn(write_queued());
  return done;
}

bool DirectIo::note_read(ChunkHandle handle, std::uint64_t offset, std::uint64_t size) {
  if (!reads_.contains(handle)) read_order_.push_back(handle);
  if (read_order_.size() > kReadChunksMax) {
    reads_.erase(read_order_.front());
    read_order_.pop_front();
  }
  Reads& reads = reads_[handle];
  reads.last = executor_.now();
  if (!is_large(size)) return false;
  const std::size_t part = offset * reads.begun.size() / kChunkSize;
  if (reads.begun.test(part)) return false;
  reads.begun.set(part);
  return true;
}

bool DirectIo::writes_directly(ChunkHandle handle, std::uint64_t offset, std::uint64_t size) const {
  if (!is_large(size) || executor_.now() < paused_until_) return false;
  const std::uint64_t unit = std::min<std::uint64_t>(size_min_, kDirectUnit);
  if (offset % unit != 0 || size % unit != 0) return false;
  const auto reads = reads_.find(handle);
  return reads == reads_.end() || reads->second.last + kBeingRead <= executor_.now();
}

Task<> DirectIo::write_queued() {
  const auto write_next = [this] {
    const trace::Scope scope(queue_.front().span);
    return write_merged(take_adjacent());
  };
  while (!queue_.empty()) co_await write_next();
  writing_ = false;
}

Task<> DirectIo::write_merged(std::vector<Write> merged) {
  const Write& first = merged.front();
  std::vector<Bytes> parts;
  parts.reserve(merged.size());
  for (const Write& one : merged) parts.push_back(one.bytes);
  Result<> written;
  if (executor_.now() >= paused_until_) {
    written = co_await first.file->write_direct(first.offset, std::move(parts)).outcome();
    const Duration took = executor_.now() - first.queued;
    if (took > kPatience) paused_until_ = executor_.now() + std::min(took * kPauseTimes, kPauseMax);
  } else {
    PROBE("queued direct writes went to the page cache");
    for (const Write& one : merged) {
      if (written) written = co_await one.file->write(one.offset, one.bytes).outcome();
    }
  }
  for (Write& one : merged) one.done.set(written);
}

// Takes the oldest write from the queue, and the writes that continue it in the same file.
std::vector<DirectIo::Write> DirectIo::take_adjacent() {
  std::vector<Write> merged;
  std::uint64_t size = 0;
  const auto continues = [&](const Write& next) {
    const std::uint64_t end = merged.front().offset + size;
    const bool adjacent = MUTANT("direct_merges_over_gap") ? next.offset >= end : next.offset == end;
    return next.file == merged.front().file && adjacent && size + next.bytes.size() <= kMergedMax;
  };
  for (auto next = queue_.begin(); next != queue_.end() && merged.size() < kMergedPartsMax;
       next = std::ranges::find_if(queue_, continues)) {
    size += next->bytes.size();
    merged.push_back(std::move(*next));
    queue_.erase(next);
  }
  if (merged.size() > 1) PROBE("direct writes were merged");
  return merged;
}

}  // namespace gfs::chunkserver
