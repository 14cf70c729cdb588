// Quarantine: which replicas are in quarantine, and since when. The file names hold everything that is known about a
// replica, so one rename puts it there, completely or not at all:
//
//   DATA/quarantine/<handle>.<version>.<lsn>.<time>.<o|s>.meta   and  .data    (16 hex digits each; orphan or stale)
//
// `lsn`: the files contain all journal records of the chunk up to here. These records are void, so that they do not
// bring the chunk back while its replica is in quarantine. Times are the master's.
//
// Owned by ChunkStore, which moves the files. Pure: this is only the list.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "base/time.h"
#include "bus/messages/cluster/garbage_collection.h"
#include "chunkserver/format/chunk_format.h"

namespace gfs::chunkserver {

using bus::Garbage;

inline const std::string kQuarantineFolder = "quarantine";
// The time of the files that a move to another disk leaves behind. They have always expired, and cannot be restored.
inline constexpr WallMs kMovedAway = 0;

struct Quarantined {
  ChunkHandle handle;
  Version version;
  Lsn lsn = 0;
  WallMs since = 0;
  Garbage why = Garbage::orphan;
  std::uint64_t bytes = 0;  // size of the data file, without its holes

  // The path of its files, without ".meta" or ".data".
  std::string path() const;
};

// Parses a file name with that suffix; nothing for any other name.
std::optional<Quarantined> quarantined_of(std::string_view name, std::string_view suffix);

class Quarantine {
 public:
  void add(const Quarantined& entry);
  void remove(const Quarantined& entry);
  // The one that went into quarantine last.
  std::optional<Quarantined> newest(ChunkHandle handle) const;
  // Ascending by (handle, lsn), beginning after the given one.
  std::vector<Quarantined> page(ChunkHandle after, Lsn after_lsn, std::size_t limit) const;
  // Those that went into quarantine before `before`, but not before `from`; the oldest first.
  std::vector<Quarantined> older_than(WallMs before, std::size_t limit, WallMs from = 0) const;
  // Journal records of this chunk up to here are void; 0: none.
  Lsn void_through(ChunkHandle handle) const;

  std::size_t size() const { return entries_.size(); }
  std::uint64_t bytes() const { return bytes_; }
  WallMs oldest() const;  // 0: there is none

 private:
  using Key = std::pair<ChunkHandle, Lsn>;

  std::map<Key, Quarantined> entries_;
  std::set<std::tuple<WallMs, ChunkHandle, Lsn>> by_age_;
  std::uint64_t bytes_ = 0;
};

}  // namespace gfs::chunkserver
