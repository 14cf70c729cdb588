#include "client_cli/mount/files/file.h"

#include <algorithm>
#include <utility>

#include "base/database_files.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "bus/messages/client/inode.h"
#include "client_cli/client/cluster/fragments.h"

namespace gfs::mount {

namespace {

constexpr Duration kFlushTime = 1s;
constexpr Duration kReportTime = 50ms;  // from fdatasync() to the step that sets the mtime
constexpr int kStoresMax = 4;           // while the file is open; each one wastes the space of the one before
// A file of this size that keeps getting small changes is cheaper in a chunk of its own.
constexpr std::uint64_t kPatchedSizeMin = 16 << 10;
constexpr std::uint8_t kPatchesMax = 2;
constexpr int kAnnounceAttemptsMax = 3;
constexpr int kStoreAttemptsMax = 4;
constexpr std::uint64_t kUnsyncedMax = 16384;  // writes; the client keeps a checksum of each

}  // namespace

File::File(Services& services, Node& node)
    : services_(services),
      node_(node),
      view_(services, node),
      share_(services.budget),
      chunks_(services, view_, [this](const Result<>& written) { note_result(written); }),
      appends_(services, view_, [this](const Result<>& appended) { note_result(appended); }) {}

std::uint64_t File::size() const { return std::max({view_.size(), dirty_.end(), sent_end_, appends_.end()}); }

void File::show_in(InodeRecord& record) const {
  record.size = size();
  record.holes = dirty_.empty() && sent_end_ == 0 ? view_.holes() : 0;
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
  co_return bytes;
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
  const std::uint64_t written_end = std::max(dirty_.end(), sent_end_);
  const std::uint64_t stored_end = std::max({view_.size(), sent_end_, appends_.end(), offset});
  std::string bytes = (co_await view_.read(offset, std::min(size, stored_end - offset))).str();
  const std::uint64_t own_end = std::max({dirty_.end(), sent_end_, written_end, offset});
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
  if (since_store_) since_store_->write(offset, bytes);
  dirty_.write(offset, std::move(bytes));
  incomplete_ = true;
  note_written();
  if (ends_block && !std::exchange(streaming_, true)) group_.spawn(take_turn(flush(false)));
}

Task<> File::append(std::string bytes, std::optional<ThreadId> split_by) {
  if (!dirty_.empty() || sent_end_ > 0) co_await commit(Commit::all);
  co_await wait_for_room();
  has_chunks_ = true;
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

Task<> File::resize(std::uint64_t size) { return in_turn(truncate(size)); }

Task<> File::extend(std::uint64_t size) { return in_turn(grow(size)); }

Task<> File::commit(Commit what) {
  if (!clean()) co_await in_turn(save(what));
}

Task<> File::announce_complete(Duration delay) {
  if (!incomplete() || abandoned_) co_return;
  incomplete_ = only_created_ = false;
  stores_ = 0;
  MountStep step = AttributeChange().step(view_.inode());
  step.flags = MountStep::kComplete;
  step.time_ns = view_.record().ctime_ns;
  // A step also fails if the mount loses its locks or its session. Without this one, the file would never become a job.
  for (int attempt = 1; attempt < kAnnounceAttemptsMax; ++attempt) {
    const Result<Session::Applied> sent = co_await services_.session.submit(step, delay).outcome();
    if (sent || incomplete() || abandoned_) co_return;
    if (sent.error().code != Code::refused && sent.error().code != Code::io_error) co_await fail(Error(sent.error()));
  }
  (void)co_await services_.session.submit(std::move(step));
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

Task<> File::in_turn(Task<> work) {
  co_await check_failures(failures_);
  const Result<> done = co_await detached(group_, take_turn(std::move(work))).outcome();
  co_await check_failures(failures_);
  co_await Result<>(done);
}

Task<> File::take_turn(Task<> work) {
  const Semaphore::Held turn = co_await turn_.take(1);
  co_await std::move(work);
}

Task<> File::flush(bool partial_blocks) {
  (partial_blocks ? flushing_ : streaming_) = false;
  if (dirty_.empty()) stored_ = {};
  const bool small = !dirty_.empty() && fits_in_pack(size());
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

Result<> File::check_last_store() {
  if (!last_store_) return {};
  const InodeRecord& record = view_.record();
  const std::uint64_t epoch = bus::epoch_of(node_.stamp);
  const bool restored = epoch > std::exchange(last_store_->epoch, epoch);
  if (record.pack == last_store_->pack && record.offset == last_store_->offset) return {};
  if (restored || record.pack.value == 0) last_store_.reset();
  if (!restored) return {};
  return fail(Code::io_error, "acknowledged writes to {} may be missing: the master was restored to an earlier state",
              view_.info().path);
}

Task<> File::check_epoch() {
  co_await check_last_store();
  co_await chunks_.check_epoch(bus::epoch_of(node_.stamp));
  co_await appends_.check_epoch(bus::epoch_of(node_.stamp));
}

Task<> File::try_save(Commit what) {
  co_await wait_for_lease();
  if (appends_.unsynced()) co_await save_appends();
  if (!dirty_.empty() && co_await store_in_pack(what == Commit::closing)) co_return;
  co_await send_dirty(Send::for_sync);
  if (chunks_.unsynced() > 0) note_unreported(co_await chunks_.sync());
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

// Writes that arrive meanwhile behind the cursor, or after the former end, wait for the next call.
Task<> File::send_dirty(Send what) {
  if (dirty_.empty()) co_return;
  co_await view_.update();
  co_await wait_for_lease();
  const std::uint64_t end = dirty_.end();
  const bool carries_sync = what == Send::for_sync && chunks_.can_carry_sync(dirty_);
  for (std::uint64_t at = 0; at < end;) {
    const std::optional<DirtyRanges::Range> range = dirty_.next(at);
    if (!range) break;
    const bool due = what != Send::whole_blocks || (range->offset + range->size) % DirtyRanges::kBlock == 0;
    if (due && !chunks_.has_room(*range)) {
      co_await chunks_.progress();
      continue;
    }
    at = range->offset + range->size;
    if (!due) continue;
    has_chunks_ = true;
    sent_end_ = std::max(sent_end_, at);
    const client::SyncHint hint = carries_sync ? hint_for(*range) : client::SyncHint::none;
    chunks_.start(dirty_.take(range->offset), hint);
  }
}

client::SyncHint File::hint_for(DirtyRanges::Range range) const {
  const std::uint64_t chunk_size = services_.connection.chunk_size();
  const std::optional<DirtyRanges::Range> next = dirty_.next(range.offset + range.size);
  const bool is_last = !next || next->offset / chunk_size != range.offset / chunk_size;
  return is_last ? client::SyncHint::after_this_write : client::SyncHint::after_more_writes;
}

void File::note_unreported(ChunkWrites::Synced synced) {
  const ChunkWrites::Synced before = unreported_.value_or(ChunkWrites::Synced());
  unreported_ = {std::min(before.from, synced.from), std::max(before.size, synced.size)};
}

bool File::has_grown() const { return appends_.unsynced() || std::max(dirty_.end(), sent_end_) > view_.record().size; }

bool File::fits_in_pack(std::uint64_t size) const {
  const InodeRecord& record = view_.record();
  const std::uint64_t limit = std::min(client::PackWriter::kFileMax, services_.connection.chunk_size() / 2);
  if (record.pack.value != 0 && node_.patches >= kPatchesMax) return false;
  return !has_chunks_ && stores_ < kStoresMax && !record.appends && (record.chunks == 0 || record.pack.value != 0) &&
         size > 0 && size <= limit;
}

// The dirty ranges stay until the master has the new content, so that they can be applied to another base.
Task<bool> File::store_in_pack(bool closing, std::optional<std::uint64_t> new_size) {
  for (int attempt = 0; attempt < kStoreAttemptsMax; ++attempt) {
    co_await view_.update();
    co_await check_last_store();
    const InodeRecord base = view_.record();
    if (!fits_in_pack(new_size.value_or(size()))) break;
    const std::optional<DirtyRanges::Range> first = dirty_.next(0);
    const bool overwritten = !new_size && first && first->offset == 0 && first->size >= base.size;
    std::string content;
    if (base.pack.value != 0 && !overwritten) content = co_await packed_content(base);
    if (!fits_in_pack(new_size.value_or(size())) || (!new_size && dirty_.empty())) break;
    content.resize(new_size.value_or(std::max(base.size, dirty_.end())));
    std::vector<Patch> patches;
    if (!new_size) dirty_.collect({0, content.size()}, patches);
    apply_patches(patches, 0, content);
    // After a restore, a packed database would be older than its journal.
    if (!closing && !new_size && is_sqlite_database(content)) break;
    const Bytes bytes = Bytes::of(std::move(content));
    const bool is_patch = !new_size && base.size >= kPatchedSizeMin && dirty_.cost() < base.size / 4;
    if (!new_size) since_store_.emplace();
    MountStep step = pending_.step(view_.inode());
    const auto add = [&] {
      return services_.connection.packs.add_content({base.inode, base.parent, base.replicas}, bytes);
    };
    const auto added = co_await services_.connection.persist<std::optional<client::PackWriter::Added>>(add);
    if (!added) break;
    step.kind = MountStep::Kind::store;
    step.flags = closing ? MountStep::kComplete : MountStep::kUnfinished;
    step.pack = added->pack;
    step.offset = added->offset;
    step.size = bytes.size();
    step.base_pack = base.pack;
    step.base_offset = base.offset;
    step.base_size = base.size;
    const std::int64_t time_ns = step.time_ns;
    const Result<Session::Applied> applied = co_await services_.session.submit(std::move(step)).outcome();
    if (applied) {
      ++stores_;
      node_.patches = is_patch ? node_.patches + 1 : 0;
      last_store_ = LastStore{applied->record.pack, added->offset, bus::epoch_of(node_.stamp)};
      // The record shows the file after the whole batch, when another mount may have stored it again.
      const bool ours = applied->record.offset == added->offset && applied->record.ctime_ns == time_ns;
      stored_ = closing || !ours ? Stored() : Stored{applied->record.pack, added->offset, bytes};
      if (since_store_) dirty_ = *std::exchange(since_store_, std::nullopt);
      view_.forget_layouts();
      note_reported(time_ns, closing);
      if (!closing) flush_within(kFlushTime);
      co_return true;
    }
    if (applied.error().code == Code::sealed) {
      services_.connection.packs.forget(added->pack);
    } else if (applied.error().code == Code::conflict) {
      PROBE("a small file was changed by two clients at once");
      co_await view_.refresh();
    } else {
      co_await fail(Error(applied.error()));
    }
  }
  since_store_.reset();
  co_return false;
}

Task<std::string> File::packed_content(InodeRecord base) {
  if (stored_.pack == base.pack && stored_.offset == base.offset) co_return stored_.bytes.str();
  co_return (co_await view_.read(0, base.size)).str();
}

Task<> File::report(bool closing) {
  const std::uint64_t epoch = unreported_ ? bus::epoch_of(node_.stamp) : 0;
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
  const Session::Applied applied = co_await services_.session.submit(std::move(step), {}, epoch);
  if (epoch != 0 && bus::epoch_of(applied.stamp) > epoch) {
    co_await view_.refresh();
    co_return co_await report(closing);
  }
  unreported_.reset();
  if (chunks_.unsynced() == 0) sent_end_ = 0;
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

Task<> File::truncate(std::uint64_t size) {
  const bool has_data = !dirty_.empty() || chunks_.unsynced() > 0 || appends_.unsynced() || unreported_;
  if (has_data) co_await save(Commit::all);
  co_await view_.update();
  co_await wait_for_lease();
  const InodeRecord& record = view_.record();
  if (size == record.size && (record.chunks == 0 || record.pack.value != 0)) co_return;
  incomplete_ = true;
  node_.pages.reset();
  view_.forget_size();
  if (record.pack.value != 0 && co_await store_in_pack(false, size)) co_return;
  client::Context& context = services_.connection.context;
  const bus::LockHolder holder = context.lock_holders.empty() ? bus::LockHolder() : services_.session.holder();
  const bus::TruncateInode ask{view_.inode(), view_.map().stored_size(size), true, holder};
  const RequestId request = context.master.next_request();
  const std::string what = "truncate " + view_.info().path;
  const auto attempt = [&] { return context.master.change_again(ask, what, context.deadline(), request, {}); };
  const Result<bus::FileInfo> done = co_await services_.connection.persist<bus::FileInfo>(attempt).outcome();
  view_.forget_layouts();
  view_.forget_size();
  // Later truncations and writes must not rely on the old size or gaps.
  node_.expires = {};
  if (!done) co_await fail(as_stale(done.error()));
  chunks_.note_truncated(done->chunks);
  appends_.note_truncated(done->chunks);
  co_await view_.refresh();
  if (size == 0) has_chunks_ = false;
  if (size == 0) last_store_.reset();
}

// Only a step is sure not to cut what another mount has just written. Packs and logs need more than a new size.
Task<> File::grow(std::uint64_t size) {
  co_await save(Commit::all);
  co_await view_.refresh();
  const InodeRecord& record = view_.record();
  if (size <= record.size) co_return;
  if (record.appends || record.pack.value != 0) co_return co_await truncate(size);
  MountStep step = AttributeChange().step(view_.inode());
  step.flags = MountStep::kWritten;
  step.offset = bus::SetSize::kNowhere;
  step.size = size;
  (void)co_await services_.session.submit(std::move(step));
  incomplete_ = true;
}

void File::note_result(const Result<>& result) {
  if (!result && !abandoned_) {
    ++failures_;
    failure_ = as_stale(result.error());
    ++services_.connection.counters.errors;
    log::write_limited(log::Level::error, "write_failed", {{"path", view_.info().path}, {"why", failure_.text()}});
    dirty_.clear();
    since_store_.reset();
    sent_end_ = 0;
    unreported_.reset();
    pending_ = {};
    changed_by_user_ = incomplete_ = only_created_ = false;
    node_.expires = {};
    view_.forget_layouts();
    services_.kernel.invalidate_pages(node_.id, 0);
  }
  account();
}

void File::abandon() {
  group_.cancel();
  chunks_.abandon();
  appends_.abandon();
  note_result(fail(Code::refused, "this mount has lost its lock because its lease expired; close and reopen the file"));
  abandoned_ = true;
}

void File::account() { share_.set(dirty_.cost() + chunks_.bytes() + appends_.bytes()); }

}  // namespace gfs::mount
