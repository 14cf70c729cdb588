// ChunkRegistry: the chunks of a store in memory. It loads their checksums on demand, evicts them again, and records
// damage. A chunk that is not in use becomes *cold*, and is kept in a compact form until it is needed again. So a coroutine
// must hold a ChunkUse if it keeps a Chunk* while it waits.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "chunkserver/store/cold_chunks.h"
#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

struct ChunkInfo {
  ChunkHandle handle;
  Version version;   // 0: there is no replica yet (only promised, or being copied for the first time)
  ServerId primary;  // of that version
  Serial serial;
  std::uint64_t length = 0;
  bool damaged = false;
  bool distrusted = false;  // damaged, although every block may verify
  bool sealed = false;
  bool suspect = false;
  bool appended = false;    // has taken record appends
  Version fence;            // the promised version; at least `version`
  ServerId fenced_primary;  // the primary that it was promised to
  bool returned = false;    // it may not have changed since the store was opened
  bool superseded = false;  // by a move: the replica that counts is on another disk
};

class ChunkRegistry {
 public:
  using OnDamage = std::function<void(ChunkHandle, std::uint32_t block, const std::string& reason)>;
  ChunkRegistry(StoreCore& core, OnDamage on_damage) : core_(core), on_damage_(std::move(on_damage)) {}

  std::optional<ChunkInfo> find(ChunkHandle handle) const;
  // Like find(), but also finds a chunk that is being moved into or out of quarantine.
  std::optional<ChunkInfo> known(ChunkHandle handle) const;
  // Ascending by handle, beginning after `after`.
  std::vector<ChunkInfo> page(ChunkHandle after, std::size_t limit) const;
  std::size_t count() const { return chunks_.size() + cold_.size(); }

  // For the other parts of the store.
  ChunkInfo info_of(const Chunk& chunk) const;
  bool contains(ChunkHandle handle) const { return chunks_.contains(handle) || cold_.contains(handle); }
  // Of all entries. Ascending, beginning after `after`.
  std::vector<ChunkHandle> handles(ChunkHandle after, std::size_t limit) const;
  // The contents of its metadata file, if that has all changes.
  std::optional<IndexedChunk> at_rest(ChunkHandle handle) const;
  // nullptr: there is no entry.
  Chunk* look_up(ChunkHandle handle);
  Result<Chunk*> held(ChunkHandle handle);
  Result<> staying(ChunkHandle handle) const;  // unavailable while its files are being moved
  Chunk* entry(ChunkHandle handle);  // creates the entry; find() ignores it until there is a promise or a replica
  void forget_nothing(ChunkHandle handle);
  Task<> load(Chunk* chunk);
  Task<> read_meta(Chunk* chunk);
  void make_room_for_checksums(std::size_t most = 1024);
  // Unloads the oldest chunks at rest, except `spared`, until their append records are within the limit.
  void shed_records(const Chunk* spared = nullptr);
  // Makes unused chunks cold, except `spared`. It looks at up to `most` chunks, and the next call goes on from there.
  void cool_down(std::size_t most, const Chunk* spared = nullptr);
  void damage(Chunk* chunk, std::uint32_t block, std::string reason);
  void suspect(Chunk* chunk);
  void commit_install(Chunk* chunk, const InstallRecord& install, AppendRecords records, Lsn lsn);
  // Adds or replaces a chunk, as its metadata file has it.
  void add(const IndexedChunk& chunk);
  // Takes a chunk out of memory, if it is there. A cold one is not returned.
  std::unique_ptr<Chunk> remove(ChunkHandle handle);
  void clear();
  // The chunks that are not cold.
  const auto& warm() const { return chunks_; }
  // The chunks with changes that are not in their metadata files.
  std::set<ChunkHandle>& dirty() { return dirty_; }
  // For Recovery, which keeps the checksums that it has read while there is room for them.
  bool has_room_for_checksums() const { return loaded_ < core_.settings.loaded_chunks; }
  void note_loaded(Chunk* chunk);

 private:
  void unload(Chunk& chunk);

  StoreCore& core_;
  const OnDamage on_damage_;

  std::map<ChunkHandle, std::unique_ptr<Chunk>> chunks_;
  ColdChunks cold_;
  std::set<ChunkHandle> dirty_;
  std::size_t loaded_ = 0;
  std::size_t new_records_ = 0;  // loaded since shed_records()
  ChunkHandle evict_from_, cool_from_;
};

}  // namespace gfs::chunkserver
