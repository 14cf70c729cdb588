#include "client_cli/mount/files/append_stream.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/probe.h"
#include "client_cli/client/record_format.h"

namespace gfs::mount {

namespace {

constexpr std::uint64_t kRecordBytesMax = 1 << 20;
constexpr std::uint64_t kWorthSending = 64 << 10;
constexpr Duration kLinger = 10ms;  // for more writes, before a small record is sent
constexpr Duration kSplitWait = 500ms;

}  // namespace

Task<> AppendStream::check_kind() {
  const InodeRecord& record = view_.record();
  const bool takes_any = record.append_kind == bus::AppendKind::unknown && record.chunks == 0;
  if (is_raw_ || takes_any || record.append_kind == bus::AppendKind::raw) co_return;
  if (record.append_kind == bus::AppendKind::unknown && record.pack.value != 0) {
    // The view has the layout already, which saves two requests to the master.
    co_await view_.update();
    const Bytes first = co_await view_.read(0, std::min<std::uint64_t>(view_.size(), client::kRecordHeader));
    appender().note_first_bytes(first.view());
  }
  Result<std::int64_t> located = co_await locate().outcome();
  if (located) co_return;
  if (located.error().code == Code::invalid_argument) log::warn("append_refused", {{"why", located.error().message}});
  co_await fail(std::move(located));
}

void AppendStream::add(std::string bytes, std::optional<ThreadId> split_by) {
  if (bytes.empty()) return;
  end_ = std::max(end_, view_.size()) + bytes.size();
  added_ += bytes.size();
  const std::uint64_t record_max = std::min(kRecordBytesMax, services_.connection.chunk_size() / 4);
  // A first part begins a record, so that the writes before it need not wait, and the rest fits.
  const bool joins = split_by_ || !split_by;
  if (joins && !records_.empty() && records_.back().size() + bytes.size() <= record_max) {
    records_.back() += bytes;
  } else {
    records_.push_back(std::move(bytes));
  }
  split_by_ = split_by;
  if (split_by)
    split_wait_.emplace(services_.connection.executor(), services_.connection.now() + kSplitWait,
                        [this] { end_write(); });
  pump();
}

void AppendStream::end_write(std::optional<ThreadId> thread) {
  if (!split_by_ || (thread && (thread != split_by_ || *thread == 0))) return;  // many threads share the id 0
  split_by_.reset();
  pump();
}

void AppendStream::pump() {
  if (sending_ || records_.size() <= (split_by_ ? 1 : 0)) return;
  if (due_ <= done_ && bytes() < kWorthSending) {
    if (std::exchange(lingering_, true)) return;
    linger_.emplace(services_.connection.executor(), services_.connection.now() + kLinger, [this] {
      due_ = added_;
      pump();
    });
    return;
  }
  lingering_ = false;
  sending_ = true;
  Bytes record = Bytes::of(std::move(records_.front()));
  records_.pop_front();
  const std::uint64_t size = record.size();
  group_.spawn(send(std::move(record)), [this, size](Result<> landed) {
    sending_ = false;
    done_ += size;
    if (!landed) {
      records_.clear();
      done_ = added_;
      end_ = 0;
    }
    ended_(std::move(landed));
    progress_.tell();
    pump();
  });
}

client::FileAppender& AppendStream::appender() {
  Connection& connection = services_.connection;
  if (!appender_) {
    const client::AppendOptions options{.client = services_.writer};
    appender_ = std::make_shared<client::FileAppender>(connection.context, connection.writer, view_.info(), options);
    appender_->rule_out_replays();
  }
  return *appender_;
}

Task<std::int64_t> AppendStream::locate() {
  const auto attempt = [kept = appender().shared_from_this()] { return kept->now_ms(); };
  const std::int64_t now_ms = co_await services_.connection.persist<std::int64_t>(attempt);
  is_raw_ = true;
  co_return now_ms;
}

Task<> AppendStream::send(Bytes record) {
  Connection& connection = services_.connection;
  const std::int64_t asked_ms = co_await locate();
  const std::uint64_t sequence = ++services_.last_sequence;
  if (done_ + record.size() == sync_at_) appender_->expect_sync_after(sequence);
  // Asking for the map of gaps now saves a round trip after the append.
  TaskGroup ahead;
  ahead.spawn(update_view(), [](const Result<>&) {});
  bool repeat = false;
  const auto attempt = [&] {
    if (std::exchange(repeat, true)) {
      PROBE("a mount repeated a record after its deadline");
      appender_->expect_repeats(sequence, asked_ms);
    }
    return appender_->append_as(sequence, record);
  };
  const client::Appended landed = co_await connection.persist<client::Appended>(attempt);
  co_await ahead.idle();
  view_.note_landed(landed.address);
  // The record may have sealed a chunk, or moved the file out of its pack.
  const bool known = view_.record().appends && landed.address / connection.chunk_size() < view_.record().chunks;
  Task<> updated = known ? update_view() : view_.refresh();
  co_await std::move(updated);
  mapped_chunks_ = view_.record().chunks;
  // The waiting records follow everything that the file is known to have.
  const std::uint64_t end = std::max(landed.offset + record.size(), view_.size()) + bytes() - record.size();
  // Another client's records came first, so the size that the kernel has may lie inside this one.
  if (std::exchange(end_, end) != end) services_.kernel.invalidate_attributes(services_.nodes.id_of(view_.inode()));
  view_.note_write();
}

Task<> AppendStream::update_view() {
  if (!view_.is_fresh() || own_version_ != ContentVersion::of(view_.record())) co_await view_.update();
}

Task<> AppendStream::drain() {
  const std::uint64_t last = due_ = added_;
  pump();
  while (done_ < last) co_await progress_.wait();
}

Task<> AppendStream::force(Report report) {
  using Synced = client::UnsyncedWrites::Synced;
  const std::shared_ptr<client::FileAppender> appender = appender_;
  const auto attempt = [&] { return appender->unsynced().sync(services_.connection.context.deadline()); };
  Synced synced;
  if (appender) synced = co_await services_.connection.persist<Synced>(attempt);
  co_await report(synced.size);
  if (appender) appender->unsynced().reported(synced);
}

Task<> AppendStream::sync(Report report) {
  const std::uint64_t last = sync_at_ = added_;
  co_await drain();
  Result<> synced = co_await force(std::move(report)).outcome();
  synced_ = last;
  const InodeRecord& record = view_.record();
  if (synced && record.size == end_ && record.chunks == mapped_chunks_) own_version_ = ContentVersion::of(record);
  if (!unsynced()) end_ = 0;
  co_await std::move(synced);
}

Task<> AppendStream::check_epoch(std::uint64_t epoch) {
  const auto attempt = [&] { return appender_->unsynced().check_epoch(epoch); };
  if (appender_) co_await services_.connection.persist<void>(attempt);
}

void AppendStream::note_truncated(std::uint32_t chunks) {
  if (appender_) appender_->unsynced().note_truncated(chunks);
}

void AppendStream::abandon() {
  group_.cancel();
  appender_.reset();
  records_.clear();
  done_ = synced_ = added_;
  end_ = 0;
  sending_ = false;
  progress_.tell();
}

}  // namespace gfs::mount
