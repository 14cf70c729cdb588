#include "chunkserver/disks/chunk_move.h"

#include <utility>

namespace gfs::chunkserver {

Task<> ChunkMove::copy(Throttle throttle) {
  co_await check_not_abandoned();
  departure_ = co_await source_.departures().begin(handle_);
  const std::uint64_t length = departure_->chunk->length;
  arrival_ = co_await target_.arrivals().begin(handle_);
  for (std::uint64_t offset = 0; offset < length; offset += kFragmentMax) {
    co_await check_not_abandoned();
    const Instant begun = executor_.now();
    Bytes bytes = co_await source_.departures().read(departure_, offset);
    const std::uint64_t size = bytes.size();
    const std::uint32_t zeros = co_await source_.reads().written_zeros(handle_, offset, bytes);
    co_await target_.arrivals().write(arrival_, offset, std::move(bytes), zeros);
    if (throttle) co_await executor_.sleep(throttle(size, executor_.now() - begun));
  }
}

Task<> ChunkMove::finish() {
  ChunkMeta meta = co_await source_.departures().freeze(departure_);
  co_await check_not_abandoned();
  committing_ = true;
  co_await target_.arrivals().commit(arrival_, std::move(meta));
  committed_ = true;
  co_await check_not_abandoned();
  co_await switch_disks();
  co_await source_.departures().leave(departure_);
  departure_.reset();
}

void ChunkMove::abandon() {
  abandoned_ = true;
  if (departure_ && !switched_) departure_->thaw();
}

bool ChunkMove::clean_up() {
  departure_.reset();
  if (arrival_) target_.arrivals().drop(std::move(arrival_));
  return committed_;
}

Result<> ChunkMove::check_not_abandoned() const {
  if (abandoned_) return fail(Code::deadline, "chunk {}: its move takes too long", handle_);
  return {};
}

// The freeze does not keep the scrubber or a master from casting doubt on the replica.
Result<> ChunkMove::switch_disks() {
  Chunk& chunk = *departure_->chunk;
  const std::optional<ChunkInfo> copy = target_.chunks().find(handle_);
  if (!copy || target_.broken() || copy->suspect != chunk.suspect || chunk.damaged)
    return fail(Code::conflict, "chunk {}: it was found damaged or in doubt while it moved", handle_);
  target_.arrivals().take_over(chunk, source_.departures().evicted());
  chunk.superseded = true;
  switched_ = true;
  return {};
}

}  // namespace gfs::chunkserver
