#include "chunkserver/store/chunk_forks.h"

#include <algorithm>
#include <iterator>
#include <span>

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

std::uint64_t size_of(std::span<const ForkSource::Part> parts) {
  std::uint64_t size = 0;
  for (const ForkSource::Part& part : parts) size += part.size;
  return size;
}

bool is_too_large(std::span<const ForkSource::Part> parts) {
  const auto exceeds_fragment = [](const ForkSource::Part& part) { return part.size > kFragmentMax; };
  return std::ranges::any_of(parts, exceeds_fragment) || size_of(parts) > kChunkSize;
}

// How many of the parts the next read covers, and its range.
std::pair<std::size_t, ForkSource::Part> next_read(std::span<const ForkSource::Part> parts) {
  ForkSource::Part range = parts.front();
  std::size_t count = 1;
  for (const ForkSource::Part& part : parts.subspan(1)) {
    const std::uint64_t end = range.offset + range.size, size = part.offset + part.size - range.offset;
    if (part.offset < end || part.offset - end > kBlockSize || size > kFragmentMax) break;
    range.size = size;
    ++count;
  }
  return {count, range};
}

}  // namespace

Task<bus::ReplicaState> ChunkForks::fork(ForkSource source, ChunkHandle handle) {
  return detached(core_.tasks, fork_now(std::move(source), handle));
}

Task<std::uint32_t> ChunkForks::digest_of_fork(ForkSource source) {
  co_await forkable(source.handle, source.version);
  if (is_too_large(source.parts)) co_await fail(Code::invalid_argument, "chunk {}: a part is too large", source.handle);
  if (source.parts.empty()) co_return (co_await reads_.state(source.handle)).digest;
  const std::vector<std::uint32_t> checksums = co_await join_parts(source, nullptr);
  co_return state_digest(size_of(source.parts), false, checksums, AppendRecords().digest());
}

std::uint64_t ChunkForks::size_of_fork(const ForkSource& source) const {
  if (!source.parts.empty()) return std::min(size_of(source.parts), kChunkSize);
  return chunks_.find(source.handle).value_or(ChunkInfo()).length;
}

Task<> ChunkForks::name_fork(ChunkHandle handle) {
  std::string path = fork_path(handle);
  std::string data = data_path(handle);
  co_await core_.disk.rename(path, data);
}

Task<bus::ReplicaState> ChunkForks::fork_now(ForkSource source, ChunkHandle handle) {
  co_await core_.usable();
  const bool too_large = is_too_large(source.parts);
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
  const bool is_whole = source.parts.empty();
  ChunkUse use(chunk);
  Semaphore::Held turn = co_await chunk->activity->gate.take(1);
  co_await core_.usable();
  co_await forkable(source.handle, source.version);
  if (chunk->version == kFirst && chunk->serial.value == 0) {
    const std::uint32_t expected = co_await digest_of_fork(source);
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
  Chunk* from = co_await forkable(source.handle, source.version);  // it may have become cold meanwhile
  ChunkUse use_of_source(from);
  {
    const Semaphore::Held turn_of_source = co_await from->activity->gate.take(1);
    co_await drained(from);
  }
  from = co_await forkable(source.handle, source.version);  // may have changed while we waited
  const std::uint64_t length = is_whole ? from->length : size_of(source.parts);
  co_await core_.room_for(length);
  co_await chunks_.load(from);
  const std::uint64_t taken = std::min(core_.space.available, length);
  core_.space.available -= taken;
  AppendRecords records = is_whole ? from->records : AppendRecords();
  records.set_origin(origin_of_copy(source, records.origin()));
  // No lock is held during the copy, because the source is frozen. If it changes all the same, the copy is discarded.
  const Standstill before(*from);
  Task<InstallRecord> gathering = is_whole ? gather_fork(from, handle) : gather_parts(source, handle);
  Result<InstallRecord> fork = co_await std::move(gathering).outcome();
  Result<> still = may_begin(*chunk);  // a promise does not take the gate
  if (still && !(before.still && before == Standstill(*from)))
    still = fail(Code::stale_version, "chunk {} version {}: it was changed while it was copied", source.handle,
                 source.version);
  if (fork && !still) fork = fail(std::move(still).error());
  Result<> begun = fork ? co_await begin_as(chunk, std::move(*fork), std::move(records)).outcome()
                        : Result<>(fail(std::move(fork).error()));
  if (begun) chunk->skipped = is_whole ? from->skipped : SkippedRanges();
  if (begun && is_whole) core_.evicted.note_forked(source.handle, handle);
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
  std::vector<Future<void>> syncs = core_.begin_name_syncs(handle);
  syncs.push_back(file->sync());
  co_await core_.await_syncs(std::move(syncs));
}

// Neighbouring parts share a read, so that a block of the source is verified once.
Task<std::vector<std::uint32_t>> ChunkForks::join_parts(ForkSource source, std::shared_ptr<File> target) {
  std::vector<std::uint32_t> checksums;
  std::string joined;
  std::uint64_t written = 0;
  for (std::span<const ForkSource::Part> left(source.parts); !left.empty();) {
    const auto [count, range] = next_read(left);
    const ReadBytes got = co_await reads_.read(source.handle, range.offset, range.size);
    if (got.bytes.size() != range.size) {
      co_await fail(Code::invalid_argument, "chunk {} has {} bytes: not {} from {} on", source.handle, got.length,
                    range.size, range.offset);
    }
    for (const ForkSource::Part& part : left.first(count))
      joined += got.bytes.view().substr(part.offset - range.offset, part.size);
    left = left.subspan(count);
    if (!left.empty() && joined.size() < kFragmentMax) continue;
    const std::size_t size = left.empty() ? joined.size() : joined.size() / kBlockSize * kBlockSize;
    const Bytes piece = Bytes::of(joined.substr(0, size));
    joined.erase(0, size);
    std::ranges::copy(wire_checksums(written, piece), std::back_inserter(checksums));
    if (target) co_await target->write(written, piece);
    written += size;
  }
  co_return checksums;
}

Task<InstallRecord> ChunkForks::gather_parts(ForkSource source, ChunkHandle handle) {
  std::string path = fork_path(handle);
  std::string folder = chunk_folder(handle);
  co_await core_.disk.make_directories(folder);
  std::shared_ptr<File> file = co_await core_.disk.open(path, Disk::Mode::write);
  InstallRecord fork;
  fork.created = true;
  fork.handle = handle;
  fork.version = kFirst;
  fork.length = size_of(source.parts);
  fork.checksums = co_await join_parts(source, file);
  fork.copied.resize(fork.checksums.size());
  co_await file->truncate(fork.length);  // an earlier try may have left more
  co_await sync_fork(std::move(file), handle);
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
