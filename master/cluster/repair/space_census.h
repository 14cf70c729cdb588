// SpaceCensus: divides the bytes of all replicas among live files, the trash, snapshots, and the dead parts of packs.
//
// It also sums up the bytes on each set of servers, so that forecasts need no walk of their own.
//
// Bytes that several files share count once: for the first of those kinds that has them. A pass walks the places at which
// files borrow a chunk, and then the chunks, one piece at a time. A small table is counted when asked.
//
// Owned by SpaceOutlook; pure: `now` is an argument.
#pragma once

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/sorted_map.h"
#include "bus/messages/client/master.h"
#include "master/cluster/servers/chunk_lengths.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

// Written chunks that have the same holders and the same goal.
struct ReplicaSet {
  std::vector<ServerId> holders;  // sorted, and including servers that are down
  std::uint32_t goal = 0;
  auto operator<=>(const ReplicaSet&) const = default;
};
// The bytes of one replica of each of those chunks.
struct SetBytes {
  std::uint64_t kept = 0;
  std::uint64_t removed = 0;  // as in SpaceAccount
};
using ReplicaSets = std::map<ReplicaSet, SetBytes>;

class SpaceCensus {
 public:
  using Space = bus::ClusterStatus::Space;  // without `quarantine` and `other`
  // The bytes of a pack that are known to belong to no file.
  using DeadBytes = std::function<std::uint64_t(ChunkHandle)>;

  SpaceCensus(const MasterState& state, const ServerTable& servers, DeadBytes dead_bytes)
      : state_(state), servers_(servers), dead_bytes_(std::move(dead_bytes)) {}

  struct Count {
    Space space = {};
    ReplicaSets sets = {};
    std::int64_t mark = 0;  // the caller's, when the pass began
  };

  // A small table is counted in one step, and only by count().
  bool is_small() const;
  void count(Instant now, std::int64_t mark);
  // Walks a large table one piece further, or rests between two passes. Returns whether a pass has ended.
  bool advance(Instant now, std::int64_t mark);
  bool is_walking() const { return pass_.has_value(); }
  bool has_yet_to_reach(ChunkHandle handle) const { return pass_ && handle > pass_->last_chunk; }
  // Changes the mark of the running pass.
  void lower_mark(std::int64_t by) {
    if (pass_) pass_->mark -= by;
  }
  const Count& last() const { return complete_; }

 private:
  enum Use : std::uint8_t { kLive, kTrash, kSnapshot };
  using ByUse = std::array<std::uint64_t, 3>;
  struct PackUse {
    ByUse bytes{};
    std::uint64_t end = 0;
  };
  struct Borrowers {
    Use use = kSnapshot;  // the first of them
    std::uint32_t in_trash = 0;
  };
  struct Pass {
    Instant begun{};
    std::int64_t mark = 0;
    std::uint64_t index = 0;  // of the state at that time
    InodeId next_file = {};
    bool has_walked_places = false;
    ChunkHandle last_chunk = {};
    SortedMap<ChunkHandle, Borrowers> borrowed = {};  // only by live or trashed files
    std::map<ChunkHandle, PackUse> packs = {};
    ByUse bytes{};
    std::uint64_t dead = 0;
    ReplicaSets sets = {};
  };

  bool walk(Instant now, std::int64_t mark);
  void walk_places(Pass& pass) const;
  void count_chunk(Pass& pass, ChunkHandle handle, const Chunk& chunk, Instant now) const;
  SetBytes count_file_chunk(Pass& pass, ChunkHandle handle, const Chunk& chunk, std::uint64_t length,
                            std::uint64_t replicas) const;
  SetBytes count_pack(Pass& pass, ChunkHandle handle, const PackUse& pack, std::uint64_t length,
                      std::uint64_t replicas) const;
  Use use_of(InodeId file) const;

  const MasterState& state_;
  const ServerTable& servers_;
  const DeadBytes dead_bytes_;
  std::optional<Pass> pass_;
  Count complete_;
  std::uint64_t counted_index_ = 0;
  Instant rest_until_{}, outdated_at_{};
};

}  // namespace gfs::master
