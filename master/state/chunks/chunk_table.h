// ChunkTable: which chunks exist, the files they belong to, and each one's configuration.
//
// A configuration says which servers may hold the chunk: version, members, primary. It changes only by compare-and-swap
// on the version. A chunk is unwritten until its first activation; only until then does a missing replica count as an
// empty one. A joining member does not count until the configuration has been active.
//
// Several files may have the same chunk, always at the same index: a snapshot shares the chunks of its source. The
// chunk's record names the file that it was made for; the places where other files have it are borrowed. A file may
// have only a part of a chunk, from some offset on: then the chunk is a pack (master/state/namespace/namespace.h).
//
// A chunk costs some 35 bytes of memory: a record that spells out only what is unusual about it (chunk_record.h),
// packed by handle, and an entry in an index by file. So the table returns copies. Look a chunk up again after a
// co_await.
//
// Pure: part of the state that the log rebuilds. It does not know where members are or whether they answer.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/id.h"
#include "base/result.h"
#include "master/state/chunks/chunk.h"
#include "master/state/chunks/server_slots.h"
#include "master/state/containers/packed_map.h"

namespace gfs::master {

// A chunk as servers were found to hold it after a log epoch began.
struct FoundChunk {
  Version held;                   // the newest version that was reported, and ...
  std::vector<ServerId> members;  // ... the servers that hold it. Empty: the configuration keeps its members
  ServerId primary;
};

class ChunkTable {
  struct ByHandle {
    using Key = ChunkHandle;
    static void put(std::string& page, Key key, Key border) { put_varint(page, key.value - border.value); }
    static Key take(ByteReader& page, Key border) { return {border.value + page.varint()}; }
  };
  struct Place {
    InodeId inode;
    std::uint32_t index = 0;
    auto operator<=>(const Place&) const = default;
  };
  struct ByPlace {
    using Key = Place;
    static void put(std::string& page, Key key, Key border) {
      put_varint(page, key.inode.value - border.inode.value);
      put_varint(page, key.index);
    }
    static Key take(ByteReader& page, Key border) {
      const InodeId inode{border.inode.value + page.varint()};
      return {inode, static_cast<std::uint32_t>(page.varint())};
    }
  };
  using Chunks = PackedMap<ByHandle>;
  using Files = PackedMap<ByPlace>;  // -> handle; offset and size of a part

 public:
  // Returns false to end the walk. The chunk is valid only during the visit.
  using Visit = std::function<bool(ChunkHandle handle, const Chunk& chunk)>;

  // The table as it was when it was frozen. It shares its pages with the table and releases each one after reading it.
  // A shared page is copied before it changes.
  class Frozen {
   public:
    // Appends the next piece, of some 16 KiB. load() takes the pieces in the same order. False: there are no more.
    bool next(std::string& piece);

   private:
    friend class ChunkTable;
    static bool has_parts(const Files::Page& page);
    Frozen(std::shared_ptr<const ServerSlots::Ids> servers, Chunks::Frozen pages, Files::Frozen borrowed)
        : servers_(std::move(servers)), pages_(std::move(pages)), borrowed_(std::move(borrowed)) {}

    std::shared_ptr<const ServerSlots::Ids> servers_;
    std::size_t next_server_ = 1;
    Chunks::Frozen pages_;
    std::size_t next_page_ = 0;
    Files::Frozen borrowed_;
    std::size_t next_borrowed_ = 0;
  };

  std::optional<Chunk> find(ChunkHandle handle) const;
  bool has(ChunkHandle handle) const { return chunks_.find(handle).has_value(); }
  // {0} if the file has no such chunk.
  ChunkHandle at(InodeId inode, std::uint32_t index) const;
  // The part that the file has of its first chunk; nullopt: it has none, or the whole chunk.
  std::optional<ChunkPart> part(InodeId inode) const;
  // The chunks [first, first + count) of a file that exist, by index.
  std::vector<ChunkHandle> range(InodeId inode, std::uint32_t first, std::uint32_t count) const;
  // The file's chunks from an index on. `visit` returns false to end the walk.
  void walk_file(InodeId inode, std::uint32_t first,
                 const std::function<bool(std::uint32_t index, ChunkHandle handle)>& visit) const;
  // All chunks by handle, from the first one after `after`.
  void walk(ChunkHandle after, const Visit& visit) const;

  // The place (file and index) must be free.
  void add(ChunkHandle handle, const Chunk& chunk);
  // Replaces the configuration by `next` with the next version; an unwritten chunk stays unwritten. conflict if the
  // chunk's version is no longer `from`. `over`: servers that can no longer acknowledge alone. `next_version` is false
  // only for a deliberate bug of the simulator.
  Result<> reconfigure(ChunkHandle handle, Version from, Configuration next, const std::vector<ServerId>& over = {},
                       bool next_version = true);
  // As reconfigure(), but to what servers were found to hold, and to version `to`, which must be above `from`.
  Result<> restore(ChunkHandle handle, Version from, Version to, const FoundChunk& found);
  // Ignored for any version but the current one.
  void activated(ChunkHandle handle, Version version);
  // Only the first call counts.
  void seal(ChunkHandle handle, std::uint64_t length);
  void set_goal(ChunkHandle handle, std::uint32_t goal);
  void set_stored(ChunkHandle handle, std::optional<std::uint64_t> stored);
  // Shortens a sealed chunk that is longer.
  void cut(ChunkHandle handle, std::uint64_t length);
  // Removes the file's chunks from an index on, up to `end`. Returns those that no file has any more, and the number of
  // freed places. Unless `pin` is 0, the chunks that other files still have are pinned at that time, except for packs.
  struct Dropped {
    std::vector<DroppedChunk> chunks;
    std::size_t places = 0;
  };
  Dropped drop(InodeId inode, std::uint32_t first, std::uint32_t end = UINT32_MAX, WallMs pin = 0);
  // Gives another file the chunk, too, or a part of it. That file's place must be free.
  void share(ChunkHandle handle, InodeId inode, std::optional<ChunkPart> part = {});
  // Makes the chunk's only remaining file its owner, which decides the number of replicas. Ends its pin.
  void claim(ChunkHandle handle, InodeId inode, std::uint32_t goal);
  // Highest index of the file's chunks + 1.
  std::uint32_t end(InodeId inode) const;
  // The index of the file's first chunk from this one on; nothing if there is none.
  std::optional<std::uint32_t> next(InodeId inode, std::uint64_t index) const;
  // The nearest sealed chunk before the index; {0}: there is none.
  ChunkHandle sealed_before(InodeId inode, std::uint32_t index) const;

  std::size_t size() const { return chunks_.size(); }
  // Part of MasterState::dump(): the text never changes.
  std::string dump() const;

  // Copies one pointer per page (some 40 chunks).
  Frozen freeze() const;
  // Adds the next piece of a frozen table. The table must have been empty before the first piece; check_loaded()
  // follows the last one. malformed for bytes that no Frozen produced: the table is unusable then.
  Result<> load(std::string_view piece);
  // Checks that every chunk belongs to files, and to as many as it counts.
  Result<> check_loaded(const std::function<bool(InodeId)>& is_file) const;
  // Pairs of file and index that have a chunk.
  std::size_t places() const { return files_.size(); }
  // The borrowed places by file. `visit` returns false to end the walk.
  using VisitPlace = std::function<bool(InodeId, std::uint32_t index, ChunkHandle)>;
  void walk_borrowed(const VisitPlace& visit) const { walk_borrowed({}, visit); }
  void walk_borrowed(InodeId from, const VisitPlace& visit) const;
  // Visits each file that has a part of a pack.
  void walk_parts(const std::function<void(InodeId, ChunkPart)>& visit) const;

 private:
  static std::string place_record(ChunkHandle handle, std::optional<ChunkPart> part = {});
  bool put(ChunkHandle handle, const Chunk& chunk);
  // Takes the chunk from one file. True if that was the last one.
  bool leave(Place place, ChunkHandle handle, Chunk& chunk);
  Chunk decode(std::string_view record) const;
  Result<> load_servers(ByteReader& piece);
  Result<> load_chunks(ByteReader& piece);
  Result<> load_page(Chunks::Records& records, ChunkHandle& before);
  Result<> load_borrowed(ByteReader& piece, bool parts);

  Chunks chunks_;
  Files files_;          // every place
  Files borrowed_;       // places whose file is not the one that the chunk was made for, or that one is forgotten
  ServerSlots servers_;  // every server that a chunk has ever named
};

}  // namespace gfs::master
