#include "client_cli/mount/files/file.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "bus/messages/client/inode.h"
#include "client_cli/client/cluster/fragments.h"

namespace gfs::mount {

namespace {

constexpr Duration kFlushTime = 1s;
constexpr Duration kReportTime = 50ms;  // from fdatasync() to the step that sets the mtime
constexpr Duration kMasterWait = 1s;    // of measure(), before it tries without the master
constexpr int kAnnounceAttemptsMax = 3;
constexpr std::uint64_t kUnsyncedMax = 16384;  // writes; the client keeps a checksum of each

}  // namespace

File::File(Services& services, Node& node)
    : services_(services),
      node_(node),
      view_(services, node),
      share_(services.budget),
      chunks_(services, view_, [this](const Result<>& written) { note_result(written); }),
      appends_(services, view_, [this](const Result<>& appended) { note_result(appended); }),
      claim_(services.connection.executor(), std::bind_front(&File::send_claim, this),
             [this] { return clean() && failures_ == 0; }) {}

template <class T>
Task<T> File::in_turn(Task<T> work) {
  co_await check_failures(failures_);
  Result<T> done = co_await detached(group_, take_turn(std::move(work))).outcome();
  co_await check_failures(failures_);
  co_return co_await std::move(done);
}

template <class T>
Task<T> File::take_turn(Task<T> work) {
  const Semaphore::Held turn = co_await turn_.take(1);
  co_return co_await std::move(work);
}

std::uint64_t File::size() const {
  return std::max({view_.size(), dirty_.end(), chunks_.sent_end(), appends_.end(), wal_index_.size(),
                   indexed_writes_.size_min(failures_)});
}

// Loggers ask for the size before each write, and must not stop while a single master restarts.
Task<> File::measure() {
  const auto with_master = [this]() -> Task<> {
    co_await view_.update();
    co_await view_.measure(size());
  };
  Connection& connection = services_.connection;
  const Instant deadline = connection.now() + kMasterWait;
  Result<> measured = co_await with_deadline(connection.executor(), deadline, "measure", with_master()).outcome();
  if (measured || measured.error().code != Code::deadline) co_return co_await std::move(measured);
  if (!co_await view_.confirm_size(size())) co_await with_master();
}

void File::show_in(InodeRecord& record) const {
  record.size = size();
  record.holes = dirty_.empty() && chunks_.sent_end() == 0 ? std::max(record.holes, view_.holes()) : 0;
  pending_.show_in(record);
}

bool File::clean() const {
  return dirty_.empty() && chunks_.unsynced() == 0 && !appends_.unsynced() && !unreported_ && pending_.time_ns == 0 &&
         turn_.available() > 0;
}

Result<> File::check_failures(std::uint64_t since) const {
  if (failures_ == since && !abandoned_) return {};
  return fail(failure_);
}

Task<> File::wait_for_lease() {
  if (!services_.connection.context.lock_holders.empty()) co_await services_.session.wait_for_lease();
  co_await check_failures(failures_);
}

Task<> File::wait_for_room() {
  while (share_.must_wait()) {
    services_.flush_all();
    co_await services_.budget.freed();
  }
  co_await wait_for_lease();
}

Task<Bytes> File::read(std::uint64_t offset, std::uint64_t size, client::RangeReader& reader) {
  if (!appends_.idle()) co_await appends_.drain();
  co_await view_.update();
  co_await wait_for_lease();
  Bytes bytes = co_await read_with_unsent(offset, size, reader);
  // A slow read may have seen the writes of the lock's next holder.
  if (!MUTANT("mount_read_outlasts_lease")) co_await wait_for_lease();
  co_return wal_index_.apply_to(std::move(bytes), {offset, size});
}

// The unsent bytes are collected first: they may arrive, and be forgotten here, while the cluster is being read.
Task<Bytes> File::read_with_unsent(std::uint64_t offset, std::uint64_t size, client::RangeReader& reader) {
  if (offset >= this->size() || size == 0) co_return Bytes();
  size = std::min(size, this->size() - offset);
  if (dirty_.empty() && chunks_.idle()) co_return co_await reader.read(offset, size, this->size(), view_.generation());
  std::vector<Patch> patches;
  chunks_.collect({offset, size}, patches);
  dirty_.collect({offset, size}, patches);
  if (!patches.empty() && patches.back().offset <= offset && patches.back().end() >= offset + size)
    co_return patches.back().bytes.slice(offset - patches.back().offset, size);
  const std::uint64_t written_end = std::max(dirty_.end(), chunks_.sent_end());
  const std::uint64_t stored_end = std::max({view_.size(), chunks_.sent_end(), appends_.end(), offset});
  std::string bytes = (co_await view_.read(offset, std::min(size, stored_end - offset))).str();
  const std::uint64_t own_end = std::max({dirty_.end(), chunks_.sent_end(), written_end, offset});
  bytes.resize(std::max(bytes.size(), std::min(size, own_end - offset)));
  apply_patches(patches, offset, bytes);
  co_return Bytes::of(std::move(bytes));
}

Task<> File::write(std::uint64_t offset, std::string bytes) {
  co_await client::check_range(offset, bytes.size(), services_.connection.chunk_size());
  if (appends_.unsynced()) co_await commit(Commit::data);
  co_await wait_for_room();
  const bool ends_block = (offset + bytes.size()) / DirtyRanges::kBlock > offset / DirtyRanges::kBlock;
  if (!has_grown()) growth_due_ = services_.connection.now() + kFlushTime / 2;
  packed_.note_write(offset, bytes);
  dirty_.write(offset, std::move(bytes));
  incomplete_ = true;
  note_written();
  if (ends_block && !std::exchange(streaming_, true)) group_.spawn(take_turn(flush(false)));
}

Task<> File::append(std::string bytes, std::optional<ThreadId> split_by) {
  if (!dirty_.empty() || chunks_.sent_end() > 0) co_await commit(Commit::all);
  co_await appends_.check_kind();
  co_await wait_for_room();
  packed_.note_chunks();
  only_created_ = false;
  appends_.add(std::move(bytes), split_by);
  note_written();
}

bool File::may_lack_room() const {
  const InodeRecord& record = view_.record();
  const bool needs_chunk = record.chunks == 0 || record.pack.value != 0 || record.holes > 0;
  return size() - record.size > record.room || (record.room == 0 && needs_chunk);
}

void File::note_written() {
  if (written_epoch_ == 0) written_epoch_ = bus::epoch_of(node_.stamp);
  if (view_.record().pack.value != 0) services_.connection.packs.note_changed(view_.record().size);
  if (view_.record().watched) claim_.keep();
  pending_.touch(services_.connection.time_ns());
  node_.pages.reset();
  view_.note_write();
  account();
  flush_within(kFlushTime);
}

void File::change(const StatusChange& change) {
  pending_.add(change, services_.connection.time_ns());
  changed_by_user_ = true;
  flush_within(kFlushTime);
}

Task<> File::resize(std::uint64_t size) {
  wal_index_.note_resize(size);
  return in_turn(truncate(size));
}

Task<> File::extend(std::uint64_t size) { return in_turn(grow(size)); }

Task<bool> File::punch(std::uint64_t offset, std::uint64_t size) { return in_turn(punch_chunks(offset, size)); }

Task<bool> File::share(InodeId source, std::uint64_t offset, std::uint64_t size) {
  return in_turn(take_chunks(source, offset, size));
}

Task<> File::commit(Commit what) {
  if (!clean()) co_await in_turn(save(what));
}

Task<> File::confirm(Commit what) {
  co_await commit(what);
  if (written_epoch_ != 0 && written_epoch_ < services_.nodes.epoch()) co_await in_turn(check_after_restore());
}

Task<> File::announce_complete(Duration delay) {
  if (!incomplete() || abandoned_) co_return;
  incomplete_ = only_created_ = false;
  packed_.note_complete();
  MountStep step = AttributeChange().step(view_.inode());
  step.flags = MountStep::kComplete;
  step.time_ns = view_.record().ctime_ns;
  if (std::exchange(is_last_writer_, false)) step.offset = MountStep::kIfLastWriter;  // close() has long returned
  // A step also fails if the mount loses its locks or its session. Without this one, the file would never become a job.
  for (int attempt = 1; !incomplete() && !abandoned_; ++attempt) {
    // A file whose content a restore has lost must stay incomplete.
    const std::uint64_t epoch = bus::epoch_of(node_.stamp);
    const Result<> kept = co_await check_epoch().outcome();
    note_result(kept);
    co_await Result<>(kept);
    const Result<Session::Applied> sent = co_await submit(step, delay, epoch).outcome();
    if (sent ? bus::epoch_of(sent->stamp) <= epoch : incomplete() || abandoned_) co_return;
    const bool may_repeat = sent || (attempt < kAnnounceAttemptsMax &&
                                     (sent.error().code == Code::refused || sent.error().code == Code::io_error));
    if (!may_repeat) co_await fail(Error(sent.error()));
    co_await view_.refresh();
  }
}

Task<Session::Applied> File::submit(MountStep step, Duration delay, std::uint64_t epoch) {
  if ((step.flags & MountStep::kComplete) != 0) claim_.note_completing();
  return services_.session.submit(std::move(step), delay, epoch);
}

Task<> File::send_claim(bus::ClaimFile ask) {
  MountStep step{.kind = MountStep::Kind::claim, .inode = view_.inode(), .offset = ask.from};
  step.flags = (ask.opening ? MountStep::kMustExist : 0) | (ask.closing ? MountStep::kRemove : 0);
  // A step fails if the mount loses its session, or its locks on another file.
  Result<Session::Applied> sent = co_await submit(step).outcome();
  const bool may_repeat = !sent && (sent.error().code == Code::refused || sent.error().code == Code::io_error);
  if (may_repeat && !abandoned_) sent = co_await submit(step).outcome();
  if (!sent) co_await fail(as_stale(std::move(sent).error()));
}

void File::flush_within(Duration delay) {
  const Instant due = services_.connection.now() + delay;
  if (due >= flush_due_ || abandoned_) return;
  flush_due_ = due;
  flush_timer_.emplace(services_.connection.executor(), due, [this] {
    flush_due_ = Instant::max();
    if (!abandoned_ && !std::exchange(flushing_, true)) group_.spawn(take_turn(flush(true)));
  });
}

Task<> File::flush(bool partial_blocks) {
  (partial_blocks ? flushing_ : streaming_) = false;
  if (dirty_.empty()) packed_.drop_cache();
  const bool small = !dirty_.empty() && packed_.fits(size());
  if (partial_blocks && (small || changed_by_user_)) co_return co_await save(Commit::all);
  if (small) co_return;
  if (const Instant now = services_.connection.now(); partial_blocks && has_grown()) {
    if (now >= growth_due_) {
      growth_due_ = now + kFlushTime;
      co_return co_await save(Commit::data);
    }
    flush_within(growth_due_ - now);
  }
  Result<> sent = co_await send_dirty(partial_blocks ? Send::everything : Send::whole_blocks).outcome();
  if (sent && partial_blocks && unreported_) sent = co_await report(false).outcome();
  note_result(sent);
  if (chunks_.unsynced() >= kUnsyncedMax) co_await save(Commit::all);
}

Task<> File::save(Commit what) {
  Result<> saved = co_await try_save(what).outcome();
  if (saved) saved = co_await check_epoch().outcome();
  note_result(saved);
  co_await Result<>(saved);
}

Task<> File::check_epoch() {
  co_await packed_.check_epoch();
  co_await chunks_.check_epoch(bus::epoch_of(node_.stamp));
  co_await appends_.check_epoch(bus::epoch_of(node_.stamp));
}

Task<> File::check_after_restore() {
  const std::uint64_t epoch = services_.nodes.epoch();
  Result<> kept = co_await view_.refresh().outcome();
  if (kept) kept = co_await check_epoch().outcome();
  written_epoch_ = epoch;
  note_result(kept);
  co_await std::move(kept);
}

Task<> File::try_save(Commit what) {
  co_await wait_for_lease();
  co_await claim_.check();
  if (appends_.unsynced()) co_await save_appends();
  const bool may_pack = what == Commit::flushing || what == Commit::closing || size() <= client::PackWriter::kSmallMax;
  if (!dirty_.empty() && may_pack && co_await store_in_pack(what == Commit::closing)) co_return;
  co_await send_dirty(Send::for_sync);
  if (chunks_.unsynced() > 0) note_unreported(co_await chunks_.sync());
  co_await claim_.check();  // it may have lapsed during the waits above
  const bool grown = unreported_ && unreported_->size > view_.map().stored_size(view_.record().size);
  if (what == Commit::data && !grown && services_.nodes.is_fresh(node_)) {
    if (unreported_) flush_within(kReportTime);
  } else if (unreported_ || pending_.time_ns != 0) {
    co_await report(what == Commit::closing);
  }
}

// One step gives the master the size and the mtime, and its reply shows the new size here.
Task<> File::save_appends() {
  std::optional<std::int64_t> reported_ns;
  const auto report_size = [&](std::uint64_t size) -> Task<> {
    if (size == 0) co_return co_await view_.refresh();
    note_unreported({MountStep::kAppended, size});
    if (!incomplete()) reported_ns = pending_.time_ns;  // else a second step may have to complete the file
    co_await report(false);
  };
  co_await appends_.sync(report_size);
  if (reported_ns) note_reported(*reported_ns, false);
}

Task<> File::send_dirty(Send what) {
  if (dirty_.empty()) co_return;
  co_await view_.update();
  co_await wait_for_lease();
  // Bytes that readers may have seen are overwritten only under a claim.
  const std::uint64_t end = std::max(view_.size(), chunks_.sent_end());
  const std::optional<DirtyRanges::Range> first = dirty_.next(0);
  if (first && first->offset < end) {
    co_await claim_.cover(0);
    co_await wait_for_lease();
  }
  co_await chunks_.send(dirty_, what, [this] { packed_.note_chunks(); });
}

void File::note_unreported(ChunkWrites::Synced synced) {
  const ChunkWrites::Synced before = unreported_.value_or(ChunkWrites::Synced());
  unreported_ = {std::min(before.from, synced.from), std::max(before.size, synced.size)};
}

bool File::has_grown() const {
  return appends_.unsynced() || std::max(dirty_.end(), chunks_.sent_end()) > view_.record().size;
}

Task<bool> File::store_in_pack(bool closing, std::optional<PackedWrites::Resize> resize) {
  closing = closing && !claim_.is_held();  // otherwise announce_complete() follows, which ends the claim too
  const std::optional<std::int64_t> stored_ns = co_await packed_.store(closing, resize);
  if (stored_ns && closing) claim_.note_completing();  // of a writer that has come meanwhile
  if (stored_ns) is_last_writer_ = !closing;
  if (stored_ns) note_reported(*stored_ns, closing);
  if (stored_ns && !closing) flush_within(kFlushTime);
  co_return stored_ns.has_value();
}

Task<> File::report(bool closing) {
  const std::uint64_t epoch = unreported_ || closing ? bus::epoch_of(node_.stamp) : 0;
  co_await check_epoch();  // the size must not cover chunks that a restore has lost
  MountStep step = pending_.step(view_.inode());
  if (closing && incomplete()) step.flags |= MountStep::kComplete;
  if (!closing && incomplete_) step.flags |= MountStep::kUnfinished;
  if (unreported_) {
    step.flags |= MountStep::kWritten;
    step.offset = unreported_->from;
    step.size = unreported_->size;
  }
  const std::int64_t time_ns = step.time_ns;
  const bool is_unfinished = (step.flags & MountStep::kUnfinished) != 0;
  const Session::Applied applied = co_await submit(std::move(step), {}, epoch);
  is_last_writer_ = is_unfinished;
  if (epoch != 0 && bus::epoch_of(applied.stamp) > epoch) {
    co_await view_.refresh();
    co_return co_await report(closing);
  }
  unreported_.reset();
  if (chunks_.unsynced() == 0) chunks_.forget_sent();
  note_reported(time_ns, closing);
}

// The mtime must be sent again after unsynced writes, because the master changes it when a chunkserver reports them.
void File::note_reported(std::int64_t time_ns, bool closing) {
  account();
  if (pending_.time_ns != time_ns || chunks_.unsynced() > 0 || appends_.unsynced() || !dirty_.empty()) return;
  pending_ = {};
  changed_by_user_ = false;
  if (closing) incomplete_ = only_created_ = false;
}

Task<> File::save_data() {
  if (!dirty_.empty() || chunks_.unsynced() > 0 || appends_.unsynced() || unreported_) co_await save(Commit::all);
}

template <class Ask>
Task<typename Ask::Reply> File::change_at_master(Ask ask, std::string what) {
  client::Context& context = services_.connection.context;
  if (!context.lock_holders.empty()) ask.holder = services_.session.holder();
  is_last_writer_ = false;
  const RequestId request = context.master.next_request();
  const auto attempt = [&] { return context.master.change_again(ask, what, context.deadline(), request, {}); };
  Result<typename Ask::Reply> done = co_await services_.connection.persist<typename Ask::Reply>(attempt).outcome();
  view_.forget_layouts();
  view_.forget_size();
  // Later truncations and writes must not rely on the old size or gaps.
  node_.expires = {};
  co_return std::move(done);
}

Task<> File::truncate(std::uint64_t size) {
  co_await save_data();
  co_await view_.update();
  const InodeRecord& record = view_.record();
  const auto changes_nothing = [&] { return size == record.size && (record.chunks == 0 || record.pack.value != 0); };
  if (changes_nothing()) co_await view_.refresh();  // the event about another client's write may be on its way
  co_await wait_for_lease();
  if (changes_nothing()) co_return;
  incomplete_ = true;
  node_.pages.reset();
  view_.forget_size();
  const PackedWrites::Resize resize{size};
  if (record.pack.value != 0 && co_await store_in_pack(false, resize)) co_return;
  // The announcement of an earlier close must not complete the truncated file.
  co_await services_.session.barrier();
  // Emptying a file other than a log makes it incomplete in the same step.
  if (size > 0 || record.appends) co_await claim_.cover(client::WriteClaim::kNoBytes);
  const bus::TruncateInode ask{view_.inode(), view_.map().stored_size(size), true};
  const Result<bus::FileInfo> done = co_await change_at_master(ask, "truncate " + view_.info().path).outcome();
  if (!done) co_await fail(as_stale(done.error()));
  chunks_.note_truncated(done->chunks);
  appends_.note_truncated(done->chunks);
  co_await view_.refresh();
  if (size == 0) packed_.note_emptied();
}

// Only a step is sure not to cut what another client has just written.
Task<> File::grow(std::uint64_t size) {
  co_await save(Commit::all);
  co_await view_.refresh();
  const InodeRecord& record = view_.record();
  if (record.appends && size > view_.size()) co_await view_.measure_now();
  if (size <= (record.appends ? view_.size() : record.size)) co_return;
  node_.pages.reset();
  const PackedWrites::Resize resize{size, true};
  const bool is_stored = record.pack.value != 0 && co_await store_in_pack(false, resize);
  if (!is_stored) {
    MountStep step = AttributeChange().step(view_.inode());
    step.flags = MountStep::kWritten | MountStep::kUnfinished;
    step.offset = bus::SetSize::kNowhere;
    step.size = view_.map().stored_size(size);
    (void)co_await services_.session.submit(std::move(step));
    is_last_writer_ = true;
  }
  incomplete_ = true;
  if (!record.appends) co_return;
  // This pads the log to its new size. Appenders that know its last chunk would continue at the old end.
  const bus::LocateForAppend ask{view_.inode()};
  const auto padded = co_await change_at_master(ask, "extend " + view_.info().path).outcome();
  if (!padded) co_await fail(as_stale(padded.error()));
  co_await view_.refresh();
}

Task<bool> File::punch_chunks(std::uint64_t offset, std::uint64_t size) {
  co_await view_.refresh();
  if (offset + size > view_.size()) co_await view_.measure_now();
  // This needs no sync. `cp --sparse=always` punches each hole before it writes behind it.
  if (offset >= this->size()) co_return true;
  co_await save_data();
  co_await view_.update();
  if (view_.record().pack.value != 0) co_return false;
  if (offset >= view_.size()) co_return true;
  co_await claim_.cover(0);
  co_await wait_for_lease();
  incomplete_ = true;
  note_written();
  const Result<> punched = co_await chunks_.punch(offset, std::min(size, view_.size() - offset)).outcome();
  view_.note_write();
  note_result(punched);
  co_await Result<>(punched);
  co_await save(Commit::all);
  co_return true;
}

Task<bool> File::take_chunks(InodeId source, std::uint64_t offset, std::uint64_t size) {
  co_await save_data();
  co_await wait_for_lease();
  co_await services_.session.barrier();  // as in truncate()
  const bus::ShareChunks ask{source, view_.inode(), offset, size};
  const auto shared = co_await change_at_master(ask, "copy to " + view_.info().path).outcome();
  // The master has changed nothing. If the bytes cannot be copied either, that gives the error.
  constexpr std::array kRefusals{Code::conflict, Code::not_allowed, Code::not_found};
  if (!shared && std::ranges::count(kRefusals, shared.error().code) > 0) co_return false;
  if (!shared) co_await fail(as_stale(shared.error()));
  chunks_.note_shared(*shared);
  packed_.note_chunks();
  incomplete_ = true;
  note_written();
  co_await view_.refresh();
  co_return true;
}

void File::note_result(const Result<>& result) {
  if (!result && !abandoned_) {
    ++failures_;
    if (result.error().code == Code::refused) last_refusal_ = failures_;
    failure_ = as_stale(result.error());
    ++services_.connection.counters.errors;
    log::write_limited(log::Level::error, "write_failed", {{"path", view_.info().path}, {"why", failure_.text()}});
    dirty_.clear();
    packed_.note_failure();
    chunks_.forget_sent();
    unreported_.reset();
    pending_ = {};
    changed_by_user_ = incomplete_ = only_created_ = false;
    node_.expires = {};
    view_.forget_layouts();
    drop_kernel_pages();
  }
  account();
}

void File::drop_kernel_pages() {
  node_.pages.reset();
  services_.kernel.invalidate_pages(node_.id, 0);
}

void File::abandon() {
  group_.cancel();
  chunks_.abandon();
  appends_.abandon();
  claim_.note_completing();  // it lapses
  note_result(fail(Code::refused, "this mount has lost its lock because its lease expired; close and reopen the file"));
  abandoned_ = true;
}

void File::account() { share_.set(dirty_.cost() + chunks_.bytes() + appends_.bytes()); }

}  // namespace gfs::mount
