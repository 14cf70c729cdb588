#include "chunkserver/store/chunk_forks.h"

#include <algorithm>

#include "base/log.h"
#include "chunkserver/store/chunk_use.h"

namespace gfs::chunkserver {

namespace {

constexpr Version kFirst{1};

// Fields that any mutation of the chunk changes, even one that is rolled back.
struct Standstill {
  explicit Standstill(const Chunk& chunk)
      : committed(chunk.committed_lsn),
        overwrites(chunk.activity->overwrites),
        failures(chunk.activity->failures),
        still(chunk.activity->in_flight.empty() && !chunk.suspect && !chunk.damaged) {}
  bool operator==(const Standstill&) const = default;
  Lsn committed;
  std::uint64_t overwrites, failures;
  bool still;
};

std::optional<ChunkOrigin> origin_of_copy(const ForkSource& source, const std::optional<ChunkOrigin>& of_source) {
  if (source.inode.value == 0) return std::nullopt;
  const bool same_file = of_source && of_source->inode == source.inode;
  return ChunkOrigin{source.inode, source.index, source.handle, same_file ? of_source->root : source.handle};
}

}  // namespace

Task<bus::ReplicaState> ChunkForks::fork(ForkSource source, ChunkHandle handle) {
  return detached(core_.tasks, fork_now(source, handle));
}

Task<> ChunkForks::name_fork(ChunkHandle handle) {
  std::string path = fork_path(handle);
  std::string data = data_path(handle);
  co_await core_.disk.rename(path, data);
}

Task<bus::ReplicaState> ChunkForks::fork_now(ForkSource source, ChunkHandle handle) {
  co_await core_.usable();
  const bool too_large = source.part && source.part->size > kFragmentMax;
  if (handle.value == 0 || handle == source.handle || source.version.value == 0 || too_large) {
    co_await fail(Code::invalid_argument, "chunk {} as a copy of chunk {} version {}{}", handle, source.handle,
                  source.version, too_large ? ": the part is too large" : "");
  }
  co_await chunks_.staying(handle);
  co_await forkable(source.handle, source.version);
  if (core_.journal.end_in_doubt()) {
    // The record of an earlier, failed try may still be in the journal. It is cut off before that try's file is
    // overwritten.
    MutationJournal::Appended next = core_.journal.append(DurableRecord{source.handle, 0});
    co_await std::move(next.written);
  }
  Result<bus::ReplicaState> done = co_await fork_into(chunks_.entry(handle), source).outcome();
  if (!done) chunks_.forget_nothing(handle);
  co_return co_await std::move(done);
}

// Takes the new chunk's gate, then the source's, until the running mutations have ended. There is no deadlock: a source
// is held, and a chunk that is held does not pass may_begin().
Task<bus::ReplicaState> ChunkForks::fork_into(Chunk* chunk, ForkSource source) {
  const ChunkHandle handle = chunk->handle;
  ChunkUse use(chunk);
  Semaphore::Held turn = co_await chunk->activity->gate.take(1);
  co_await core_.usable();
  Chunk* from = co_await forkable(source.handle, source.version);
  if (chunk->version == kFirst && chunk->serial.value == 0) {
    std::uint32_t expected = 0;
    if (source.part) {
      const Bytes bytes = co_await read_part(source);
      expected = state_digest(bytes.size(), false, wire_checksums(0, bytes), AppendRecords().digest());
    } else {
      expected = (co_await reads_.state(source.handle)).digest;
    }
    const bus::ReplicaState here = co_await reads_.state(handle);
    if (here.digest == expected && here.suspect) {
      co_await fail(Code::suspect, "chunk {}: it may have lost bytes here", handle);
    }
    if (here.digest == expected) co_return here;
  }
  co_await may_begin(*chunk);
  std::string meta = meta_path(handle);
  const bool lost = co_await core_.disk.exists(meta);
  if (lost) co_await fail(Code::conflict, "chunk {}: {} exists and is damaged: move it away", handle, meta);
  ChunkUse use_of_source(from);
  {
    const Semaphore::Held turn_of_source = co_await from->activity->gate.take(1);
    co_await drained(from);
  }
  from = co_await forkable(source.handle, source.version);  // may have changed while we waited
  const std::uint64_t length = source.part ? source.part->size : from->length;
  co_await core_.room_for(length);
  co_await chunks_.load(from);
  const std::uint64_t taken = std::min(core_.space.available, length);
  core_.space.available -= taken;
  AppendRecords records = source.part ? AppendRecords() : from->records;
  records.set_origin(origin_of_copy(source, records.origin()));
  // No lock is held during the copy, because the source is frozen. If it changes all the same, the copy is discarded.
  const Standstill before(*from);
  Task<InstallRecord> gathering = source.part ? gather_part(source, handle) : gather_fork(from, handle);
  Result<InstallRecord> fork = co_await std::move(gathering).outcome();
  Result<> still = may_begin(*chunk);  // a promise does not take the gate
  if (still && !(before.still && before == Standstill(*from)))
    still = fail(Code::stale_version, "chunk {} version {}: it was changed while it was copied", source.handle,
                 source.version);
  if (fork && !still) fork = fail(std::move(still).error());
  Result<> begun = fork ? co_await begin_as(chunk, std::move(*fork), std::move(records)).outcome()
                        : Result<>(fail(std::move(fork).error()));
  if (begun && !source.part) core_.evicted.note_forked(source.handle, handle);
  if (!begun && chunk->version.value == 0 && !core_.broken && !core_.journal.end_in_doubt()) {
    std::string path = fork_path(handle);
    (void)co_await core_.disk.remove(path).outcome();
  }
  if (!begun) core_.space.available += taken;
  co_await std::move(begun);
  log::info("chunk_forked",
            {{"chunk", handle}, {"source", source.handle}, {"version", source.version}, {"bytes", length}});
  checkpoints_.checkpoint_if_due();
  co_return co_await reads_.state(handle);
}

Result<Chunk*> ChunkForks::forkable(ChunkHandle source, Version version) {
  Result<Chunk*> found = chunks_.held(source);
  if (!found) return found;
  const Chunk& chunk = **found;
  if (chunk.version.value == 0) return fail(Code::not_found, "chunk {}: not held here", source);
  if (chunk.version != version) {
    return fail(Code::stale_version, "chunk {} version {} is to be copied: version {} is held here", source, version,
                chunk.version);
  }
  if (chunk.suspect) return fail(Code::suspect, "chunk {}: it may have lost bytes in a power cut", source);
  if (chunk.damaged) return fail(Code::corrupt, "chunk {}: it is damaged here", source);
  return found;
}

// Whether nothing of the chunk exists here.
Result<> ChunkForks::may_begin(const Chunk& chunk) const {
  if (chunk.known() || chunk.copy || chunk.fence.value != 0) {
    return fail(Code::conflict, "chunk {}: version {} is held here, {} promised, or it is being copied", chunk.handle,
                chunk.version, chunk.fence);
  }
  if (core_.quarantine.newest(chunk.handle))
    return fail(Code::conflict, "chunk {}: it is in quarantine here", chunk.handle);
  return {};
}

// Copies the data file; bytes and name are on the disk afterwards. The source does not change meanwhile.
Task<InstallRecord> ChunkForks::gather_fork(Chunk* from, ChunkHandle handle) {
  std::string path = fork_path(handle);
  std::string folder = chunk_folder(handle);
  co_await core_.disk.make_directories(folder);
  co_await clone_data(from, path);
  std::shared_ptr<File> file = co_await core_.disk.open(path, Disk::Mode::write);
  const std::uint64_t size = co_await file->size();
  if (size < from->length) {
    chunks_.damage(from, static_cast<std::uint32_t>(size / kBlockSize), "the data file is too short");
    co_await fail(Code::corrupt, "chunk {}: its data file has {} of {} bytes", from->handle, size, from->length);
  }
  if (size > from->length) co_await file->truncate(from->length);  // left by a failed mutation
  co_await sync_fork(std::move(file), handle);
  InstallRecord fork;
  fork.created = true;
  fork.handle = handle;
  fork.version = kFirst;
  fork.length = from->length;
  fork.sealed = from->sealed;
  fork.checksums = from->checksums;
  fork.copied.resize(fork.checksums.size());
  co_return fork;
}

Task<> ChunkForks::sync_fork(std::shared_ptr<File> file, ChunkHandle handle) {
  std::string folder = chunk_folder(handle);
  Result<> synced = co_await file->sync().outcome();
  if (synced) synced = co_await core_.disk.sync_directory(folder).outcome();
  if (synced) synced = co_await core_.disk.sync_directory("chunks").outcome();
  if (synced) co_return;
  core_.break_down(synced.error());
  co_await fail(std::move(synced).error());
}

Task<Bytes> ChunkForks::read_part(ForkSource source) {
  const auto [offset, size] = *source.part;
  const ReadBytes got = co_await reads_.read(source.handle, offset, size);
  if (got.bytes.size() != size) {
    co_await fail(Code::invalid_argument, "chunk {} has {} bytes: not {} from {} on", source.handle, got.length, size,
                  offset);
  }
  co_return got.bytes;
}

Task<InstallRecord> ChunkForks::gather_part(ForkSource source, ChunkHandle handle) {
  const Bytes bytes = co_await read_part(source);
  std::string path = fork_path(handle);
  std::string folder = chunk_folder(handle);
  co_await core_.disk.make_directories(folder);
  std::shared_ptr<File> file = co_await core_.disk.open(path, Disk::Mode::write);
  co_await file->write(0, bytes);
  co_await file->truncate(bytes.size());  // an earlier try may have left more
  co_await sync_fork(std::move(file), handle);
  InstallRecord fork;
  fork.created = true;
  fork.handle = handle;
  fork.version = kFirst;
  fork.length = bytes.size();
  fork.checksums = wire_checksums(0, bytes);
  fork.copied.resize(fork.checksums.size());
  co_return fork;
}

Task<> ChunkForks::clone_data(Chunk* from, std::string target) {
  std::string data = data_path(from->handle);
  Result<> cloned = co_await core_.disk.clone(data, target).outcome();
  if (cloned || cloned.error().code != Code::not_found) {
    co_await std::move(cloned);
    co_return;
  }
  if (from->length > 0) {
    chunks_.damage(from, 0, "the data file is missing");
    co_await fail(Code::corrupt, "chunk {}: its data file is missing", from->handle);
  }
  std::shared_ptr<File> empty = co_await core_.disk.open(target, Disk::Mode::write);
  co_await empty->truncate(0);
}

Task<> ChunkForks::begin_as(Chunk* chunk, InstallRecord fork, AppendRecords records) {
  Bytes encoded = Bytes::of(records.encode());
  fork.records_size = static_cast<std::uint32_t>(encoded.size());
  MutationJournal::Appended appended = core_.journal.append(fork, encoded);
  chunk->lsn = appended.lsn;
  chunks_.dirty().insert(chunk->handle);  // the next checkpoint waits for the gate
  Result<> written = co_await std::move(appended.written).outcome();
  if (!written) {
    (void)co_await syncs_.sync_journal(chunk, 0).outcome();  // cuts off what is left
    co_await std::move(written);
  }
  co_await syncs_.sync_journal(chunk, appended.lsn);
  Result<> named = co_await name_fork(chunk->handle).outcome();
  chunks_.commit_install(chunk, fork, std::move(records), appended.lsn);
  chunk->promised = kFirst;
  chunk->fence = std::max(chunk->fence, kFirst);
  chunk->durable_length = chunk->length;
  chunk->mark_after = appended.lsn;  // it is completely on the disk; only later records can be lost in a power cut
  chunk->activity->plan_serial = chunk->serial;
  chunk->activity->plan_lsn = appended.lsn;
  if (named) co_return;
  chunks_.suspect(chunk);
  co_await fail(Code::io_error, "chunk {}: its file could not be renamed: {}", chunk->handle, named.error().message);
}

}  // namespace gfs::chunkserver
