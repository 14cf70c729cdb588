#include "client_cli/mount/files/chunk_writes.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"

namespace gfs::mount {

namespace {

constexpr std::size_t kWritesMax = 64;
constexpr std::uint64_t kBytesInFlightMax = 16 << 20;
constexpr std::uint64_t kBytesWithSyncMax = 256 << 10;

bool overlaps(const Patch& patch, DirtyRanges::Range range) {
  return patch.offset < range.offset + range.size && range.offset < patch.end();
}

}  // namespace

bool ChunkWrites::has_room(DirtyRanges::Range range) const {
  if (flying_.empty()) return true;
  if (view_.record().appends || flying_.size() >= kWritesMax || bytes_ >= kBytesInFlightMax) return false;
  return std::ranges::none_of(flying_, [range](const Patch& one) { return overlaps(one, range); });
}

bool ChunkWrites::can_carry_sync(const DirtyRanges& dirty) const {
  if (!idle() || view_.record().appends) return false;
  std::uint64_t writes = 0, bytes = 0;
  for (auto range = dirty.next(0); range; range = dirty.next(range->offset + range->size)) {
    bytes += range->size;
    if (++writes > kWritesMax || range->size > client::kHintedWriteMax || bytes > kBytesWithSyncMax) return false;
  }
  return true;
}

// Writes that arrive meanwhile behind the cursor, or after the former end, wait for the next call.
Task<> ChunkWrites::send(DirtyRanges& dirty, Send what, std::function<void()> starting) {
  const std::uint64_t end = dirty.end();
  const bool carries_sync = what == Send::for_sync && can_carry_sync(dirty);
  for (std::uint64_t at = dirty.next(0).value_or(DirtyRanges::Range()).offset; at < end;) {
    const std::optional<DirtyRanges::Range> range = dirty.next(at);
    if (!range) break;
    const bool due = what != Send::whole_blocks || (range->offset + range->size) % DirtyRanges::kBlock == 0;
    if (due && !has_room(*range)) {
      co_await progress();
      continue;
    }
    at = range->offset + range->size;
    if (!due) continue;
    starting();
    sent_end_ = std::max(sent_end_, at);
    const client::SyncHint hint = carries_sync ? hint_for(dirty, *range) : client::SyncHint::none;
    start(dirty.take(range->offset), hint);
  }
}

client::SyncHint ChunkWrites::hint_for(const DirtyRanges& dirty, DirtyRanges::Range range) const {
  const std::uint64_t chunk_size = services_.connection.chunk_size();
  const std::optional<DirtyRanges::Range> next = dirty.next(range.offset + range.size);
  const bool is_last = !next || next->offset / chunk_size != range.offset / chunk_size;
  return is_last ? client::SyncHint::after_this_write : client::SyncHint::after_more_writes;
}

client::OpenFile& ChunkWrites::file() {
  Connection& connection = services_.connection;
  if (!file_) {
    file_ = std::make_unique<client::OpenFile>(connection.context, connection.reader, connection.writer, view_.info(),
                                               client::OpenFile::For::writing_mounted);
  }
  return *file_;
}

void ChunkWrites::start(Patch patch, client::SyncHint hint) {
  bytes_ += patch.bytes.size();
  ++unsynced_;
  const auto place = flying_.insert(flying_.end(), patch);
  group_.spawn(write(std::move(patch), hint), [this, place](Result<> written) {
    bytes_ -= place->bytes.size();
    flying_.erase(place);
    ended_(std::move(written));
    progress_.tell();
  });
}

Task<> ChunkWrites::write(Patch patch, client::SyncHint hint) {
  const std::uint64_t chunk_size = services_.connection.chunk_size();
  for (std::uint64_t done = 0; done < patch.bytes.size();) {
    const FileMap::Run run = view_.map().locate(patch.offset + done);
    const Bytes part = patch.bytes.slice(done, std::min(run.size, chunk_size - run.offset % chunk_size));
    if (view_.record().appends) co_await fill_last_chunk(run.offset);
    co_await write_stored(run.offset, part, hint);
    done += part.size();
  }
}

Task<> ChunkWrites::fill_last_chunk(std::uint64_t offset) {
  const std::uint64_t chunk_size = services_.connection.chunk_size();
  const std::uint64_t end = std::max(view_.map().stored_size(view_.record().size), written_.size);
  const std::uint64_t chunks = std::max<std::uint64_t>(view_.record().chunks, (end + chunk_size - 1) / chunk_size);
  const std::uint64_t full = chunks * chunk_size;
  if (offset >= full && end < full && !view_.map().gap_ends_at(full)) co_await write_stored(full - 1, client::zeros(1));
}

Task<> ChunkWrites::write_stored(std::uint64_t offset, Bytes bytes, client::SyncHint hint) {
  written_.from = std::min(written_.from, offset);
  const auto attempt = [&] { return file().write(offset, bytes, hint); };
  co_await services_.connection.persist<void>(attempt);
  view_.note_landed(offset);
  written_.size = std::max(written_.size, offset + bytes.size());
}

// Only chunks with data in the range are asked, because locating any other one would create it.
Task<> ChunkWrites::punch(std::uint64_t offset, std::uint64_t size) {
  const std::uint64_t chunk_size = services_.connection.chunk_size();
  const std::uint64_t end = view_.map().locate(offset + size - 1).offset + 1;
  for (std::uint64_t at = std::max(view_.map().locate(offset).offset, view_.map().begin()); at < end;) {
    const std::optional<client::ChunkReader::Extent> data = co_await view_.find_data(at);
    if (!data || data->begin >= end) break;
    at = std::min(end, (data->begin / chunk_size + 1) * chunk_size);
    written_.from = std::min(written_.from, data->begin);
    ++unsynced_;
    const auto attempt = [&] { return file().punch(data->begin, at - data->begin); };
    co_await services_.connection.persist<void>(attempt);
    view_.note_landed(data->begin);
  }
}

void ChunkWrites::note_shared(const bus::ShareChunks::Reply& last) {
  if (last.handle.value != 0) file().unsynced().note_handle(last.index, last.handle, last.epoch);
}

Task<ChunkWrites::Synced> ChunkWrites::sync() {
  while (!flying_.empty()) co_await progress();
  if (unsynced_ == 0) co_return Synced{};
  Synced synced = std::exchange(written_, {});
  unsynced_ = 0;
  if (MUTANT("mount_steps_before_sync")) co_return synced;
  const auto attempt = [this] { return file_->force(); };
  Result<client::OpenFile::Forced> forced =
      co_await services_.connection.persist<client::OpenFile::Forced>(attempt).outcome();
  if (!forced) {
    file_.reset();  // it would fail in the same way again
    co_await fail(std::move(forced));
  }
  file_->reported(*forced);
  synced.size = forced->size;
  co_return synced;
}

Task<> ChunkWrites::check_epoch(std::uint64_t epoch) {
  if (!file_) co_return;
  const auto attempt = [&] { return file_->unsynced().check_epoch(epoch); };
  Result<> kept = co_await services_.connection.persist<void>(attempt).outcome();
  if (!kept) abandon();
  co_await std::move(kept);
}

void ChunkWrites::note_truncated(std::uint32_t chunks) {
  if (file_) file_->unsynced().note_truncated(chunks);
}

void ChunkWrites::abandon() {
  group_.cancel();
  file_.reset();
  flying_.clear();
  bytes_ = unsynced_ = 0;
  written_ = {};
  progress_.tell();
}

void ChunkWrites::collect(DirtyRanges::Range range, std::vector<Patch>& patches) const {
  for (const Patch& one : flying_) {
    if (overlaps(one, range)) patches.push_back(one);
  }
}

}  // namespace gfs::mount
