#include "client_cli/client/io/delivered_bytes.h"

#include "base/encoding/crc32c.h"
#include "base/mutant.h"

namespace gfs::client {
namespace {

constexpr std::size_t kRunsMax = 4096;

}  // namespace

void DeliveredBytes::note(std::uint64_t offset, const Bytes& bytes, bool at_end, std::uint64_t chunk_size) {
  const auto join = [chunk_size](Run& first, const Run& second) {
    if (first.end() != second.offset || second.offset % chunk_size == 0) return false;
    first.range = WrittenRanges::concatenated(first.range, second.range);
    return true;
  };
  const Run run{offset, {bytes.size(), crc32c(bytes.span())}};
  if (!std::exchange(open_, !at_end) || runs_.empty() || !join(runs_.back(), run)) runs_.push_back(run);
  if (runs_.size() <= kRunsMax) return;
  if (join(runs_[0], runs_[1])) runs_[1] = runs_[0];
  runs_.pop_front();
}

void DeliveredBytes::cut(std::uint64_t offset) {
  while (!runs_.empty() && runs_.back().end() > offset) runs_.pop_back();
  synced_ = std::min(synced_, offset);
}

Task<std::optional<std::uint64_t>> DeliveredBytes::check(Context* context, ChunkReader* reader, ChunkAt file,
                                                         ChunkReader::Now now) {
  std::optional<std::uint64_t> kept;
  if (loss_stamp_ != 0 && now.loss_stamp > loss_stamp_ && !MUTANT("follower_ignores_loss")) {
    context->layouts.drop_file(file.inode);
    const std::uint64_t chunk_size = context->master.chunk_size();
    const std::uint64_t safe = bus::epoch_of(now.loss_stamp) == bus::epoch_of(loss_stamp_) ? synced_ : 0;
    for (std::deque<Run> left = runs_; !left.empty() && left.back().end() > safe; left.pop_back()) {
      const Run& run = left.back();
      file.index = static_cast<std::uint32_t>(run.offset / chunk_size);
      Result<std::optional<std::uint32_t>> crc =
          co_await reader->checksum(file, run.offset % chunk_size, run.range.size).outcome();
      if ((!crc && crc.error().code == Code::not_kept) || co_await std::move(crc) == run.range.crc) break;
      kept = std::max(safe, run.offset);
    }
    const ChunkReader::End end = co_await reader->find_end(file.inode, file.path, file.index + 1,
                                                           ChunkReader::For::reading, context->deadline());
    if (!end.in_doubt) kept = std::min(end.size, kept.value_or(end.size));
  }
  loss_stamp_ = now.loss_stamp;
  synced_ = now.size;
  co_return kept;
}

}  // namespace gfs::client
