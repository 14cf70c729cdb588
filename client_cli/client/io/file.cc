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
constexpr std::string_view kWritten = "the earlier data was written";

}  // namespace

OpenFile::OpenFile(Context& context, ChunkReader& reader, ChunkWriter& writer, FileInfo info, For purpose,
                   ChunkReader::End end)
    : context_(context),
      reader_(reader),
      writer_(writer),
      info_(std::move(info)),
      purpose_(purpose),
      size_(info_.size),
      append_at_(info_.size),
      in_doubt_(end.in_doubt),
      has_lost_end_(end.lost),
      loss_stamp_(end.loss_stamp),
      unsynced_(context, writer, info_, purpose != For::writing && purpose != For::writing_new),
      held_(purpose == For::writing_unfinished ? PackWriter::kSmallMax : 0),
      reading_(Pace::For::reads, kReadsMax * kFragmentMax, context.windows),
      writing_(Pace::For::writes, context.settings.window, context.windows),
      ahead_(context.master.chunk_size(), context.settings.read_ahead, reading_,
             [this](std::uint64_t offset, std::uint64_t size) {
               return read_piece(offset, size, Gaps::skipped, context_.deadline());
             }) {
  if (purpose_ == For::writing_unfinished) group_.spawn<void>(keep(), [](Result<>) {});
}

Result<> OpenFile::check_open() const {
  if (closed_) return fail(Code::invalid_argument, "{} is closed", info_.path);
  return {};
}

Result<> OpenFile::check_writable(std::uint64_t offset, std::uint64_t size) const {
  if (Result<> open = check_open(); !open) return open;
  if (purpose_ == For::reading) return fail(Code::invalid_argument, "{} was opened for reading", info_.path);
  return check_range(offset, size, context_.master.chunk_size());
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
  if (offset >= size_) co_return Bytes();
  size = std::min(size, size_ - offset);
  const std::uint64_t chunk_size = context_.master.chunk_size();
  if (size <= std::min(kFragmentMax, chunk_size - offset % chunk_size)) {
    co_return co_await read_piece(offset, size, Gaps::zeros, context_.deadline());
  }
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
    const std::uint64_t rest = std::min(range->bytes.size() - at, 2 * kFragmentMax);
    const std::uint64_t size =
        cut(range->offset + at, rest, context_.master.chunk_size(), reading_.piece()).front().size;
    range->begun = at + size;
    Result<Bytes> got = co_await read_piece(range->offset + at, size, Gaps::zeros, context_.deadline()).outcome();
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

Task<Bytes> OpenFile::read_gapless(std::uint64_t offset, std::uint64_t size) {
  co_await check_open();
  if (offset >= size_) co_return Bytes();
  size = std::min(size, size_ - offset);
  const std::uint64_t chunk_size = context_.master.chunk_size();
  if (size > std::min(kFragmentMax, chunk_size - offset % chunk_size)) {
    co_await fail(Code::invalid_argument, "{} bytes at {} of {} span two chunks, or are more than {}", size, offset,
                  info_.path, kFragmentMax);
  }
  co_return co_await read_piece(offset, size, Gaps::skipped, context_.deadline());
}

Task<Written> OpenFile::read_written(std::uint64_t offset) {
  std::uint64_t missed = 0;
  while (true) {
    Result<Written> got = co_await read_kept(offset).outcome();
    if (got) got->missed = missed;
    if (got || got.error().code != Code::not_kept) co_return std::move(got);
    const std::uint64_t begin = co_await reader_.begin_of(info_.inode, info_.path, context_.deadline());
    if (begin <= offset) co_return std::move(got);
    missed += begin - offset;
    offset = begin;
  }
}

Task<Written> OpenFile::read_kept(std::uint64_t offset) {
  co_await check_open();
  if (!held_.content().empty()) co_await write_held();
  Instant deadline = context_.deadline();
  const std::uint64_t chunk_size = context_.master.chunk_size();
  co_await check_range(offset, 1, chunk_size);
  for (bool again = false;;) {
    ChunkAt at = chunk(static_cast<std::uint32_t>(offset / chunk_size));
    std::uint64_t in_chunk = offset % chunk_size;
    std::uint64_t size = std::min(kFragmentMax - in_chunk % kFragmentMax, chunk_size - in_chunk);
    ReadResult got = co_await reader_.read_committed(at, in_chunk, size, deadline);
    in_doubt_ = in_doubt_ || got.in_doubt;
    if (!got.bytes.empty()) co_return Written{offset, std::move(got.bytes)};
    ChunkReader::Now now = co_await reader_.look_again(at, deadline);
    // The end that was read may be out of date: it came from members of an older version or, if another chunk follows,
    // from before the last append to this one.
    const bool older = now.handle != got.handle || now.version > got.version;
    if ((older || (now.chunk_behind && !got.sealed)) && !std::exchange(again, true)) {
      reader_.forget(at);
      continue;
    }
    if (!now.chunk_behind) co_return Written{offset, {}};
    if (got.in_doubt && !got.sealed)
      co_await fail(Code::unavailable, "a server that may have more of {} is down", at.text());
    again = false;
    offset = (at.index + std::uint64_t{1}) * chunk_size;
  }
}

Task<Bytes> OpenFile::read_piece(std::uint64_t offset, std::uint64_t size, Gaps gaps, Instant deadline) {
  if (!held_.content().empty()) co_await write_held();
  // Where the window has grown, each piece takes as much less of it.
  const std::uint64_t share = kReadsMax * kFragmentMax / std::max(kReadsMax, reading_.window() / kFragmentMax);
  Semaphore::Held slot = co_await reads_.take(share);
  deadline = moved_on(deadline);
  if (context_.executor.now() >= deadline)
    co_await fail(Code::deadline, "waiting for earlier reads of {}: no answer in time", info_.path);
  std::uint64_t chunk_size = context_.master.chunk_size();
  ChunkAt at = chunk(static_cast<std::uint32_t>(offset / chunk_size));
  const Pace::Leg leg(reading_, size);
  ReadResult got = co_await reader_.read_filled(std::move(at), offset % chunk_size, size, deadline);
  advanced_ = context_.executor.now();
  if (got.completion) leg.arrived(*got.completion, advanced_);
  if (reading_.is_congested()) context_.replicas.note_congestion(advanced_);
  in_doubt_ = in_doubt_ || got.in_doubt;
  // No server knows of a write that is on its way to the end of a chunk.
  if (got.unsettled > 0 || (got.filled > 0 && info_.incomplete))
    first_unsettled_ = std::min(first_unsettled_, offset + got.bytes.size() - got.filled - got.unsettled);
  if (got.kind == ReadResult::Kind::gap)
    co_return gaps == Gaps::zeros ? extended(std::move(got.bytes), size) : std::move(got.bytes);
  const bool may_be_loss = got.loss_stamp > std::max(loss_stamp_, bus::stamp_of(1, 0));
  if (got.bytes.size() < size && (gaps == Gaps::skipped || may_be_loss)) {
    co_await fail(Code::conflict,
                  "{} no longer has byte {}: it was truncated, or has lost its end in a power cut or a restore",
                  info_.path, offset + got.bytes.size());
  }
  co_return std::move(got.bytes);
}

Task<> OpenFile::write(std::uint64_t offset, Bytes bytes, SyncHint hint) {
  co_await check_writable(offset, bytes.size());
  if (bytes.empty()) co_return;
  written_from_ = std::min(written_from_, offset);
  if (!co_await hold(offset, bytes)) co_await write_to_chunks(offset, std::move(bytes), hint);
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
  (void)co_await writer_.write(chunk(fragment.chunk), fragment.offset, write.bytes, write.deadline, &by, hint, turn);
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
  for (std::uint32_t index = info_.packed ? 1 : 0; index * context_.master.chunk_size() < info_.size; ++index) {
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
  found.size = size_;
  co_return found;
}

Task<> OpenFile::truncate(std::uint64_t size) {
  co_await check_writable(0, 0);
  co_await sync();
  co_await claim_from(WriteClaim::kNoBytes);
  const std::string what = "truncate " + info_.path;
  bus::TruncateInode ask{info_.inode, size};
  Result<FileInfo> done = co_await context_.master.change(ask, what, context_.deadline()).outcome();
  context_.layouts.drop_file(info_.inode);
  if (!done) co_await fail(std::move(done));
  unsynced_.note_truncated(done->chunks);
  size_ = append_at_ = size;
  must_complete_ = must_complete_ || (size == 0 && !done->appends);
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
