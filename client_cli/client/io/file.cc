#include <algorithm>
#include <cstring>

#include "base/after_effects.h"
#include "base/encoding/crc32c.h"
#include "base/scope_exit.h"
#include "bus/messages/client/inode.h"
#include "client_cli/client/io/open_file.h"
#include "client_cli/client/io/pack_writer.h"

namespace gfs::client {

namespace {

constexpr Duration kKeepEvery = 10min;        // the master keeps an unfinished file for an hour
constexpr std::size_t kConcurrentSyncs = 16;  // chunks, in sync_all()
constexpr int kReloadsMax = 8;                // of the map, in one read
constexpr std::string_view kWritten = "the earlier data was written";

}  // namespace

OpenFile::OpenFile(Context& context, ChunkReader& reader, ChunkWriter& writer, FileInfo info, For purpose,
                   ChunkReader::End end, FileMap map)
    : context_(context),
      reader_(reader),
      writer_(writer),
      info_(std::move(info)),
      purpose_(purpose),
      map_(std::move(map)),
      size_(map_.stored_size(info_.size)),
      append_at_(size_),
      in_doubt_(end.in_doubt),
      has_lost_end_(end.lost),
      loss_stamp_(end.loss_stamp),
      unsynced_(context, writer, info_, !writes_in_place()),
      held_(purpose == For::writing_unfinished ? PackWriter::kSmallMax : 0),
      reading_(Pace::For::reads, kReadsMax * kFragmentMax, context.windows),
      writing_(Pace::For::writes, context.settings.window, context.windows),
      ahead_(context.master.chunk_size(), context.settings.read_ahead, reading_,
             [this](std::uint64_t address, std::uint64_t size) { return read_up_to_gap(address, size); }) {
  ahead_.seek(map_.begin());
  if (purpose_ == For::writing_unfinished) group_.spawn<void>(keep(), [](Result<>) {});
}

Result<> OpenFile::check_open() const {
  if (closed_) return fail(Code::invalid_argument, "{} is closed", info_.path);
  return {};
}

Result<> OpenFile::check_writable(std::uint64_t offset, std::uint64_t size) const {
  if (Result<> open = check_open(); !open) return open;
  if (purpose_ == For::reading || purpose_ == For::reading_by_address)
    return fail(Code::invalid_argument, "{} was opened for reading", info_.path);
  return check_range(offset, size, context_.master.chunk_size());
}

// The master would refuse too, but a cached layout may still lead to an expired chunk, for which the map is wrong.
Result<> OpenFile::check_kept(std::uint64_t address) const {
  if (address >= map_.begin()) return {};
  return fail(Code::not_kept, "{} is kept from byte {} on: earlier bytes have expired", info_.path,
              map_.shown_size(map_.begin()));
}

std::unexpected<Error> OpenFile::no_longer_has(std::uint64_t offset) const {
  return fail(Code::conflict,
              "{} no longer has byte {}: it was truncated, or has lost its end in a power cut or a restore", info_.path,
              offset);
}

FileMap::Run OpenFile::run_at(std::uint64_t offset, std::uint64_t size) const {
  const FileMap::Run run = map_.locate(offset);
  const std::uint64_t chunk_size = context_.master.chunk_size();
  return {run.offset, std::min({size, run.size, chunk_size - run.offset % chunk_size})};
}

Task<> OpenFile::reload_map() {
  FileMap map = co_await load_map(&context_, info_.inode, info_.path);
  if (purpose_ == For::reading_by_address) map = FileMap(context_.master.chunk_size(), {}, map.begin(), 0);
  is_log_ = is_log_ || map.has_gaps() || map.begin() > 0;
  map_ = std::move(map);
}

Task<> OpenFile::adopt(ChunkReader::End end) {
  if (purpose_ != For::reading_by_address && map_.gaps_before(end.size) != end.gaps) co_await reload_map();
  size_ = end.size;
}

Task<ChunkReader::End> OpenFile::find_end(std::uint32_t chunks) {
  const ChunkReader::End end =
      co_await reader_.find_end(info_.inode, info_.path, chunks, ChunkReader::For::reading, context_.deadline());
  in_doubt_ = end.in_doubt;
  has_lost_end_ = end.lost;
  if (loss_stamp_ == 0) loss_stamp_ = end.loss_stamp;
  co_return end;
}

Task<> OpenFile::measure(std::uint32_t chunks) {
  const ChunkReader::End end = co_await find_end(chunks);
  if (end.size <= size_) co_return;
  // A cached layout may show a hole or a pack's part that has grown since. A new reader has none.
  if (advanced_ != Instant() || info_.packed) context_.layouts.drop_file(info_.inode);
  if (map_.gaps_before(end.size) != end.gaps) co_await reload_map();
  size_ = std::max(size_, end.size);
}

Task<> OpenFile::start_over(std::uint32_t chunks) {
  context_.layouts.drop_file(info_.inode);
  const ChunkReader::End end = co_await find_end(chunks);
  if (is_log_ || end.gaps > 0) co_await reload_map();
  size_ = end.size;
}

struct OpenFile::Range {
  std::uint64_t offset = 0;
  std::string bytes;
  std::uint64_t begun = 0;  // this much of it was asked for
  std::optional<Error> failed;
  std::uint64_t end = UINT64_MAX;  // where the file has turned out to end
};

Task<Bytes> OpenFile::read(std::uint64_t offset, std::uint64_t size) {
  co_await check_open();
  if (offset >= this->size()) co_return Bytes();
  size = std::min(size, this->size() - offset);
  if (const FileMap::Run run = run_at(offset, kFragmentMax); size <= run.size)
    co_return co_await read_piece(run.offset, size, context_.deadline());
  reading_.resume(context_.executor.now());
  Range range{offset, std::string(size, '\0')};
  std::vector<Task<>> reads;
  for (std::uint64_t i = 0; i < std::max(kReadsMax, reading_.window() / kFragmentMax); ++i)
    reads.push_back(read_pieces(&range));
  (void)co_await all_of(std::move(reads));
  if (range.failed) co_await fail(std::move(*range.failed));
  range.bytes.resize(std::min(size, range.end));
  co_return Bytes::of(std::move(range.bytes));
}

// Each piece has its own deadline: a long range may take as long as it needs, if only the pieces come.
Task<> OpenFile::read_pieces(Range* range) {
  while (range->begun < std::min(range->bytes.size(), range->end) && !range->failed) {
    const std::uint64_t at = range->begun;
    const FileMap::Run run = run_at(range->offset + at, std::min(range->bytes.size() - at, 2 * kFragmentMax));
    const std::uint64_t size = cut(run.offset, run.size, context_.master.chunk_size(), reading_.piece()).front().size;
    range->begun = at + size;
    Result<Bytes> got = co_await read_piece(run.offset, size, context_.deadline()).outcome();
    if (!got && !range->failed) range->failed = std::move(got).error();
    if (got && got->size() < size) range->end = std::min(range->end, at + got->size());
    if (got && !got->empty()) std::memcpy(range->bytes.data() + at, got->data(), got->size());
  }
}

Task<Bytes> OpenFile::next() {
  co_await check_open();
  reading_.resume(context_.executor.now());
  co_return co_await ahead_.next(size_);
}

Task<Bytes> OpenFile::read_up_to_gap(std::uint64_t address, std::uint64_t size) {
  co_await check_kept(address);
  const std::uint64_t offset = map_.shown_size(address);
  size = map_.shown_size(address + size) - offset;
  if (size == 0) co_return Bytes();
  Bytes bytes = co_await read_piece(address, size, context_.deadline());
  if (bytes.size() < size) co_await no_longer_has(offset + bytes.size());
  co_return bytes;
}

Task<Bytes> OpenFile::read_exactly(std::uint64_t offset, std::uint64_t size) {
  size = std::min(size, this->size() - std::min(offset, this->size()));
  Bytes bytes = co_await read(offset, size);
  if (bytes.size() < size) co_await no_longer_has(offset + bytes.size());
  co_return bytes;
}

// The map may lack the gaps that have appeared since it was loaded. It is right up to a chunk whose layout agrees with it.
Task<Written> OpenFile::read_written(std::uint64_t offset) {
  const std::uint64_t asked = offset;
  for (int reloads = 0;; ++reloads) {
    const std::uint64_t address = map_.locate(offset).offset;
    Result<Written> got = fail(Code::not_kept, "the start of {} keeps expiring", info_.path);
    if (address >= map_.begin()) got = co_await read_kept(address).outcome();
    if (!got && got.error().code != Code::not_kept) co_return std::move(got);
    if (got &&
        (got->bytes.empty() || purpose_ == For::reading_by_address || got->gaps == map_.gaps_before(got->offset))) {
      got->offset = map_.shown_size(got->offset);
      got->missed = offset - asked;
      co_return std::move(got);
    }
    if (reloads == kReloadsMax) co_await fail(Code::unavailable, "the chunks of {} keep changing", info_.path);
    if (reloads > 0) context_.layouts.drop_file(info_.inode);
    co_await reload_map();
    offset = std::max(asked, map_.shown_size(map_.begin()));
  }
}

Task<Written> OpenFile::read_kept(std::uint64_t address) {
  co_await check_open();
  if (!held_.content().empty()) co_await write_held();
  Instant deadline = context_.deadline();
  const std::uint64_t chunk_size = context_.master.chunk_size();
  co_await check_range(address, 1, chunk_size);
  for (bool again = false;;) {
    ChunkAt at = chunk(static_cast<std::uint32_t>(address / chunk_size));
    std::uint64_t in_chunk = address % chunk_size;
    std::uint64_t size = std::min(kFragmentMax - in_chunk % kFragmentMax, chunk_size - in_chunk);
    ReadResult got = co_await reader_.read_committed(at, in_chunk, size, deadline);
    in_doubt_ = in_doubt_ || got.in_doubt;
    if (!got.bytes.empty()) co_return Written{address, std::move(got.bytes), 0, got.gaps};
    ChunkReader::Now now = co_await reader_.look_again(at, deadline);
    // The end that was read may be out of date: it came from members of an older version or, if another chunk follows,
    // from before the last append to this one.
    const bool older = now.handle != got.handle || now.version > got.version;
    if ((older || (now.chunk_behind && !got.sealed)) && !std::exchange(again, true)) {
      reader_.forget(at);
      continue;
    }
    if (!now.chunk_behind) co_return Written{address, {}};
    if (got.in_doubt && !got.sealed)
      co_await fail(Code::unavailable, "a server that may have more of {} is down", at.text());
    again = false;
    address = (at.index + std::uint64_t{1}) * chunk_size;
  }
}

Task<Bytes> OpenFile::read_piece(std::uint64_t address, std::uint64_t size, Instant deadline) {
  co_await check_kept(address);
  const std::uint64_t offset = map_.shown_size(address);
  if (!held_.content().empty()) co_await write_held();
  // Where the window has grown, each piece takes as much less of it.
  const std::uint64_t share = kReadsMax * kFragmentMax / std::max(kReadsMax, reading_.window() / kFragmentMax);
  Semaphore::Held slot = co_await reads_.take(share);
  deadline = moved_on(deadline);
  if (context_.executor.now() >= deadline)
    co_await fail(Code::deadline, "waiting for earlier reads of {}: no answer in time", info_.path);
  std::uint64_t chunk_size = context_.master.chunk_size();
  ChunkAt at = chunk(static_cast<std::uint32_t>(address / chunk_size));
  const Pace::Leg leg(reading_, size);
  ReadResult got = co_await reader_.read_filled(std::move(at), address % chunk_size, size, deadline);
  advanced_ = context_.executor.now();
  if (got.completion) leg.arrived(*got.completion, advanced_);
  if (reading_.is_congested()) context_.replicas.note_congestion(advanced_);
  in_doubt_ = in_doubt_ || got.in_doubt;
  // A log that was truncated and has grown again has other gaps, so these bytes have another offset.
  const bool is_mapped = writes_in_place() || (purpose_ == For::reading && is_log_);
  if (is_mapped && got.completion && got.gaps != address - offset) {
    context_.layouts.drop_file(info_.inode);
    if (writes_in_place()) co_await start_over(info_.chunks);
    co_await no_longer_has(offset);
  }
  const std::uint64_t end = offset + got.bytes.size();
  // No server knows of a write that is on its way to the end of a chunk.
  if (got.unsettled > 0 || (got.filled > 0 && info_.incomplete))
    first_unsettled_ = std::min(first_unsettled_, end - got.filled - got.unsettled);
  const bool is_gap = got.kind == ReadResult::Kind::gap;
  if (is_gap && purpose_ == For::reading_by_address) co_return extended(std::move(got.bytes), size);
  // Only a truncation puts a gap where the map has bytes.
  const bool may_be_loss = got.loss_stamp > std::max(loss_stamp_, bus::stamp_of(1, 0));
  if (got.bytes.size() < size && (is_gap || may_be_loss)) co_await no_longer_has(end);
  co_return std::move(got.bytes);
}

Task<> OpenFile::write(std::uint64_t offset, Bytes bytes, SyncHint hint) {
  co_await check_writable(offset, bytes.size());
  if (bytes.empty()) co_return;
  if (!is_log_ || !writes_in_place()) {
    written_from_ = std::min(written_from_, offset);
    if (co_await hold(offset, bytes)) co_return;
    Result<> written = co_await write_to_chunks(offset, bytes, hint).outcome();
    if (written || !met_unknown_gap_) co_return co_await std::move(written);
    is_log_ = true;  // since it was opened. No byte has gone to a wrong address
  }
  co_await write_to_log(offset, std::move(bytes));
}

// A new chunk seals its predecessor. That one is filled first, or the hole before the bytes would become a gap.
Task<> OpenFile::write_to_log(std::uint64_t offset, Bytes bytes) {
  const InFlight::Ticket ticket = in_flight_.begin();
  const Semaphore::Held turn = co_await log_turn_.take(1);
  const std::uint64_t chunk_size = context_.master.chunk_size();
  std::uint64_t chunks = 0;
  if (met_unknown_gap_ || offset + bytes.size() > size()) {
    context_.layouts.drop_file(info_.inode);
    const ChunkReader::End end = co_await reader_.find_end(info_.inode, info_.path, info_.chunks,
                                                           ChunkReader::For::writing, context_.deadline());
    co_await reload_map();
    size_ = end.size;
    chunks = end.chunks;
    met_unknown_gap_ = false;
  }
  co_await check_kept(map_.locate(offset).offset);
  for (std::uint64_t done = 0; done < bytes.size();) {
    const FileMap::Run run = run_at(offset + done, bytes.size() - done);
    const std::uint64_t full = std::max(chunks, (size_ + chunk_size - 1) / chunk_size) * chunk_size;
    written_from_ = std::min(written_from_, run.offset);
    Result<> written;
    if (run.offset >= full && size_ < full && !map_.gap_ends_at(full))
      written = co_await write_to_chunks(full - 1, zeros(1)).outcome();
    if (written) written = co_await write_to_chunks(run.offset, bytes.slice(done, run.size)).outcome();
    if (!written && done > 0) co_await fail(after_effects(std::move(written).error(), kWritten));
    co_await std::move(written);
    done += run.size;
  }
}

Task<bool> OpenFile::hold(std::uint64_t offset, Bytes bytes) {
  if (!held_.write(offset, bytes)) {
    co_await write_held();
    co_return false;
  }
  size_ = held_.content().size();
  co_return true;
}

// After a failure the bytes are still held, and the next operation writes them again.
Task<> OpenFile::write_held() {
  held_.stop();
  if (held_.content().empty()) co_return;
  const Semaphore::Held turn = co_await held_turn_.take(1);
  if (held_.content().empty()) co_return;
  Bytes content = Bytes::of(held_.content());
  co_await write_to_chunks(0, std::move(content));
  held_.clear();
}

// A new file is incomplete anyway, so it needs no claim while it only grows.
Task<> OpenFile::claim_from(std::uint64_t offset) {
  if (!claims_ || (purpose_ == For::writing_new && offset >= size_)) co_return;
  must_complete_ = must_complete_ || offset < size_;
  co_await claim_.cover(offset < size_ ? 0 : offset);
}

Task<> OpenFile::write_to_chunks(std::uint64_t offset, Bytes bytes, SyncHint hint) {
  const InFlight::Ticket ticket = in_flight_.begin();
  const Instant deadline = context_.deadline();
  std::vector<Error> errors;
  std::size_t parts = 0;
  TaskGroup writes;
  Semaphore::Held turn = co_await write_turn_.take(1);
  co_await claim_from(offset);
  for (std::uint64_t sent = 0; sent < bytes.size();) {
    ++parts;
    Result<Admitted> next = co_await admit(offset + sent, bytes.slice(sent), deadline).outcome();
    if (!next) {
      errors.push_back(std::move(next).error());
      break;
    }
    sent += next->bytes.size();
    writes.spawn(write_fragment(std::move(*next), in_flight_.begin(), hint), [&errors](Result<> written) {
      if (!written) errors.push_back(std::move(written).error());
    });
  }
  turn.release();
  co_await writes.idle();
  if (errors.empty()) co_return;
  std::size_t failed = errors.size();
  Error error = joined(std::move(errors));
  if (failed < parts)
    error =
        after_effects(std::move(error), fmt::format("{} of {} parts of the write were applied", parts - failed, parts));
  co_await fail(std::move(error));
}

Task<> OpenFile::append(Bytes bytes) {
  co_await check_writable(append_at_, bytes.size());
  Semaphore::Held turn = co_await append_turn_.take(1);
  std::uint64_t start = std::max(append_at_, size_);
  co_await check_writable(start, bytes.size());
  if (append_error_) co_await fail(Error(*append_error_));
  if (is_log_ && writes_in_place()) co_return co_await write(size(), std::move(bytes));
  const Result<bool> held = co_await hold(start, bytes).outcome();
  if (held && *held) co_return;
  if (!held) append_error_ = held.error();
  const Semaphore::Held write_turn = co_await write_turn_.take(1);
  if (!bytes.empty()) co_await claim_from(start);
  for (std::uint64_t sent = 0; sent < bytes.size() && !append_error_;) {
    Result<Admitted> next = co_await admit(start + sent, bytes.slice(sent), context_.deadline()).outcome();
    if (append_error_) break;
    if (!next && sent == 0) co_await fail(std::move(next));
    if (!next) {
      append_error_ =
          Error{Code::deadline,
                fmt::format("{}; {} of {} bytes of an append were sent", next.error().message, sent, bytes.size()),
                {}};
      break;
    }
    sent += next->bytes.size();
    append_at_ = start + sent;
    Task<> writing = write_fragment(std::move(*next), in_flight_.begin(), SyncHint::none);
    group_.spawn<void>(std::move(writing), [this](Result<> written) {
      if (!written && !append_error_) append_error_ = std::move(written).error();
    });
  }
  if (append_error_) co_await fail(Error(*append_error_));
}

Task<> OpenFile::skip(std::uint64_t size) {
  const std::uint64_t start = std::max(append_at_, size_);
  co_await check_writable(start, size);
  co_await write_held();
  size_ = append_at_ = start + size;
}

Instant OpenFile::moved_on(Instant deadline) const {
  const Instant later = advanced_ + context_.settings.deadline;
  return later > deadline + context_.settings.deadline / 5 ? later : deadline;
}

// The wait needs no timer. The writes in flight began earlier, and each ends at its deadline unless it makes progress.
Task<OpenFile::Admitted> OpenFile::admit(std::uint64_t offset, Bytes rest, Instant deadline) {
  const bool extends_mounted = purpose_ == For::writing_mounted && offset >= size_;
  const bool atomic = purpose_ != For::writing_unfinished && !extends_mounted;
  writing_.resume(context_.executor.now());
  while (true) {
    deadline = moved_on(deadline);
    if (context_.executor.now() >= deadline)
      co_await fail(Code::overloaded, "waiting for earlier writes to {}: no answer in time", info_.path);
    const bool whole = atomic || rest.size() <= kHintedWriteMax;
    const std::uint64_t most = std::min(context_.settings.fragment,
                                        whole ? kFragmentMax : std::max(writing_.piece_of(rest.size()), piece_min_));
    const std::uint64_t size = std::min<std::uint64_t>(rest.size(), most < kBlockSize ? most : 2 * most);
    const Fragment first = cut(offset, size, context_.master.chunk_size(), std::max(most, kBlockSize)).front();
    if (writing_.has_room(first.size))
      co_return Admitted{first,    offset + first.size,   rest.slice(0, first.size), atomic,
                         deadline, {writing_, first.size}};
    co_await in_flight_.next_end();
  }
}

Task<> OpenFile::write_fragment(Admitted admitted, InFlight::Ticket ticket, SyncHint hint) {
  // Parameters would last as long as the finished task. The ticket wakes admit(), so it must end last.
  const InFlight::Ticket running = std::move(ticket);
  const Admitted write = std::move(admitted);
  const Fragment& fragment = write.fragment;
  const std::uint32_t crc = crc32c(write.bytes.span());  // now, while the bytes are in the CPU's cache
  if (purpose_ == For::writing_unfinished) hint = SyncHint::before_naming;
  const auto turn = writing_.needs_reservation(fragment.size) ? ChunkWriter::Turn::reserved : ChunkWriter::Turn::now;
  Acknowledged by;
  ChunkAt at = chunk(fragment.chunk);
  if (writes_in_place()) at.gaps = map_.gaps_before(fragment.chunk * context_.master.chunk_size());
  Result<ChunkHandle> written =
      co_await writer_.write(std::move(at), fragment.offset, write.bytes, write.deadline, &by, hint, turn).outcome();
  if (!written && writes_in_place() && (written.error().code == Code::conflict || written.error().code == Code::sealed))
    met_unknown_gap_ = true;
  (void)co_await std::move(written);
  unsynced_.note_write(fragment.chunk, by, fragment.offset, {fragment.size, crc});
  advanced_ = context_.executor.now();
  by.completion.atomic = write.atomic;
  write.leg.arrived(by.completion, advanced_);
  ++writes_;
  size_ = std::max(size_, write.end);
}

Task<> OpenFile::punch(std::uint64_t offset, std::uint64_t size) {
  co_await check_writable(offset, size);
  const InFlight::Ticket ticket = in_flight_.begin();
  const auto index = static_cast<std::uint32_t>(offset / context_.master.chunk_size());
  const std::uint64_t begin = offset % context_.master.chunk_size();
  written_from_ = std::min(written_from_, offset);
  co_await claim_from(offset);
  Acknowledged by;
  (void)co_await writer_.punch(chunk(index), begin, size, context_.deadline(), &by);
  if (begin >= by.length) co_return;
  size = std::min(size, by.length - begin);
  unsynced_.note_write(index, by, begin, {size, crc32c_zeros(size)});
  ++writes_;
}

Task<> OpenFile::sync() {
  co_await check_open();
  co_await save(std::exchange(written_from_, bus::SetSize::kNowhere), false);
}

Task<> OpenFile::sync_all() {
  co_await check_writable(0, 0);
  // The bytes in a pack were synced before the file got its name.
  for (std::uint32_t index = info_.packed ? 1 : 0; index * context_.master.chunk_size() < info_.end_address();
       ++index) {
    if (unsynced_.chunks() >= kConcurrentSyncs) co_await sync();
    unsynced_.note_chunk(index);
    ++writes_;
  }
  co_await sync();
}

Task<FileInfo> OpenFile::stat() {
  co_await check_open();
  bus::StatInode ask{info_.inode};
  FileInfo found = co_await context_.master.ask(ask, "stat " + info_.path, context_.deadline());
  found.size = size();
  found.gaps = size_ - size();
  co_return found;
}

Task<> OpenFile::truncate(std::uint64_t size) {
  co_await check_writable(0, 0);
  co_await sync();
  co_await claim_from(WriteClaim::kNoBytes);
  const std::string what = "truncate " + info_.path;
  bus::TruncateInode ask{.inode = info_.inode, .size = size, .gapless = true};
  Result<FileInfo> done = co_await context_.master.change(ask, what, context_.deadline()).outcome();
  context_.layouts.drop_file(info_.inode);
  if (!done) co_await fail(std::move(done));
  unsynced_.note_truncated(done->chunks);
  must_complete_ = must_complete_ || (size == 0 && !done->appends);
  is_log_ = done->appends;
  if (done->gaps == 0) {
    map_ = FileMap(context_.master.chunk_size(), {}, done->begin, 0);
  } else if (Result<> mapped = co_await reload_map().outcome(); !mapped) {
    co_await fail(after_effects(std::move(mapped).error(), "the file was truncated"));
  }
  size_ = append_at_ = map_.stored_size(size);
}

Task<OpenFile::Forced> OpenFile::force() {
  if (!append_error_) co_await write_held();
  const Instant deadline = context_.deadline();
  co_await in_flight_.settled(in_flight_.last());
  if (append_error_) co_await fail(Error(*append_error_));
  co_await unsynced_.check(0);
  Result<Forced> synced = co_await unsynced_.sync(moved_on(deadline)).outcome();
  if (!synced) co_await fail(after_effects(std::move(synced).error(), kWritten));
  co_return std::move(synced);
}

Task<> OpenFile::save(std::uint64_t from, bool closing) {
  ++saves_;
  std::uint64_t unreported_from = from;  // unless it is reported, the next report has to say it
  const ScopeExit end([&] {
    written_from_ = std::min(written_from_, unreported_from);
    --saves_;
  });
  const Forced forced = co_await force();
  if (Result<> claimed = co_await claim_.check().outcome(); !claimed)
    co_await fail(after_effects(std::move(claimed).error(), kWritten));
  const bool complete = closing && (purpose_ == For::writing_new || writes_ > 0 || must_complete_);
  if (forced.size > 0 || complete) {
    bus::SetSize ask{info_.inode, forced.size, true, from, complete};
    if (complete) {
      ask.writer = claim_.writer();
      claim_.note_completing();
    }
    Result<> saved = co_await unsynced_.report(ask, forced.deadline).outcome();
    // Everything was synced before: nobody has to hear that a file is complete that has been removed since.
    const bool needless =
        !saved && forced.size == 0 && saved.error().code == Code::not_found && unsynced_.losses() == 0;
    if (!saved && !needless && writes_ > 0) co_await fail(after_effects(std::move(saved).error(), kWritten));
    if (!needless) co_await std::move(saved);
    unreported_from = bus::SetSize::kNowhere;
  }
  reported(forced);
}

Task<> OpenFile::keep() {
  while (!closed_) {
    co_await context_.executor.sleep(kKeepEvery);
    if (closed_) co_return;
    bus::SetSize ask{info_.inode, 0, true, bus::SetSize::kNowhere, false};
    (void)co_await context_.master.change_aside(std::move(ask), "keep " + info_.path, context_.deadline()).outcome();
  }
}

Task<> OpenFile::close() {
  if (closed_) co_return;
  co_await save(std::exchange(written_from_, bus::SetSize::kNowhere), true);
  closed_ = true;
  (void)co_await claim_.release().outcome();  // or it lapses
}

}  // namespace gfs::client
