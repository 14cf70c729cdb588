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
              static_cast<int>(mutation.what), size, mutation.offset);
}

}  // namespace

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
  const std::uint64_t size = mutation.bytes.size();
  co_await check_form(mutation);
  std::unique_ptr<AppendRecords> imported;
  if (mutation.what == MutationKind::import_records) {
    imported = std::make_unique<AppendRecords>(co_await AppendRecords::decode(mutation.bytes.view()));
  }
  Semaphore::Held turn = co_await activity.gate.take(1);
  co_await core_.usable();
  if (activity.failing) co_await drained(chunk);
  const std::uint64_t failures = activity.failures;
  co_await check_order(*chunk, mutation);
  co_await core_.room_for(size);
  co_await chunks_.load(chunk);
  if (activity.in_flight.empty()) {
    activity.plan_length = chunk->length;
    activity.plan_tail = chunk->tail();
  }
  co_await check_place(*chunk, mutation);
  const bool cuts = mutation.what == MutationKind::truncate;
  const bool puts = mutation.what == MutationKind::write || mutation.what == MutationKind::append;
  const bool overwrites = mutation.what == MutationKind::write && mutation.offset < activity.plan_length;
  const bool may_fill = overwrites && mutation.may_fill_hole && !worth_carrying(*chunk, mutation);
  // The holes are those of the committed state, which a mutation in flight may be about to change.
  if (may_fill && is_changing(activity, mutation.offset, size)) co_await drained(chunk);
  const bool fills = may_fill && chunk->holes.contain(mutation.offset, size);
  const bool overlays = overwrites && !fills && mutation.offset + size <= activity.plan_length;
  const bool alone = !puts || (overwrites && !fills && !overlays);
  const bool hole_unsynced =
      fills && chunk->holes.newest() > chunk->data_synced_lsn && !MUTANT("fill_of_unsynced_hole");
  if (alone || hole_unsynced || overlays != has_overlay(activity) || (overlays && !overlay_has_room(activity))) {
    co_await drained(chunk);
    activity.plan_length = chunk->length;
    activity.plan_tail = chunk->tail();
    // Recovery could not verify the earlier writes once their blocks have changed. A fill changes only those of the write
    // that left its hole.
    if (fills ? hole_unsynced : (overwrites || cuts) && chunk->bulk_unsynced()) co_await syncs_.sync_data(chunk);
  }
  if (activity.tail_garbage) {
    co_await drained(chunk);
    std::shared_ptr<File> file = co_await core_.files.open(mutation.handle, true);
    co_await file->truncate(chunk->length);
    activity.tail_garbage = false;
  }
  BlockChange change;
  std::map<std::uint32_t, Bytes> old;
  if (puts) {
    old = co_await old_blocks(chunk, mutation.offset, size);
    if (activity.failures == failures)
      change =
          change_of(activity.plan_length, activity.plan_tail, mutation.offset, mutation.bytes, mutation.checksums, old);
  } else if (cuts) {
    change = co_await plan_cut(chunk, mutation.offset);
  } else {
    change.length = activity.plan_length;
  }
  // Recovery would replay this record without the one that it builds on.
  if (!activity.in_flight.empty() && core_.journal.last_failed() >= activity.in_flight.front()->lsn)
    co_await drained(chunk);
  if (activity.failures != failures) {
    co_await fail(Code::out_of_order, "chunk {} version {}: the mutation before serial {} failed", mutation.handle,
                  mutation.version, mutation.serial);
  }

  IntentRecord intent;
  intent.handle = mutation.handle;
  intent.version = mutation.version;
  intent.serial = mutation.serial;
  intent.id = mutation.id;
  intent.previous = activity.plan_lsn;
  intent.what = mutation.what;
  intent.offset = mutation.offset;
  intent.size = size;
  intent.digest = mutation.digest;
  intent.count = mutation.count;
  intent.index = mutation.index;
  intent.time_ms = mutation.time_ms;
  intent.length = change.length;
  intent.first_block = change.first;
  intent.checksums = change.checksums;
  intent.carries_bytes = size > 0 && (alone || overlays || worth_carrying(*chunk, mutation));
  const std::shared_ptr<MutationJournal::Sequel> sequel =
      puts && !overwrites && intent.carries_bytes ? sequel_for(*chunk, mutation) : nullptr;
  const bool is_marked = chunk->marked();
  // Only the last of several overwrites asks for the sync, so that they share it.
  const bool needs_sync =
      overwrites ? mutation.sync_follows && (!is_marked || mutation.offset < chunk->durable_length) : !is_marked;
  using Need = MutationJournal::Need;
  if (overwrites || cuts) syncs_.repeat_failed_durable_record(chunk);
  MutationJournal::Appended appended = core_.journal.append(intent, intent.carries_bytes ? mutation.bytes : Bytes{},
                                                            needs_sync ? Need::synced : Need::written, sequel);

  auto entry = std::make_shared<InFlight>();
  fill(*entry, intent, appended.lsn);
  entry->change = std::move(change);
  entry->imported = std::move(imported);
  if (overlays) entry->blocks = blocks_after(mutation.offset, mutation.bytes, std::exchange(old, {}));
  Future<std::uint64_t> outcome = entry->outcome.future();
  activity.in_flight.push_back(entry);
  activity.plan_serial = mutation.serial;
  activity.plan_length = entry->change.length;
  activity.plan_tail = entry->change.length % kBlockSize == 0 ? 0 : activity.plan_tail;
  if (entry->change.first + entry->change.checksums.size() == blocks_of(entry->change.length) &&
      entry->change.length % kBlockSize != 0) {
    activity.plan_tail = entry->change.checksums.back();
  }
  activity.plan_lsn = appended.lsn;
  chunk->lsn = appended.lsn;
  chunks_.dirty().insert(chunk->handle);
  const std::uint64_t length_before = chunk->length;
  if (!alone) turn.release();

  Result<> done = co_await std::move(appended.written).outcome();
  if (done && overwrites) {
    if (fills) PROBE("a write filled a hole");
    if (!fills || !MUTANT("fill_before_its_record"))
      done = co_await wait_to_overwrite(chunk, appended.lsn, mutation.offset).outcome();
  } else if (done && (cuts || !chunk->marked())) {
    done = co_await syncs_.sync_record(chunk, appended.lsn).outcome();
  }
  bool touched = false;
  if (done && sequel && sequel->result) {
    done = std::move(*sequel->result);
  } else if (done && !activity.failing) {
    touched = true;
    if (overwrites || cuts) {
      activity.overwriting = true;
      ++activity.overwrites;
    }
    const bool small = mutation.what == MutationKind::append && size <= kCarriedMax;
    if (puts && small) done = co_await put_appended(chunk, mutation.offset, mutation.bytes).outcome();
    if (overwrites && !fills) done = co_await core_.put_bytes(chunk, mutation.offset, mutation.bytes).outcome();
    if (fills || (puts && !small && !overwrites)) {
      done = co_await core_.put_new_bytes(chunk, mutation.offset, mutation.bytes).outcome();
      if (MUTANT("direct_counts_as_synced")) entry->bulk = false;
    }
    if (overwrites && !done)
      (void)co_await clear_blocks(chunk, chunk->holes.blocks_in(mutation.offset, size)).outcome();
    if (cuts) done = co_await cut_file(chunk, entry->change.length, appended.lsn).outcome();
  }
  if (!done) entry->failed = done.error();
  entry->finished = true;
  if (touched && (overwrites || cuts)) activity.overwriting = false;
  settle(chunk);
  Result<std::uint64_t> length = co_await std::move(outcome).outcome();
  if (!length && (overwrites || cuts) && touched) {
    // The old bytes may be torn or lost. Read them now, so that the damage is reported at once.
    const std::uint64_t last = length_before == 0 ? 0 : length_before - 1;
    (void)co_await reads_.read(mutation.handle, overwrites ? mutation.offset : last, overwrites ? size : 1).outcome();
  }
  core_.space.available -= std::min(core_.space.available, size);
  checkpoints_.note_written(size);
  checkpoints_.checkpoint_if_due();
  co_return co_await std::move(length);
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
    if (const Bytes* planned = overlaid_block(*chunk->activity, block)) {
      PROBE("an overwrite was planned on top of one in flight");
      old[block] = *planned;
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
Task<> ChunkWrites::wait_to_overwrite(Chunk* chunk, Lsn lsn, std::uint64_t offset) {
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
    } else if (activity.in_flight.front()->lsn != lsn) {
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
  activity.plan_length = chunk->length;
  activity.plan_tail = chunk->tail();
  if (chunk->copy) chunk->copy->own.clear();
  log::warn("mutation_failed",
            {{"chunk", chunk->handle}, {"serial", failed.front()->serial}, {"reason", cause.text()}});
  for (const std::shared_ptr<InFlight>& entry : failed)
    entry->outcome.set(fail(entry->failed ? *entry->failed : cause));
}

}  // namespace gfs::chunkserver
