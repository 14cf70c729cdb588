#include "chunkserver/store/chunk_registry.h"

#include <algorithm>
#include <ranges>

#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::chunkserver {

namespace {

constexpr std::size_t kCooledAtOnce = 64;

ChunkInfo info_of_cold(const IndexedChunk& chunk) {
  const ChunkMeta& meta = chunk.meta;
  return {meta.handle, meta.version, meta.primary,   meta.serial, meta.length,         meta.damaged, meta.distrusted,
          meta.sealed, meta.suspect, chunk.appended, meta.fence,  meta.fenced_primary, true};
}

bool is_at_rest(const Chunk& chunk) { return chunk.meta_lsn != 0 && !chunk.dirty() && !chunk.leaving; }

bool may_unload(const Chunk& chunk) { return chunk.loaded && !chunk.dirty() && !chunk.activity && !chunk.copy; }

// A restart would give it the same state.
bool may_cool(const Chunk& chunk) {
  return is_at_rest(chunk) && !chunk.loaded && !chunk.activity && !chunk.copy && !chunk.superseded &&
         chunk.fence == chunk.promised && chunk.fenced_primary == chunk.promised_to &&
         (chunk.length == 0 || (chunk.name_durable && !chunk.bulk_unsynced()));
}

}  // namespace

std::optional<ChunkInfo> ChunkRegistry::find(ChunkHandle handle) const {
  return staying(handle) ? known(handle) : std::nullopt;
}

std::optional<ChunkInfo> ChunkRegistry::known(ChunkHandle handle) const {
  auto found = chunks_.find(handle);
  if (found == chunks_.end()) return cold_.find(handle).transform(info_of_cold);
  if (!found->second->known()) return std::nullopt;
  return info_of(*found->second);
}

std::vector<ChunkInfo> ChunkRegistry::page(ChunkHandle after, std::size_t limit) const {
  std::vector<ChunkInfo> out;
  while (out.size() < limit) {
    const std::vector<ChunkHandle> next = handles(after, limit - out.size());
    if (next.empty()) break;
    for (const ChunkHandle handle : next) {
      if (const std::optional<ChunkInfo> held = find(handle); held && held->version.value != 0) out.push_back(*held);
    }
    after = next.back();
  }
  return out;
}

std::vector<ChunkHandle> ChunkRegistry::handles(ChunkHandle after, std::size_t limit) const {
  std::vector<ChunkHandle> all = cold_.handles(after, limit);
  const std::size_t cold = all.size();
  for (auto it = chunks_.upper_bound(after); it != chunks_.end() && all.size() - cold < limit; ++it)
    all.push_back(it->first);
  std::ranges::sort(all);
  all.resize(std::min(all.size(), limit));
  return all;
}

std::optional<IndexedChunk> ChunkRegistry::at_rest(ChunkHandle handle) const {
  auto found = chunks_.find(handle);
  if (found == chunks_.end()) return cold_.find(handle);
  if (!is_at_rest(*found->second)) return std::nullopt;
  return IndexedChunk{state_of(*found->second), found->second->appended};
}

Chunk* ChunkRegistry::look_up(ChunkHandle handle) {
  if (auto found = chunks_.find(handle); found != chunks_.end()) return found->second.get();
  const std::optional<IndexedChunk> cold = cold_.find(handle);
  if (!cold) return nullptr;
  cold_.erase(handle);
  return (chunks_[handle] = chunk_of(*cold)).get();
}

ChunkInfo ChunkRegistry::info_of(const Chunk& chunk) const {
  return {.handle = chunk.handle,
          .version = chunk.version,
          .primary = chunk.primary,
          .serial = chunk.serial,
          .length = chunk.length,
          .damaged = chunk.damaged,
          .distrusted = chunk.distrusted,
          .sealed = chunk.sealed,
          .suspect = chunk.suspect,
          .appended = chunk.appended,
          .fence = chunk.promised,
          .fenced_primary = chunk.promised_to,
          .returned = chunk.version.value != 0 && !chunk.current,
          .superseded = chunk.superseded};
}

Result<Chunk*> ChunkRegistry::held(ChunkHandle handle) {
  Chunk* chunk = look_up(handle);
  if (chunk == nullptr) return fail(Code::not_found, "chunk {}: not held here", handle);
  Result<> stays = staying(handle);
  if (!stays) return fail(std::move(stays));
  return chunk;
}

Result<> ChunkRegistry::staying(ChunkHandle handle) const {
  auto found = chunks_.find(handle);
  if (found == chunks_.end() || !found->second->leaving) return {};
  return fail(Code::unavailable, "chunk {}: its files are being moved into or out of quarantine", handle);
}

Chunk* ChunkRegistry::entry(ChunkHandle handle) {
  if (Chunk* found = look_up(handle)) return found;
  std::unique_ptr<Chunk>& chunk = chunks_[handle] = std::make_unique<Chunk>();
  chunk->handle = handle;
  chunk->loaded = true;
  ++loaded_;
  return chunk.get();
}

// After a failed try: drops the entry in memory, unless another operation uses it.
void ChunkRegistry::forget_nothing(ChunkHandle handle) {
  auto found = chunks_.find(handle);
  if (found == chunks_.end()) return;
  const Chunk& chunk = *found->second;
  if (chunk.known() || chunk.fence.value != 0 || chunk.copy || chunk.activity || chunk.leaving) return;
  dirty_.erase(handle);
  remove(handle);
}

// A chunk is damaged if its metadata file cannot be read or does not match the state in memory.
Task<> ChunkRegistry::load(Chunk* chunk) {
  if (chunk->loaded) co_return;
  Result<> read = co_await read_meta(chunk).outcome();
  if (chunk->loaded) co_return;                                         // another coroutine has succeeded meanwhile
  if (read.error().code == Code::overloaded) co_await std::move(read);  // says nothing about the file
  std::string reason = read.error().message;
  damage(chunk, 0, reason);
  co_await fail(Code::corrupt, "chunk {}: {}", chunk->handle, reason);
}

// Reads checksums and append records.
Task<> ChunkRegistry::read_meta(Chunk* chunk) {
  make_room_for_checksums();
  std::string path = meta_path(chunk->handle);
  std::shared_ptr<File> file = co_await core_.disk.open(path, Disk::Mode::read);
  Bytes bytes = co_await file->read(0, kMetaSizeMax + 1);
  cool_down(kCooledAtOnce, chunk);
  ChunkMeta meta = co_await decode_meta(bytes, chunk->handle);
  if (chunk->loaded) co_return;  // another coroutine was faster
  if (meta.lsn != chunk->meta_lsn || meta.length != chunk->length)
    co_await fail(Code::corrupt, "its metadata file does not match the state in memory");
  chunk->checksums = std::move(meta.checksums);
  if (!MUTANT("records_not_persisted")) chunk->records = std::move(meta.records);
  note_loaded(chunk);
}

void ChunkRegistry::note_loaded(Chunk* chunk) {
  chunk->loaded = true;
  ++loaded_;
  new_records_ += chunk->records.size();
  if (new_records_ > core_.settings.loaded_records) shed_records(chunk);
}

void ChunkRegistry::unload(Chunk& chunk) {
  chunk.checksums = {};
  chunk.records = {};
  chunk.loaded = false;
  --loaded_;
}

void ChunkRegistry::shed_records(const Chunk* spared) {
  new_records_ = 0;
  std::size_t seen = 0;
  for (const auto& [handle, chunk] : chunks_ | std::views::reverse) {
    const std::size_t records = chunk->records.size();
    if (chunk.get() == spared || records == 0 || !may_unload(*chunk)) continue;
    seen += records;
    if (seen > core_.settings.loaded_records) unload(*chunk);
  }
}

// Frees the checksums and records of chunks at rest that have a metadata file. Each call looks at some chunks and the
// next one goes on from there.
void ChunkRegistry::make_room_for_checksums(std::size_t most) {
  std::size_t looked = 0;
  auto it = chunks_.upper_bound(evict_from_);
  while (loaded_ >= core_.settings.loaded_chunks && looked++ < std::min(chunks_.size(), most)) {
    if (it == chunks_.end()) it = chunks_.begin();
    Chunk& chunk = *it->second;
    if (may_unload(chunk)) unload(chunk);
    evict_from_ = chunk.handle;
    ++it;
  }
}

void ChunkRegistry::cool_down(std::size_t most, const Chunk* spared) {
  for (most = std::min(most, chunks_.size()); most > 0; --most) {
    auto it = chunks_.upper_bound(cool_from_);
    if (it == chunks_.end()) it = chunks_.begin();
    const Chunk& chunk = *it->second;
    cool_from_ = chunk.handle;
    if (&chunk != spared && may_cool(chunk) && cold_.add({state_of(chunk), chunk.appended})) chunks_.erase(it);
  }
}

void ChunkRegistry::damage(Chunk* chunk, std::uint32_t block, std::string reason) {
  PROBE("a damaged block was found");
  ++chunk->damages;
  if (chunk->damaged) return;
  chunk->damaged = true;
  if (!core_.broken) {
    MutationJournal::Appended appended = core_.journal.append(DamageRecord{chunk->handle});
    chunk->lsn = appended.lsn;
    dirty_.insert(chunk->handle);
  }
  on_damage_(chunk->handle, block, reason);
}

// Until the next resync.
void ChunkRegistry::suspect(Chunk* chunk) {
  chunk->suspect = true;
  if (core_.broken) return;
  MutationJournal::Appended appended = core_.journal.append(SuspectRecord{chunk->handle});
  chunk->lsn = appended.lsn;
  dirty_.insert(chunk->handle);
}

void ChunkRegistry::commit_install(Chunk* chunk, const InstallRecord& install, AppendRecords records, Lsn lsn) {
  chunk->version = install.version;
  chunk->primary = install.primary;
  chunk->serial = install.serial;
  chunk->length = install.length;
  chunk->sealed = install.sealed;
  chunk->suspect = false;
  chunk->damaged = chunk->distrusted = false;
  chunk->checksums = install.checksums;
  chunk->holes = {};
  chunk->skipped.note_unknown_writes(core_.executor.now());
  if (chunk->records != records) core_.evicted.forget(chunk->handle);
  chunk->records = std::move(records);
  chunk->appended = !chunk->records.empty();
  if (!chunk->loaded) ++loaded_;
  chunk->loaded = true;
  chunk->lsn = std::max(chunk->lsn, lsn);
  chunk->committed_lsn = lsn;
  chunk->durable_length = std::min(chunk->durable_length, chunk->length);
  if (chunk->copy) chunk->copy->own.clear();
  dirty_.insert(chunk->handle);
}

void ChunkRegistry::add(const IndexedChunk& chunk) {
  remove(chunk.meta.handle);
  if (!cold_.add(chunk)) chunks_[chunk.meta.handle] = chunk_of(chunk);
}

std::unique_ptr<Chunk> ChunkRegistry::remove(ChunkHandle handle) {
  cold_.erase(handle);
  auto found = chunks_.extract(handle);
  if (!found) return nullptr;
  if (found.mapped()->loaded) --loaded_;
  return std::move(found.mapped());
}

void ChunkRegistry::clear() {
  chunks_.clear();
  cold_ = {};
  loaded_ = 0;
}

}  // namespace gfs::chunkserver
