#include "chunkserver/store/chunk_writes.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "chunkserver/store/chunk_use.h"
#include "chunkserver/store/overwrite_overlay.h"

namespace gfs::chunkserver {

namespace {

// The journal carries the bytes of mutations up to this size, so that many small files share one fdatasync.
constexpr std::uint64_t kCarriedMax = 64u << 10;
constexpr std::uint64_t kPutTogetherMax = 256u << 10;  // small appends written to the data file at once
constexpr std::uint64_t kAlwaysCarriedMax = 16u << 10;
constexpr std::uint64_t kStreamAfter = 256u << 10;  // bytes of a chunk since its last sync

// Carried bytes are written twice to save the next sync one fdatasync. That does not pay for a writer that appends much
// between two syncs. Tiny appends are carried anyway, because recovery would read a whole block to check each of them.
bool worth_carrying(const Chunk& chunk, const Mutation& mutation) {
  if (mutation.sync_follows) return mutation.bytes.size() <= kCarriedForSyncMax;
  const bool extends = mutation.what == MutationKind::append ||
                       (mutation.what == MutationKind::write && mutation.offset >= chunk.activity->plan_length);
  const bool streams = extends && mutation.offset >= chunk.durable_length + kStreamAfter;
  return mutation.bytes.size() <= (streams ? kAlwaysCarriedMax : kCarriedMax);
}

// Whether a start after a power cut would find a mutation of the chunk in the journal. It then truncates the data file
// to the chunk's length, so new bytes may reach the disk before their own record. A metadata file that is being written
// makes the earlier records obsolete.
bool is_truncated_by_recovery(const Chunk& chunk) {
  if (MUTANT("bytes_before_any_record")) return true;
  return chunk.meta_lsn < chunk.committed_lsn && chunk.committed_lsn <= chunk.marked_lsn &&
         chunk.activity->meta.available() > 0;
}

// Whether a mutation in flight changes a block of the range.
bool is_changing(const Activity& activity, std::uint64_t offset, std::uint64_t size) {
  return std::ranges::any_of(activity.in_flight, [&](const std::shared_ptr<InFlight>& entry) {
    const BlockChange& change = entry->change;
    return change.first < blocks_of(offset + size) && change.first + change.checksums.size() > offset / kBlockSize;
  });
}

// Checks that do not depend on the chunk's state.
Result<> check_form(const Mutation& mutation) {
  const std::uint64_t size = mutation.bytes.size();
  const std::uint64_t last = mutation.id.sequence + mutation.count - 1;
  bool good = mutation.time_ms >= 0;
  switch (mutation.what) {
    case MutationKind::write:
      good = good && size > 0 && size <= kFragmentMax && mutation.offset <= kChunkSize - size;
      break;
    case MutationKind::append:
      good = good && size > 0 && size <= kAppendMax && mutation.offset <= kChunkSize - size && mutation.count > 0 &&
             !mutation.id.client.nil() && mutation.id.sequence > 0 && last >= mutation.id.sequence;
      break;
    case MutationKind::truncate:
      good = good && size == 0 && mutation.offset <= kChunkSize;
      break;
    case MutationKind::punch:
      good = good && size == 0 && mutation.offset < kChunkSize && mutation.hole_size > 0 &&
             mutation.hole_size <= kChunkSize - mutation.offset;
      break;
    case MutationKind::seal:
      good = good && size == 0;
      break;
    case MutationKind::import_records:
      break;
    default:
      good = false;
  }
  if (good) return {};
  return fail(Code::invalid_argument, "chunk {}: a mutation of kind {} with {} bytes at {}", mutation.handle,
              static_cast<int>(mutation.what), mutation.size(), mutation.offset);
}

// How a mutation changes the data file.
enum class Effect : std::uint8_t {
  none,       // a seal, an import, or a punch beyond the end
  cut,        // a truncation
  punch,      // zeros in place of bytes within the chunk
  extend,     // new bytes at or beyond the end
  fill,       // new bytes in a hole, which the journal need not carry
  overlay,    // replaces bytes within the chunk, and further overwrites may be planned on top of it
  overwrite,  // replaces bytes, and extends the chunk
};

// Does not tell fills and overlays from other overwrites yet.
Effect effect_of(const Mutation& mutation, std::uint64_t length) {
  if (mutation.what == MutationKind::truncate) return Effect::cut;
  if (mutation.what == MutationKind::punch) return mutation.offset < length ? Effect::punch : Effect::none;
  if (mutation.what == MutationKind::append) return Effect::extend;
  if (mutation.what != MutationKind::write) return Effect::none;
  return mutation.offset < length ? Effect::overwrite : Effect::extend;
}

void plan_from_committed(const Chunk& chunk) {
  chunk.activity->plan_length = chunk.length;
  chunk.activity->plan_tail = chunk.tail();
}

IntentRecord intent_of(const Mutation& mutation, const BlockChange& change, Lsn previous) {
  IntentRecord intent;
  intent.handle = mutation.handle;
  intent.version = mutation.version;
  intent.serial = mutation.serial;
  intent.id = mutation.id;
  intent.previous = previous;
  intent.what = mutation.what;
  intent.offset = mutation.offset;
  intent.size = mutation.size();
  intent.digest = mutation.digest;
  intent.count = mutation.count;
  intent.index = mutation.index;
  intent.time_ms = mutation.time_ms;
  intent.length = change.length;
  intent.first_block = change.first;
  intent.checksums = change.checksums;
  return intent;
}

// The next mutation is planned on top of this one.
void put_in_flight(Activity& activity, const std::shared_ptr<InFlight>& entry) {
  const BlockChange& change = entry->change;
  activity.in_flight.push_back(entry);
  activity.plan_serial = entry->serial;
  activity.plan_lsn = entry->lsn;
  activity.plan_length = change.length;
  if (change.length % kBlockSize == 0) {
    activity.plan_tail = 0;
  } else if (change.first + change.checksums.size() == blocks_of(change.length)) {
    activity.plan_tail = change.checksums.back();
  }
}

}  // namespace

struct ChunkWrites::Write {
  Chunk* chunk;
  const Mutation& mutation;
  std::shared_ptr<InFlight> entry;
  std::uint64_t failures = 0;  // of the chunk's mutations, when this one got its turn
  Effect effect = Effect::none;
  std::shared_ptr<MutationJournal::Sequel> sequel = nullptr;
  bool syncs_both_files = false;  // before it is committed
  bool is_ahead_of_mark = false;  // its bytes do not wait until the chunk is marked

  bool overwrites() const { return effect == Effect::fill || effect == Effect::overlay || effect == Effect::overwrite; }
  bool discards() const { return effect == Effect::cut || effect == Effect::punch; }
  bool changes_old_bytes() const { return overwrites() || discards(); }
  bool runs_alone() const { return effect == Effect::none || discards() || effect == Effect::overwrite; }
  // Small appends do not, because they are written together.
  bool puts_new_bytes() const {
    const bool is_small_append = mutation.what == MutationKind::append && mutation.bytes.size() <= kCarriedMax;
    return effect == Effect::fill || (effect == Effect::extend && !is_small_append);
  }
};

Task<std::uint64_t> ChunkWrites::write(Mutation mutation) {
  return detached(core_.tasks, write_now(std::move(mutation)));
}

void ChunkWrites::commit(Chunk* chunk, InFlight& entry) {
  const BlockChange& change = entry.change;
  CHECK(change.checksums.empty() || change.first + change.checksums.size() <= blocks_of(change.length),
        "a mutation changes only blocks of its chunk");
  chunk->checksums.resize(blocks_of(change.length));
  chunk->current = true;
  std::copy(change.checksums.begin(), change.checksums.end(), chunk->checksums.begin() + change.first);
  if (entry.what == MutationKind::write && entry.record.offset > chunk->length) chunk->hole_end = entry.record.offset;
  if (entry.what == MutationKind::write) {
    chunk->holes.note_write(entry.record.offset, entry.record.size, entry.lsn, chunk->length);
    chunk->skipped.note_write(entry.record.offset, entry.record.size, chunk->length, core_.executor.now());
  }
  chunk->hole_end = std::min(chunk->hole_end, change.length);
  chunk->length = change.length;
  chunk->durable_length = std::min(chunk->durable_length, change.length);
  chunk->serial = entry.serial;
  chunk->committed_lsn = entry.lsn;
  if (entry.bulk) chunk->bulk_lsn = entry.lsn;
  if (chunk->copy) chunk->copy->own.clear();
  if (entry.what == MutationKind::append) {
    core_.evicted.add(chunk->handle, chunk->records, entry.client, entry.record);
    chunk->appended = true;
  } else if (entry.what == MutationKind::import_records) {
    core_.evicted.import(chunk->handle, chunk->records, *entry.imported, entry.record.time_ms);
    chunk->appended = true;
  } else if (entry.what == MutationKind::seal) {
    chunk->sealed = true;
    core_.evicted.note_sealed(chunk->handle, chunk->records);
  } else if (entry.what == MutationKind::truncate) {
    chunk->records.note_truncation(entry.record.time_ms);
    chunk->holes = {};
  }
}

// Synced before any later change. If recovery finds a later record of the chunk, it need not truncate again, and must
// not: the bytes after the cut may belong to the later change.
Task<> ChunkWrites::cut_file(Chunk* chunk, std::uint64_t length, Lsn lsn) {
  std::shared_ptr<File> file = co_await core_.files.open(chunk->handle, true);
  co_await file->truncate(length);
  co_await syncs_.sync_data_file(chunk, lsn);
  chunk->durable_length = length;
}

// Synced before any later change, for the same reason.
Task<> ChunkWrites::punch_file(Chunk* chunk, std::uint64_t offset, std::uint64_t size, Lsn lsn) {
  if (offset >= chunk->length) co_return;
  const std::shared_ptr<File> file = co_await core_.files.open(chunk->handle, true);
  co_await file->punch(offset, std::min(size, chunk->length - offset));
  if (!MUTANT("punch_not_synced")) co_await syncs_.sync_data_file(chunk, lsn);
  chunk->durable_length = chunk->length;
}

// The zeros are synced, because the chunk's next record makes the intent of the undone write void.
Task<> ChunkWrites::clear_blocks(Chunk* chunk, std::vector<std::uint32_t> blocks) {
  if (blocks.empty() || MUTANT("torn_fill_stays")) co_return;
  const Bytes zeros = Bytes::of(std::string(kBlockSize, '\0'));
  for (const std::uint32_t block : blocks) {
    const std::uint64_t begin = std::uint64_t{block} * kBlockSize;
    if (co_await core_.put_bytes(chunk, begin, zeros).outcome()) continue;
    // A full disk has room only for the pages that the undone write has reached.
    for (std::uint64_t page = 0; page < kBlockSize; page += kDirectUnit)
      (void)co_await core_.put_bytes(chunk, begin + page, zeros.slice(0, kDirectUnit)).outcome();
  }
  if (!MUTANT("undone_fill_not_synced")) co_await syncs_.sync_data(chunk);
}

Task<std::uint64_t> ChunkWrites::write_now(Mutation mutation) {
  Chunk* chunk = co_await chunks_.held(mutation.handle);
  ChunkUse use(chunk);
  Activity& activity = *chunk->activity;
  co_await check_form(mutation);
  Write write{.chunk = chunk, .mutation = mutation, .entry = std::make_shared<InFlight>()};
  if (mutation.what == MutationKind::import_records)
    write.entry->imported = std::make_unique<AppendRecords>(co_await AppendRecords::decode(mutation.bytes.view()));

  Semaphore::Held turn = co_await activity.gate.take(1);
  co_await core_.usable();
  if (activity.failing) co_await drained(chunk);
  write.failures = activity.failures;
  co_await check_order(*chunk, mutation);
  if (mutation.what != MutationKind::punch) co_await core_.room_for(mutation.bytes.size());
  co_await chunks_.load(chunk);
  if (activity.in_flight.empty()) plan_from_committed(*chunk);
  co_await check_place(*chunk, mutation);
  co_await make_way(&write);
  co_await plan_change(&write);
  // Recovery would replay this record without the one that it builds on.
  if (!activity.in_flight.empty() && core_.journal.last_failed() >= activity.in_flight.front()->lsn)
    co_await drained(chunk);
  if (activity.failures != write.failures) {
    co_await fail(Code::out_of_order, "chunk {} version {}: the mutation before serial {} failed", mutation.handle,
                  mutation.version, mutation.serial);
  }

  Future<std::uint64_t> outcome = write.entry->outcome.future();
  Future<void> recorded = record(write);
  const std::uint64_t length_before = chunk->length;
  if (!write.runs_alone()) turn.release();
  const bool has_touched_old_bytes = co_await carry_out(&write, std::move(recorded));
  Result<std::uint64_t> length = co_await std::move(outcome).outcome();
  if (!length && has_touched_old_bytes && write.effect == Effect::punch) {
    (void)co_await reads_.verify(mutation.handle).outcome();  // it may have been made in part
  } else if (!length && has_touched_old_bytes) {
    // The old bytes may be torn or lost. Read them now, so that the damage is reported at once.
    const std::uint64_t last = length_before == 0 ? 0 : length_before - 1;
    const std::uint64_t offset = write.overwrites() ? mutation.offset : last;
    (void)co_await reads_.read(mutation.handle, offset, write.overwrites() ? mutation.bytes.size() : 1).outcome();
  }
  core_.space.available -= std::min(core_.space.available, mutation.bytes.size());
  checkpoints_.note_written(mutation.bytes.size());
  checkpoints_.checkpoint_if_due();
  co_return co_await std::move(length);
}

Task<> ChunkWrites::make_way(Write* write) {
  Chunk* chunk = write->chunk;
  Activity& activity = *chunk->activity;
  const Mutation& mutation = write->mutation;
  const std::uint64_t size = mutation.bytes.size();
  write->effect = effect_of(mutation, activity.plan_length);
  if (write->overwrites() && !worth_carrying(*chunk, mutation)) {
    // The holes are those of the committed state, which a mutation in flight may be about to change.
    if (is_changing(activity, mutation.offset, size)) co_await drained(chunk);
    if (chunk->holes.contain(mutation.offset, size)) write->effect = Effect::fill;
  }
  if (write->effect == Effect::overwrite && mutation.offset + size <= activity.plan_length)
    write->effect = Effect::overlay;

  const bool fills = write->effect == Effect::fill, overlays = write->effect == Effect::overlay;
  const bool hole_unsynced =
      fills && chunk->holes.newest() > chunk->data_synced_lsn && !MUTANT("fill_of_unsynced_hole");
  if (write->runs_alone() || hole_unsynced || overlays != has_overlay(activity) ||
      (overlays && !overlay_has_room(activity))) {
    co_await drained(chunk);
    plan_from_committed(*chunk);
    // Recovery could not verify the earlier writes once their blocks have changed. A fill changes only those of the write
    // that left its hole.
    if (fills ? hole_unsynced : write->changes_old_bytes() && chunk->bulk_unsynced()) co_await syncs_.sync_data(chunk);
  }
  if (!activity.tail_garbage) co_return;
  co_await drained(chunk);
  co_await syncs_.cut_tail(chunk);
}

Task<> ChunkWrites::plan_change(Write* write) {
  const Activity& activity = *write->chunk->activity;
  const Mutation& mutation = write->mutation;
  BlockChange& change = write->entry->change;
  if (write->effect == Effect::none) {
    change.length = activity.plan_length;
  } else if (write->effect == Effect::cut) {
    change = co_await plan_cut(write->chunk, mutation.offset);
  } else if (write->effect == Effect::punch) {
    const std::map<std::uint32_t, Bytes> old = co_await old_blocks(write->chunk, mutation.offset, mutation.hole_size);
    change = punch_of(activity.plan_length, mutation.offset, mutation.hole_size, old);
  } else {
    const std::map<std::uint32_t, Bytes> old =
        co_await old_blocks(write->chunk, mutation.offset, mutation.bytes.size());
    if (activity.failures != write->failures) co_return;
    change =
        change_of(activity.plan_length, activity.plan_tail, mutation.offset, mutation.bytes, mutation.checksums, old);
    if (write->effect == Effect::overlay) write->entry->blocks = blocks_after(mutation.offset, mutation.bytes, old);
  }
}

Future<void> ChunkWrites::record(Write& write) {
  Chunk* chunk = write.chunk;
  const Mutation& mutation = write.mutation;
  IntentRecord intent = intent_of(mutation, write.entry->change, chunk->activity->plan_lsn);
  intent.carries_bytes = !mutation.bytes.empty() &&
                         (write.runs_alone() || write.effect == Effect::overlay || worth_carrying(*chunk, mutation));
  if (write.effect == Effect::extend && intent.carries_bytes) write.sequel = sequel_for(*chunk, mutation);
  write.syncs_both_files = mutation.sync_follows && mutation.what == MutationKind::write && !intent.carries_bytes &&
                           mutation.offset == chunk->length && chunk->activity->in_flight.empty() &&
                           !chunk->bulk_unsynced();
  write.is_ahead_of_mark = write.syncs_both_files && is_truncated_by_recovery(*chunk);
  const bool is_marked = chunk->marked();
  // Only the last of several overwrites asks for the sync, so that they share it.
  const bool needs_sync = write.overwrites()
                              ? mutation.sync_follows && (!is_marked || mutation.offset < chunk->durable_length)
                              : !is_marked && !write.is_ahead_of_mark;
  using Need = MutationJournal::Need;
  if (write.changes_old_bytes()) syncs_.repeat_failed_durable_record(chunk);
  MutationJournal::Appended appended = core_.journal.append(intent, intent.carries_bytes ? mutation.bytes : Bytes{},
                                                            needs_sync ? Need::synced : Need::written, write.sequel);
  fill(*write.entry, intent, appended.lsn);
  put_in_flight(*chunk->activity, write.entry);
  chunk->lsn = appended.lsn;
  chunks_.dirty().insert(chunk->handle);
  return std::move(appended.written);
}

Task<bool> ChunkWrites::carry_out(Write* write, Future<void> recorded) {
  Chunk* chunk = write->chunk;
  Activity& activity = *chunk->activity;
  InFlight& entry = *write->entry;
  Result<> done = co_await std::move(recorded).outcome();
  if (done && write->overwrites()) {
    const bool fills = write->effect == Effect::fill;
    if (fills) PROBE("a write filled a hole");
    if (!fills || !MUTANT("fill_before_its_record")) done = co_await wait_to_overwrite(*write).outcome();
  } else if (done && (write->discards() || (!chunk->marked() && !write->is_ahead_of_mark))) {
    done = co_await syncs_.sync_record(chunk, entry.lsn).outcome();
  }
  bool touches_old_bytes = false;
  if (done && write->sequel && write->sequel->result) {
    done = std::move(*write->sequel->result);
  } else if (done && !activity.failing && write->effect != Effect::none) {
    touches_old_bytes = write->changes_old_bytes();
    if (touches_old_bytes) {
      activity.overwriting = true;
      ++activity.overwrites;
    }
    done = co_await change_file(*write).outcome();
    if (!done && write->overwrites()) {
      const Mutation& mutation = write->mutation;
      (void)co_await clear_blocks(chunk, chunk->holes.blocks_in(mutation.offset, mutation.bytes.size())).outcome();
    }
    if (MUTANT("direct_counts_as_synced") && write->puts_new_bytes()) entry.bulk = false;
  }
  if (!done) entry.failed = done.error();
  entry.finished = true;
  // Readers wait until the checksums of all bytes that were written together are committed.
  if (touches_old_bytes) activity.overwriting = activity.in_flight.size() > 1 && activity.in_flight[1]->put;
  settle(chunk);
  if (done && write->syncs_both_files) {
    syncs_.note_synced(chunk, entry.lsn);
    syncs_.sync_records_soon();
  }
  co_return touches_old_bytes;
}

Task<> ChunkWrites::change_file(const Write& write) {
  Chunk* chunk = write.chunk;
  const Mutation& mutation = write.mutation;
  const auto& in_flight = chunk->activity->in_flight;
  CHECK(write.effect != Effect::extend || mutation.offset >= chunk->length, "new bytes follow the committed ones");
  if (write.syncs_both_files) return put_and_sync(write);
  if (write.puts_new_bytes()) return core_.put_new_bytes(chunk, mutation.offset, mutation.bytes);
  if (write.effect == Effect::extend) return put_appended(chunk, mutation.offset, mutation.bytes);
  CHECK(in_flight.front() == write.entry, "old bytes change only after all earlier mutations are committed");
  CHECK(!write.runs_alone() || in_flight.size() == 1, "no mutation is planned on top of one that runs alone");
  if (write.effect == Effect::overlay) return put_overlays(write);
  if (write.overwrites()) return core_.put_bytes(chunk, mutation.offset, mutation.bytes);
  if (write.effect == Effect::punch) return punch_file(chunk, mutation.offset, mutation.hole_size, write.entry->lsn);
  CHECK(write.entry->change.length <= chunk->length, "a truncation never extends a chunk");
  return cut_file(chunk, write.entry->change.length, write.entry->lsn);
}

// A power cut may leave the record without the bytes, or the bytes without the record. Recovery drops the write in both
// cases, which is safe because it is committed only after both syncs.
Task<> ChunkWrites::put_and_sync(const Write& write) {
  if (write.is_ahead_of_mark) PROBE("a write was synced together with its record");
  std::vector<Task<>> both;
  both.push_back(put_and_sync_data(write));
  both.push_back(syncs_.sync_record(write.chunk, write.entry->lsn));
  for (Result<>& done : co_await all_of(std::move(both))) co_await std::move(done);
  write.chunk->durable_length = write.entry->change.length;
}

Task<> ChunkWrites::put_and_sync_data(const Write& write) {
  const auto sync = [&] {
    return syncs_.sync_data_file(write.chunk, write.entry->lsn, MutationJournal::Need::nothing);
  };
  if (MUTANT("synced_before_its_bytes")) co_await sync();
  co_await core_.put_new_bytes(write.chunk, write.mutation.offset, write.mutation.bytes);
  if (!MUTANT("synced_before_its_bytes")) co_await sync();
}

// The writes stop at the first failure, so the overlays after a failed one leave the file as it is.
Task<> ChunkWrites::put_overlays(const Write& write) {
  if (write.entry->put) co_return co_await Result<>(*write.entry->put);
  const std::shared_ptr<File> file = co_await core_.files.open(write.chunk->handle, true);
  const auto& in_flight = write.chunk->activity->in_flight;
  std::vector<File::Step> steps{{file, write.mutation.offset, write.mutation.bytes}};
  for (std::size_t i = 1; i < in_flight.size() && !in_flight[i]->bytes.empty(); ++i)
    steps.push_back({file, in_flight[i]->record.offset, in_flight[i]->bytes});
  if (steps.size() > 1) PROBE("overwrites were written together");
  const File::StepsDone done = co_await file->run(std::move(steps));
  if (done.count == 0) co_await fail(*done.error);
  for (std::size_t i = 1; i < done.count; ++i) in_flight[i]->put = Result<>();
  if (done.error) in_flight[done.count]->put = Result<>(fail(*done.error));
}

// Only where nothing must be decided between the record and the bytes: no earlier mutation can still fail.
std::shared_ptr<MutationJournal::Sequel> ChunkWrites::sequel_for(const Chunk& chunk, const Mutation& mutation) {
  if (mutation.bytes.size() > kCarriedMax || !chunk.activity->in_flight.empty()) return nullptr;
  std::shared_ptr<File> file = core_.files.find(chunk.handle);
  if (!file) return nullptr;
  return std::make_shared<MutationJournal::Sequel>(File::Step{std::move(file), mutation.offset, mutation.bytes});
}

Result<> ChunkWrites::check_order(const Chunk& chunk, const Mutation& mutation) const {
  const Activity& activity = *chunk.activity;
  if (chunk.version.value == 0 || chunk.superseded)
    return fail(Code::not_found, "chunk {}: not held here", mutation.handle);
  if (mutation.version != chunk.version || mutation.version < chunk.fence) {
    return fail(Code::stale_version, "chunk {} version {}: version {} is held here", mutation.handle, mutation.version,
                std::max(chunk.version, chunk.fence));
  }
  if (chunk.suspect) {
    return fail(Code::suspect, "chunk {} version {}: it may have lost bytes in a power cut", mutation.handle,
                mutation.version);
  }
  if (mutation.in_order && mutation.serial != activity.plan_serial.next()) {
    return fail(Code::out_of_order, "chunk {} version {}: serial {} came, {} is expected", mutation.handle,
                mutation.version, mutation.serial, activity.plan_serial.next());
  }
  return {};
}

// A seal runs alone, so the chunk's state is final while the gate is held.
Result<> ChunkWrites::check_place(const Chunk& chunk, const Mutation& mutation) const {
  const std::uint64_t length = chunk.activity->plan_length;
  const bool append = mutation.what == MutationKind::append;
  const bool grows =
      append || (mutation.what == MutationKind::write && mutation.offset + mutation.bytes.size() > length);
  if (chunk.sealed && grows) {
    return fail(Code::sealed, "chunk {} version {}: sealed at {} bytes", mutation.handle, mutation.version, length);
  }
  if (append && mutation.offset != length) {
    return fail(Code::conflict, "chunk {} version {}: an append at {}, the chunk ends at {}", mutation.handle,
                mutation.version, mutation.offset, length);
  }
  return {};
}

Task<std::map<std::uint32_t, Bytes>> ChunkWrites::old_blocks(Chunk* chunk, std::uint64_t offset, std::uint64_t size) {
  const std::uint64_t length = chunk->activity->plan_length;
  std::map<std::uint32_t, Bytes> old;
  for (std::uint32_t block : blocks_to_merge(length, offset, size)) {
    if (std::optional<Bytes> planned = overlaid_block(*chunk->activity, block)) {
      PROBE("an overwrite was planned on top of one in flight");
      old[block] = *std::move(planned);
      continue;
    }
    chunk->activity->reading_old = true;
    Result<ChunkReads::Verified> verified = co_await reads_.verified_blocks(chunk, block, block, length).outcome();
    chunk->activity->reading_old = false;
    chunk->activity->advanced.tell();
    if (!verified) co_await fail(std::move(verified));
    old[block] = std::move(verified->bytes);
  }
  co_return old;
}

// Old bytes that no journal record can restore are changed only when this record is on the disk. The old bytes may become
// durable while the overwrite waits for its turn.
Task<> ChunkWrites::wait_to_overwrite(const Write& write) {
  Chunk* chunk = write.chunk;
  const Lsn lsn = write.entry->lsn;
  const std::uint64_t offset = write.mutation.offset;
  Activity& activity = *chunk->activity;
  for (bool is_synced = MUTANT("overwrite_rides_earlier_sync") && activity.in_flight.size() > 1; !activity.failing;) {
    if (!is_synced && (offset < std::max(chunk->durable_length, chunk->hole_end) || !chunk->marked())) {
      // The overwrites that are being planned can share the sync. The overlay's size limits their number.
      while (activity.reading_old) {
        co_await activity.advanced.wait();
        co_await core_.executor.sleep(Duration::zero());  // the next one takes the gate
      }
      co_await syncs_.sync_record(chunk, lsn);
      is_synced = true;
      // Lets the other overlays of this sync get ready, so that put_overlays() finds them.
      if (write.effect == Effect::overlay && activity.in_flight.size() > 1 && activity.in_flight.front() == write.entry)
        co_await core_.executor.sleep(Duration::zero());
    } else if (activity.in_flight.front()->lsn != lsn) {
      if (is_synced && write.effect == Effect::overlay) write.entry->bytes = write.mutation.bytes;
      co_await activity.advanced.wait();
    } else {
      break;
    }
  }
}

Task<BlockChange> ChunkWrites::plan_cut(Chunk* chunk, std::uint64_t length) {
  length = std::min(length, chunk->length);
  Bytes last;
  if (length % kBlockSize != 0) {
    const auto block = static_cast<std::uint32_t>(length / kBlockSize);
    ChunkReads::Verified verified = co_await reads_.verified_blocks(chunk, block, block, chunk->length);
    last = std::move(verified.bytes);
  }
  co_return cut_of(length, last);
}

Task<> ChunkWrites::put_appended(Chunk* chunk, std::uint64_t offset, Bytes bytes) {
  Activity& activity = *chunk->activity;
  Promise<void> promise;
  Future<void> done = promise.future();
  activity.puts.push_back({offset, std::move(bytes), std::move(promise)});
  if (!std::exchange(activity.putting, true)) core_.tasks.spawn(put_waiting(chunk));
  co_await std::move(done);
}

Task<> ChunkWrites::put_waiting(Chunk* chunk) {
  ChunkUse use(chunk);
  Activity& activity = *chunk->activity;
  while (!activity.puts.empty()) {
    std::vector<PendingPut> together;
    std::uint64_t size = 0;
    while (!activity.puts.empty() && size < kPutTogetherMax) {
      PendingPut& next = activity.puts.front();
      if (!together.empty() && next.offset != together.front().offset + size) break;
      size += next.bytes.size();
      together.push_back(std::move(next));
      activity.puts.pop_front();
    }
    Bytes bytes = together.front().bytes;
    if (together.size() > 1) {
      std::string joined;
      joined.reserve(size);
      for (const PendingPut& put : together) joined.append(put.bytes.view());
      bytes = Bytes::of(std::move(joined));
    }
    Result<> put = co_await core_.put_bytes(chunk, together.front().offset, std::move(bytes)).outcome();
    for (PendingPut& one : together) one.done.set(put);
  }
  activity.putting = false;
}

void ChunkWrites::settle(Chunk* chunk) {
  Activity& activity = *chunk->activity;
  while (!activity.in_flight.empty() && !activity.failing && activity.in_flight.front()->finished) {
    std::shared_ptr<InFlight> entry = activity.in_flight.front();
    if (entry->failed) {
      activity.failing = true;
      ++activity.failures;
      break;
    }
    activity.in_flight.pop_front();
    if (entry->change.length > chunk->length) growth_ += entry->change.length - chunk->length;
    commit(chunk, *entry);
    entry->outcome.set(chunk->length);
  }
  if (activity.failing && std::ranges::all_of(activity.in_flight, &InFlight::finished)) {
    Error cause = *activity.in_flight.front()->failed;
    roll_back(chunk, cause);
  }
  activity.advanced.tell();
  if (activity.in_flight.empty()) activity.drained.tell();
}

void ChunkWrites::roll_back(Chunk* chunk, const Error& cause) {
  Activity& activity = *chunk->activity;
  std::deque<std::shared_ptr<InFlight>> failed = std::move(activity.in_flight);
  activity.in_flight.clear();
  activity.failing = false;
  activity.tail_garbage = true;
  activity.plan_serial = chunk->serial;
  activity.plan_lsn = chunk->committed_lsn;
  plan_from_committed(*chunk);
  if (chunk->copy) chunk->copy->own.clear();
  log::warn("mutation_failed",
            {{"chunk", chunk->handle}, {"serial", failed.front()->serial}, {"reason", cause.text()}});
  for (const std::shared_ptr<InFlight>& entry : failed)
    entry->outcome.set(fail(entry->failed ? *entry->failed : cause));
}

}  // namespace gfs::chunkserver
