// ChunkCensus: the number of chunks that have all their replicas, too few, none, or damaged ones.
//
// Each call looks at one piece of the chunk table, so that no question costs more. A small table is counted when asked;
// a larger one shows the last complete walk. A new leader knows a server's replicas only from its first report, so it
// starts the walk again when these reports have arrived.
//
// Owned by Master; pure: `now` is an argument.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

struct ChunkCounts {
  std::uint64_t total = 0;  // full + under + lost
  std::uint64_t full = 0;
  std::uint64_t under = 0;
  std::uint64_t lost = 0;                   // no readable replica
  std::uint64_t corrupt = 0;                // of them: with at least one damaged replica
  std::array<std::uint64_t, 4> by_sound{};  // with 0, 1, 2, 3 and more sound replicas
  std::uint64_t suspect = 0;                // of them: with at least one that may have lost bytes in a power cut
  std::uint64_t only_in_doubt = 0;          // of the lost ones: a replica in doubt is here, and serves the synced bytes
  std::uint64_t withheld = 0;  // of the others: after a restore, their newest content has not been found yet
  // The chunks that lack replicas: under + lost.
  std::array<std::uint64_t, 4> lacking_by_sound{};
  std::vector<ChunkHandle> lacking;  // the first ones, at most kLackingMax
  std::uint64_t leased = 0;          // their primary is there
  std::uint64_t in_one_rack = 0;     // with several sound replicas, though servers are in several racks
  // That any written chunk has sound replicas on; without such a chunk, all that are there.
  std::int64_t fewest_servers = 0, fewest_racks = 0;
};

class ChunkCensus {
 public:
  static constexpr std::size_t kPiece = 2000;
  static constexpr std::size_t kLackingMax = 1000;

  ChunkCensus(const MasterState& state, const ServerTable& servers) : state_(state), servers_(servers) {}

  // `withheld` says whether readers are kept from a chunk, whichever replicas it has.
  using Withheld = std::function<bool(ChunkHandle, const Chunk&)>;
  void count_withheld(Withheld withheld) { withheld_ = std::move(withheld); }
  // Walks one piece further.
  void advance(Instant now);
  // Exact for a small table.
  const ChunkCounts& counts(Instant now);
  // If the chunk lacks replicas: how many sound ones it has. By the servers that were here at the last advance().
  std::optional<std::size_t> lacking(ChunkHandle handle, const Chunk& chunk) const;
  // The replicas on those servers that can serve the first `length` bytes of a written chunk.
  struct Readable {
    std::size_t intact = 0;
    bool damaged = false;       // there are others with bad blocks
    std::uint64_t longest = 0;  // as last reported
  };
  Readable readable(ChunkHandle handle, const Chunk& chunk, std::uint64_t length) const;
  // Whether all those servers have reported their replicas. Until then, readable() guesses.
  bool has_all_reports() const;
  // Whether a walk has been completed that began with all reports. Until then, the counts may be too optimistic.
  bool has_counted_reports() const { return basis_ == Basis::reports; }
  // Whether a new leader has no counts of a large table yet, or has only guessed although the reports have arrived.
  bool is_behind() const;

 private:
  enum class Basis : std::uint8_t { none, guess, reports };
  struct Replicas {
    std::size_t sound = 0;
    std::uint64_t racks = 0;                 // of the sound ones, a bit for each
    bool damaged = false, in_doubt = false;  // at least one
    bool in_doubt_here = false;
    bool enough = false;
  };
  Replicas look(ChunkHandle handle, const Chunk& chunk) const;
  void count(ChunkHandle handle, const Chunk& chunk);
  void restart_after_first_reports();

  const MasterState& state_;
  const ServerTable& servers_;
  Withheld withheld_;
  ChunkHandle at_;              // walked up to here
  std::vector<ServerId> here_;  // servers that are up, or suspect without a sign that their process is gone; sorted
  std::vector<std::uint64_t> rack_of_;  // of each of these, as a bit; beyond 64 racks some share one
  std::size_t racks_ = 0;
  ChunkCounts walking_;
  ChunkCounts complete_;
  std::set<ServerId> reported_;                           // to this leader, at any time
  Basis basis_ = Basis::none, walk_basis_ = Basis::none;  // the best of all complete walks, and that of the current one
};

}  // namespace gfs::master
