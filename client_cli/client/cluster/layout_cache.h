// LayoutCache: where chunks are, by file and chunk index. Bounded in age and in number.
//
// A wrong version costs a round trip, never correctness: chunkservers refuse versions other than theirs. A wrong handle
// is not always noticed this way: a chunk that was shared with a snapshot still exists after the file got a copy of its
// own. So an entry is never older than the file's latest open (drop_file), and is never replaced by an older one.
// Layouts that the master gave for writing (active, with a primary) serve reads and writes; those for reading serve
// reads only.
//
// Pure: time is an argument. One thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <utility>

#include "base/time.h"
#include "bus/messages/types.h"

namespace gfs::client {

// Which chunk is at a position in a file, and in which version. The pair only rises there: before a write to a shared
// chunk the file gets a copy of it, which has a higher handle and starts its own versions.
struct ChunkVersion {
  ChunkHandle handle;
  Version version;
  auto operator<=>(const ChunkVersion&) const = default;
};

inline ChunkVersion version_of(const bus::ChunkLayout& layout) { return {layout.handle, layout.version}; }

class LayoutCache {
 public:
  LayoutCache(Duration age, std::size_t entries_max) : age_(age), entries_max_(entries_max) {}

  enum class Use : std::uint8_t { read, write };

  // Taken before the master is asked; put() gets it together with the answer.
  using Question = Number<struct QuestionTag>;
  Question question() const { return {drops_}; }

  // A layout with handle 0 says that the chunk was never written. Its `length` is the part within the file.
  std::optional<bus::ChunkLayout> find(InodeId inode, std::uint32_t index, Use use, Instant now);
  // Ignores a layout that is older than the cached one, and every answer to a question that was asked before an entry
  // of this file was dropped.
  void put(InodeId inode, const bus::ChunkLayout& layout, Use use, Question asked, Instant now);
  // A replica reported that the chunk is sealed, and its length. Does nothing if this version is not cached.
  void note_sealed(InodeId inode, std::uint32_t index, ChunkVersion version, std::uint64_t length);
  // Removes the entry unless it is newer than the version that failed.
  void drop(InodeId inode, std::uint32_t index, ChunkVersion failed);
  void drop_file(InodeId inode);

  // How long a layout may be used.
  Duration age_of(const bus::ChunkLayout& layout) const {
    if (layout.synced >= 0) return std::min(age_, kDoubtUse);
    return layout.ticket.empty() ? age_ : std::min(age_, kTicketUse);
  }
  std::size_t size() const { return entries_.size(); }

  std::uint64_t hits() const { return hits_; }
  std::uint64_t misses() const { return lookups_ - hits_; }

 private:
  using Key = std::pair<InodeId, std::uint32_t>;
  struct Entry {
    bus::ChunkLayout layout;
    Use use = Use::read;
    Instant since;
    std::list<Key>::iterator recent;
  };

  static constexpr std::size_t kDroppedMax = 4096;
  static constexpr Duration kDoubtUse = 1s;
  static constexpr Duration kTicketUse = 30s;  // tickets are good for a minute

  void forget(std::map<Key, Entry>::iterator entry);
  void note_dropped(InodeId inode);
  bool overtaken(InodeId inode, Question asked) const;

  const Duration age_;
  const std::size_t entries_max_;
  std::map<Key, Entry> entries_;
  std::list<Key> recent_;  // least recently used first
  std::uint64_t drops_ = 0;
  std::map<InodeId, std::uint64_t> dropped_;  // by file: the number of its latest drop
  std::uint64_t forgotten_ = 0;               // up to this number it is not known which files the drops were of
  std::uint64_t lookups_ = 0, hits_ = 0;
};

}  // namespace gfs::client
