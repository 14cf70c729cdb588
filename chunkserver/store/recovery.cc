#include "chunkserver/store/recovery.h"

#include <algorithm>
#include <list>

#include "base/check.h"
#include "base/encoding/crc32c.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "chunkserver/store/chunk_use.h"
#include "chunkserver/store/damaged_files.h"

namespace gfs::chunkserver {

namespace {

// One bad data file must not keep the other chunks from being served.
Task<> cut_tail_or_defer(ChunkSyncs& syncs, const StoreCore& core, Chunk* chunk) {
  Result<> cut = co_await syncs.cut_tail(chunk).outcome();
  if (cut || core.broken) co_return co_await std::move(cut);
  log::warn("tail_not_cut", {{"chunk", chunk->handle}, {"reason", cut.error().text()}});
  // The activity outlives recovery now, and was created before the records were applied.
  chunk->activity->plan_serial = chunk->serial;
  chunk->activity->plan_lsn = chunk->committed_lsn;
}

}  // namespace

Task<> Recovery::run() {
  co_await journal_.list();
  co_await read_index();
  co_await read_metas();
  co_await read_quarantine();
  co_await journal_.read([this](SegmentContents contents) { take(std::move(contents)); });
  last_lsn_ = std::max(last_lsn_, journal_.last_lsn());
  take_doubts();
  co_await finish_quarantine();
  co_await store_.core_.journal.open(last_lsn_ + 1, journal_.segments());
  co_await renew_noted_files(&store_.core_);
  co_await settle_all();
  co_await note_suspects();
  co_await remove_copies();
  for (const auto& [handle, chunk] : store_.chunks_.warm()) {
    if (chunk->dirty()) store_.chunks_.dirty().insert(handle);
    if (MUTANT("records_not_persisted")) chunk->records = {};
  }
  if (journal_.damaged()) co_await replace_damaged_journal();
  log::info("store_recovered", {{"chunks", store_.chunks_.count()},
                                {"settled_chunks", tails_.size()},
                                {"suspect_chunks", suspects_.size()},
                                {"last_lsn", last_lsn_}});
}

// The checkpoint comes first, so that it has to write only the chunks that had changed.
Task<> Recovery::replace_damaged_journal() {
  for (const Lsn first : journal_.damaged_segments()) store_.core_.journal.keep_as(first, damaged_segment_path(first));
  if (!store_.core_.space.read_only) co_await store_.checkpoints_.checkpoint_now();
  co_await store_.repairs().doubt_all();
  co_await end_journal_damage(&store_.core_.disk);
}

void Recovery::take(SegmentContents contents) {
  if (!contents.marks_synced) synced_.clear();
  for (SegmentContents::Entry& entry : contents.entries) {
    const ChunkHandle handle = std::visit([](const auto& record) { return record.handle; }, entry.record);
    if (entry.lsn <= store_.core_.quarantine.void_through(handle)) continue;
    if (auto* adopt = std::get_if<AdoptRecord>(&entry.record)) {
      take_version(entry.lsn, *adopt, contents.this_boot);
    } else if (auto* promise = std::get_if<PromiseRecord>(&entry.record)) {
      take_version(entry.lsn, *promise, true);  // bytes change only after an adoption, which has a record, too
    } else if (auto* intent = std::get_if<IntentRecord>(&entry.record)) {
      if (take_change(intent->handle, entry.lsn, intent->previous, contents.this_boot) == nullptr) continue;
      tails_[intent->handle].push_back({entry.lsn, std::move(*intent)});
    } else if (auto* fork = std::get_if<InstallRecord>(&entry.record); fork && fork->created) {
      take_fork(entry.lsn, std::move(*fork));
    } else if (auto* install = std::get_if<InstallRecord>(&entry.record)) {
      Chunk* chunk = take_change(install->handle, entry.lsn, install->previous, contents.this_boot);
      if (chunk == nullptr) continue;
      chunk->damaged = chunk->distrusted = chunk->suspect = false;
      incomplete_.erase(chunk->handle);
      if (contents.this_boot) changed_earlier_.erase(chunk->handle);
      tails_[install->handle].push_back({entry.lsn, std::move(*install)});
    } else if (auto* durable = std::get_if<DurableRecord>(&entry.record)) {
      durable_[durable->handle] = std::max(durable_[durable->handle], durable->through);
    } else if (auto* synced = std::get_if<SyncedRecord>(&entry.record)) {
      synced_[synced->handle] = std::max(synced_[synced->handle], synced->through);
    } else if (auto* damage = std::get_if<DamageRecord>(&entry.record)) {
      Chunk* found = store_.chunks_.look_up(damage->handle);
      if (found == nullptr || entry.lsn <= found->lsn) continue;
      found->damaged = true;
      found->lsn = entry.lsn;
    } else if (auto* distrust = std::get_if<DistrustRecord>(&entry.record)) {
      Chunk* found = store_.chunks_.look_up(distrust->handle);
      if (found == nullptr || entry.lsn <= found->lsn) continue;
      found->damaged = found->distrusted = true;
      found->lsn = entry.lsn;
    } else if (auto* repair = std::get_if<RepairRecord>(&entry.record)) {
      Chunk* found = store_.chunks_.look_up(repair->handle);
      if (found == nullptr || entry.lsn <= found->lsn) continue;
      found->damaged = false;
      found->lsn = entry.lsn;
    } else if (auto* suspect = std::get_if<SuspectRecord>(&entry.record)) {
      Chunk* found = store_.chunks_.look_up(suspect->handle);
      if (found == nullptr || entry.lsn <= found->lsn) continue;
      found->suspect = true;
      found->lsn = entry.lsn;
    }
  }
}

template <class Record>
void Recovery::take_version(Lsn lsn, const Record& record, bool this_boot) {
  if (broken_meta_.contains(record.handle)) return;
  if (!record.created && !store_.chunks_.contains(record.handle)) {
    const Error missing{Code::corrupt, "its metadata file is missing", {}};
    lose(record.handle, missing);
    return;
  }
  store_.chunks_.entry(record.handle);
  Chunk* chunk = take_change(record.handle, lsn, record.previous, this_boot);
  if (chunk == nullptr) return;
  chunk->fence = chunk->promised = record.version;
  chunk->fenced_primary = chunk->promised_to = record.primary;
  tails_[record.handle].push_back({lsn, record});
}

// The fork was completely on the disk before its record was written. As after a metadata file, the next change first
// writes a record to the disk.
void Recovery::take_fork(Lsn lsn, InstallRecord fork) {
  if (broken_meta_.contains(fork.handle)) return;
  store_.chunks_.entry(fork.handle);
  Chunk* chunk = take_change(fork.handle, lsn, 0, true);
  if (chunk == nullptr) return;
  chunk->mark_after = lsn;
  chunk->fence = chunk->promised = fork.version;
  tails_[fork.handle].push_back({lsn, std::move(fork)});
}

// Returns the chunk if the record is newer than its state. Intents after `previous` had failed and are dropped.
Chunk* Recovery::take_change(ChunkHandle handle, Lsn lsn, Lsn previous, bool this_boot) {
  Chunk* found = store_.chunks_.look_up(handle);
  if (found == nullptr || lsn <= found->lsn) return nullptr;
  Chunk* chunk = found;
  if (previous > chunk->lsn) incomplete_.try_emplace(handle, lsn);
  std::erase_if(tails_[handle], [previous](const Tail& before) {
    return before.lsn > previous && std::holds_alternative<IntentRecord>(before.record);
  });
  chunk->lsn = chunk->marked_lsn = lsn;
  if (!this_boot) changed_earlier_[handle] = lsn;
  return chunk;
}

void Recovery::take_doubts() {
  for (const auto& [handle, lsn] : incomplete_) {
    log::write_limited(log::Level::error, "journal_damaged", {{"chunk", handle}, {"then", "its replica is in doubt"}});
    suspects_.insert(handle);
  }
  for (const auto& [handle, through] : synced_) {
    Chunk* found = store_.chunks_.look_up(handle);
    if (found != nullptr) found->mark_after = std::max(found->mark_after, through);
  }
  for (const auto& [handle, lsn] : changed_earlier_) {
    Chunk* found = store_.chunks_.look_up(handle);
    auto synced = synced_.find(handle);
    if (found == nullptr || (synced != synced_.end() && synced->second >= lsn)) continue;
    found->suspect = true;
    suspects_.insert(handle);
  }
}

void Recovery::lose(ChunkHandle handle, const Error& error) {
  broken_meta_.insert(handle);
  store_.chunks_.remove(handle);
  store_.chunks_.dirty().erase(handle);
  log::error("metadata_damaged", {{"path", meta_path(handle)}, {"reason", error.text()}});
}

void Recovery::apply(Chunk* chunk, Lsn lsn, const IntentRecord& intent) {
  InFlight entry;
  fill(entry, intent, lsn);
  entry.change = {intent.first_block, intent.checksums, intent.length};
  if (intent.what == MutationKind::import_records) {
    Result<AppendRecords> imported = AppendRecords::decode(intent.bytes.view());
    CHECK(imported, "an import was decoded when its record was read");
    entry.imported = std::make_unique<AppendRecords>(std::move(*imported));
  }
  store_.writes_.commit(chunk, entry);
  chunk->current = false;
}

// Metadata files are read in parallel, because a cold disk may take long for each.
Task<> Recovery::settle_all() {
  for (auto next = tails_.begin(); next != tails_.end();) {
    std::list<ChunkUse> uses;  // or one read could make the chunk of another one cold
    std::vector<Task<>> batch;
    auto end = next;
    for (; end != tails_.end() && batch.size() < kFilesAtOnce; ++end) {
      Chunk* found = store_.chunks_.look_up(end->first);
      if (found == nullptr || found->loaded) continue;
      uses.emplace_back(found);
      batch.push_back(store_.chunks_.read_meta(found));
    }
    (void)co_await all_of(std::move(batch));  // settle() tries a failed one again and handles the error
    uses.clear();
    for (; next != end; ++next) co_await settle(next->first);
  }
}

// Leaves a prefix of the chunk's history, so that its position is true. Its promises have been taken already.
void Recovery::drop_unfounded(const Chunk& chunk) {
  std::vector<Tail>& tails = tails_[chunk.handle];
  const auto gap = incomplete_.find(chunk.handle);
  if (gap != incomplete_.end()) std::erase_if(tails, [&gap](const Tail& tail) { return tail.lsn >= gap->second; });
  Version version = chunk.version;
  for (auto tail = tails.begin(); tail != tails.end(); ++tail) {
    if (std::holds_alternative<PromiseRecord>(tail->record)) continue;
    const Version its = std::visit([](const auto& record) { return record.version; }, tail->record);
    if (std::exchange(version, its) == its || !std::holds_alternative<IntentRecord>(tail->record)) continue;
    tails.erase(tail, tails.end());  // its adoption is missing
    return;
  }
}

// A block is older than the write if it has the checksum from before it, and only zeros beyond the chunk's end.
Task<> Recovery::write_over_older(Chunk* chunk, std::uint64_t offset, Bytes bytes) {
  for (const Piece& piece : pieces_of(offset, bytes.size())) {
    const std::uint64_t begin = std::uint64_t{piece.block} * kBlockSize;
    const Result<std::shared_ptr<File>> file = co_await store_.core_.files.open(chunk->handle, true).outcome();
    if (!file) co_return;
    const Result<Bytes> found = co_await (*file)->read(begin, kBlockSize).outcome();
    const std::uint32_t known = begin < chunk->length ? bytes_in_block(chunk->length, piece.block) : 0;
    if (!found || found->size() < known || unpadded_size(found->view()) > known) continue;
    if (known == 0 || crc32c(found->data(), known) == chunk->checksums[piece.block])
      co_await write_again(chunk, offset + piece.from, bytes.slice(piece.from, piece.size));
  }
}

// One bad data file must not keep the other chunks from being served.
Task<> Recovery::write_again(Chunk* chunk, std::uint64_t offset, Bytes bytes) {
  Result<> written = co_await store_.core_.put_bytes(chunk, offset, bytes).outcome();
  if (written || written.error().code != Code::io_error) co_return co_await std::move(written);
  if (!chunk->damaged && co_await renew_data_file(&store_.core_, chunk->handle).outcome())
    co_return co_await store_.core_.put_bytes(chunk, offset, std::move(bytes));
  co_await store_.core_.usable();
  store_.chunks_.damage(chunk, static_cast<std::uint32_t>(offset / kBlockSize), written.error().message);
}

Task<> Recovery::settle(ChunkHandle handle) {
  Chunk* found = store_.chunks_.look_up(handle);
  if (found == nullptr) co_return;
  Chunk* chunk = found;
  if (may_lack_records(handle)) drop_unfounded(*chunk);
  std::vector<Tail>& tails = tails_[handle];
  Lsn durable = durable_.contains(handle) ? durable_[handle] : 0;
  for (std::size_t i = 0; i + 1 < tails.size(); ++i) {
    const auto* intent = std::get_if<IntentRecord>(&tails[i].record);
    const bool cut = intent != nullptr && (intent->what == MutationKind::truncate ||
                                           (intent->what == MutationKind::punch && intent->offset < intent->length));
    // The file that replaced the data file contains nothing from before.
    const auto* install = std::get_if<InstallRecord>(&tails[i + 1].record);
    const bool replaced = install != nullptr && !install->created && ChunkCopies::is_whole(*install);
    if (cut || replaced || std::holds_alternative<InstallRecord>(tails[i].record))
      durable = std::max(durable, tails[i].lsn);
  }
  Result<> loaded = co_await store_.chunks_.load(chunk).outcome();
  if (!loaded && loaded.error().code == Code::overloaded) co_await std::move(loaded);
  if (!loaded) {  // the records build on the contents of the metadata file
    std::vector<ChunkHandle> lost_one{handle};
    co_await store_.checkpoints_.strike(std::move(lost_one));
    lose(handle, loaded.error());
    co_return;
  }
  ChunkUse use(chunk);
  std::size_t lost = 0;
  std::vector<const IntentRecord*> lost_fills;
  for (Tail& tail : tails) {
    if (auto* adopt = std::get_if<AdoptRecord>(&tail.record)) {
      chunk->version = adopt->version;
      chunk->primary = adopt->primary;
      chunk->serial = Serial{};
    } else if (auto* install = std::get_if<InstallRecord>(&tail.record)) {
      lost = 0;
      lost_fills.clear();
      if (install->created) {
        co_await settle_fork(chunk, tail.lsn, std::move(*install));
        continue;
      }
      co_await settle_install(chunk, tail.lsn, std::move(*install), tail.lsn <= durable);
    } else if (auto* intent = std::get_if<IntentRecord>(&tail.record)) {
      if (lost > 0 || !co_await settle_intent(chunk, tail.lsn, *intent, tail.lsn <= durable)) ++lost;
      if (lost > 0 && fills_hole(*intent)) lost_fills.push_back(intent);
    }
  }
  if (lost > 0) log::warn("intents_not_applied", {{"chunk", handle}, {"count", lost}, {"length", chunk->length}});
  Result<std::shared_ptr<File>> file = co_await store_.core_.files.open(handle, false).outcome();
  // A replica that an earlier start has put in doubt has had only promises since.
  const auto is_promise = [](const Tail& tail) { return std::holds_alternative<PromiseRecord>(tail.record); };
  const bool may_cut = file && !may_lack_records(handle) && !(chunk->suspect && std::ranges::all_of(tails, is_promise));
  if (may_cut) co_await cut_tail_or_defer(store_.syncs_, store_.core_, chunk);
  if (may_cut && !lost_fills.empty()) co_await undo_fills(chunk, std::move(lost_fills));
  // Bytes that are only in the page cache are not durable; the next sync covers them.
  if (chunk->committed_lsn > chunk->data_synced_lsn) chunk->bulk_lsn = chunk->committed_lsn;
  for (std::uint32_t block : touched_[handle]) {
    if (block >= blocks_of(chunk->length)) continue;
    // A failed check marks the chunk as damaged. It is held all the same.
    (void)co_await store_.reads_.verified_blocks(chunk, block, block, chunk->length).outcome();
  }
}

// False: this mutation is lost, and so are all later ones.
Task<bool> Recovery::settle_intent(Chunk* chunk, Lsn lsn, IntentRecord intent, bool durable) {
  if (durable) {
    apply(chunk, lsn, intent);
    chunk->data_synced_lsn = std::max(chunk->data_synced_lsn, lsn);
    chunk->durable_length = chunk->length;
    co_return true;
  }
  const bool puts = intent.what == MutationKind::write || intent.what == MutationKind::append;
  const bool grounded = intent.offset <= chunk->length || intent.first_block <= chunk->length / kBlockSize;
  if (puts && !grounded) co_return false;
  if (puts && intent.carries_bytes) {
    co_await (may_lack_records(chunk->handle) ? write_over_older(chunk, intent.offset, intent.bytes)
                                              : write_again(chunk, intent.offset, intent.bytes));
  } else if (puts && !co_await append_is_there(chunk, intent)) {
    co_return false;
  } else if (intent.what == MutationKind::truncate && !may_lack_records(chunk->handle)) {
    // If this fails, the bytes are a tail, which settle() deals with.
    (void)co_await store_.writes_.cut_file(chunk, intent.length, lsn).outcome();
    co_await store_.core_.usable();
  } else if (intent.what == MutationKind::punch && !may_lack_records(chunk->handle)) {
    // As in write_again(), a bad data file harms only its chunk.
    const Result<> punched = co_await store_.writes_.punch_file(chunk, intent.offset, intent.size, lsn).outcome();
    co_await store_.core_.usable();
    if (!punched) store_.chunks_.damage(chunk, intent.first_block, punched.error().message);
  }
  apply(chunk, lsn, intent);
  for (std::uint32_t i = 0; i < intent.checksums.size(); ++i) {
    touched_[chunk->handle].insert(intent.first_block + i);
  }
  co_return true;
}

// The write may have been acknowledged, and lost by a failed sync. Unlike a chunk that is too short, the zeros would
// look valid to a reader, so the replica is in doubt.
Task<> Recovery::undo_fills(Chunk* chunk, std::vector<const IntentRecord*> fills) {
  PROBE("recovery undid a write into a hole");
  std::vector<std::uint32_t> blocks;
  for (const IntentRecord* fill : fills) {
    if (fill->offset + fill->size > chunk->length) continue;
    for (std::uint32_t i = 0; i < fill->checksums.size(); ++i) blocks.push_back(fill->first_block + i);
  }
  touched_[chunk->handle].insert(blocks.begin(), blocks.end());
  co_await store_.writes_.clear_blocks(chunk, std::move(blocks));
  chunk->suspect = true;
  suspects_.insert(chunk->handle);
}

Task<> Recovery::settle_install(Chunk* chunk, Lsn lsn, InstallRecord install, bool durable) {
  Result<AppendRecords> records = AppendRecords::decode(install.records.view());
  CHECK(records, "an install's append records were decoded when its record was read");
  const bool suspect = chunk->suspect;
  const bool damaged = chunk->damaged, distrusted = chunk->distrusted;
  Result<> done;
  if (!durable) {
    std::string path = copy_path(chunk->handle);
    Result<std::shared_ptr<File>> from = co_await store_.core_.disk.open(path, Disk::Mode::read).outcome();
    // The copy's file is removed only when the data file has all of its blocks.
    const bool whole = ChunkCopies::is_whole(install);
    Result<bool> verifies = false;
    if (from && whole) verifies = co_await store_.copies_.copy_verifies(*from, &install).outcome();
    if (verifies && *verifies) {
      done = co_await store_.copies_.put_copy_in_place(chunk).outcome();
      if (!done) copies_.erase(chunk->handle);  // it has the chunk's bytes: keep it
    } else if (from) {
      done = co_await store_.copies_.bring_over(chunk, std::move(*from), install).outcome();
    } else if (whole) {
      // The previous process may have ended between the rename and the sync of the folder.
      done = co_await store_.syncs_.sync_names(chunk).outcome();
    }
    if (!from && from.error().code != Code::not_found) done = fail(from.error());
    if (done) done = co_await store_.syncs_.sync_data_file(chunk, lsn).outcome();
    for (std::uint32_t block = 0; block < install.copied.size(); ++block) {
      if (install.copied[block]) touched_[chunk->handle].insert(block);
    }
  }
  store_.chunks_.commit_install(chunk, install, std::move(*records), lsn);
  chunk->suspect = suspect;
  chunk->damaged = damaged;
  chunk->distrusted = distrusted;
  if (done) {
    chunk->data_synced_lsn = std::max(chunk->data_synced_lsn, lsn);
    chunk->durable_length = chunk->length;
  } else {
    log::warn("copy_not_brought_over", {{"chunk", chunk->handle}, {"reason", done.error().text()}});
    chunk->suspect = true;
    suspects_.insert(chunk->handle);
  }
}

// Repeats the rename if a power cut has undone it. It is the same file, whatever was written to it since.
Task<> Recovery::settle_fork(Chunk* chunk, Lsn lsn, InstallRecord fork) {
  Result<AppendRecords> records = AppendRecords::decode(fork.records.view());
  CHECK(records, "a fork's append records were decoded when its record was read");
  const bool suspect = chunk->suspect;
  const bool damaged = chunk->damaged, distrusted = chunk->distrusted;
  Result<> named;
  if (forks_.contains(chunk->handle)) named = co_await store_.forks_.name_fork(chunk->handle).outcome();
  store_.chunks_.commit_install(chunk, fork, std::move(*records), lsn);
  chunk->durable_length = chunk->length;
  chunk->suspect = suspect;
  chunk->damaged = damaged;
  chunk->distrusted = distrusted;
  if (named) co_return;
  log::warn("fork_not_named", {{"chunk", chunk->handle}, {"reason", named.error().text()}});
  forks_.erase(chunk->handle);  // it has the chunk's bytes: keep it
  chunk->suspect = true;
  suspects_.insert(chunk->handle);
}

Task<bool> Recovery::append_is_there(Chunk* chunk, const IntentRecord& intent) {
  Result<std::shared_ptr<File>> file = co_await store_.core_.files.open(chunk->handle, false).outcome();
  if (!file && file.error().code == Code::not_found) co_return false;
  if (!file && file.error().code == Code::io_error) co_return true;  // see below
  const std::shared_ptr<File> data = co_await std::move(file);
  for (std::uint32_t i = 0; i < intent.checksums.size(); ++i) {
    const std::uint32_t block = intent.first_block + i;
    const std::uint32_t size = bytes_in_block(intent.length, block);
    Result<Bytes> bytes = co_await data->read(std::uint64_t{block} * kBlockSize, size).outcome();
    // The block cannot be read now, but it may exist and have been acknowledged. A later read will report the damage.
    if (!bytes && bytes.error().code == Code::io_error) continue;
    if (!bytes) co_await fail(std::move(bytes));
    if (bytes->size() < size || crc32c(bytes->data(), size) != intent.checksums[i]) co_return false;
    // It may be in memory only, and marked as clean after a failed sync: written again, the next sync covers it.
    if (!MUTANT("trust_page_cache")) co_await write_again(chunk, std::uint64_t{block} * kBlockSize, std::move(*bytes));
  }
  co_return true;
}

// Durable before the store answers anything. A chunk without a replica has lost nothing, because records that create a
// chunk are synced.
Task<> Recovery::note_suspects() {
  const Lsn before = store_.core_.journal.last();
  for (ChunkHandle handle : suspects_) {
    Chunk* found = store_.chunks_.look_up(handle);
    if (found == nullptr) continue;
    Chunk* chunk = found;
    if (chunk->version.value == 0 || MUTANT("ignore_suspect")) {
      chunk->suspect = false;
    } else {
      store_.chunks_.suspect(chunk);
    }
  }
  co_await store_.core_.journal.sync_all_after(before);
}

// Removes files of copies and forks that did not take effect, or whose blocks are in the data file now.
Task<> Recovery::remove_copies() {
  for (ChunkHandle handle : copies_) co_await remove_if_there(store_.core_.disk, copy_path(handle));
  for (ChunkHandle handle : forks_) co_await remove_if_there(store_.core_.disk, fork_path(handle));
}

}  // namespace gfs::chunkserver
