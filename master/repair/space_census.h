// SpaceCensus: divides the bytes of all replicas among live files, the trash, snapshots, and the dead parts of packs.
//
// Bytes that several files share count once: for the first of those kinds that has them. A pass walks the places at which
// files borrow a chunk, and then the chunks, one piece at a time. A small table is counted when asked.
//
// Owned by AdminService; pure: `now` is an argument.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <optional>

#include "base/sorted_map.h"
#include "bus/messages/client/master.h"
#include "master/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

// Servers do not report the growth of a chunk, but its file's size shows it.
std::uint64_t estimated_length(const MasterState& state, const Chunk& chunk, std::uint64_t reported);

class SpaceCensus {
 public:
  using Space = bus::ClusterStatus::Space;  // without `quarantine` and `other`
  // The bytes of a pack that are known to belong to no file.
  using DeadBytes = std::function<std::uint64_t(ChunkHandle)>;

  SpaceCensus(const MasterState& state, const ServerTable& servers, DeadBytes dead_bytes)
      : state_(state), servers_(servers), dead_bytes_(std::move(dead_bytes)) {}

  // Walks one piece further, or rests between two passes.
  void advance(Instant now);
  const Space& space(Instant now);

 private:
  enum Use : std::uint8_t { kLive, kTrash, kSnapshot };
  using ByUse = std::array<std::uint64_t, 3>;
  struct PackUse {
    ByUse bytes{};
    std::uint64_t end = 0;
  };
  struct Pass {
    Instant begun{};
    std::uint64_t index = 0;  // of the state at that time
    InodeId next_file = {};
    bool has_walked_places = false;
    ChunkHandle last_chunk = {};
    SortedMap<ChunkHandle, Use> borrowed = {};  // only by live or trashed files
    std::map<ChunkHandle, PackUse> packs = {};
    ByUse bytes{};
    std::uint64_t dead = 0;
  };

  void walk(Instant now);
  void walk_places(Pass& pass) const;
  void count(Pass& pass, ChunkHandle handle, const Chunk& chunk, Instant now) const;
  Use use_of(InodeId file) const;

  const MasterState& state_;
  const ServerTable& servers_;
  const DeadBytes dead_bytes_;
  std::optional<Pass> pass_;
  Space complete_;
  std::uint64_t counted_index_ = 0;
  Instant rest_until_{}, outdated_at_{};
};

}  // namespace gfs::master
