// BalancePlanner: which replicas should move to another server.
//
//   spread  the members of a chunk are in fewer racks than possible: one moves into a rack that has none
//   fill    some servers are fuller than others: chunks move from servers above the mean to servers below it
//
// Filling begins when a server is further from the mean than `threshold`, and ends when all are within half of it. A
// new server is filled this way, besides the new chunks that it gets. Chunks that moved away do not
// count, although they take space until they leave the quarantine.
//
// A chunk moves only if it needs no repair and the master hears all its servers. It never gets into fewer racks, and
// filling never makes a target fuller than its source would be.
//
// A server takes part in moves of two full chunks at a time. A small chunk spends most of its move waiting for syncs,
// so more of those run at once, for as long as they finish quickly.
//
// Each tick looks at a piece of the chunk table. Owned by BalanceLoop; pure: `now` is an argument, nothing is done
// here.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "master/cluster/repair/stale_bytes.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class BalancePlanner {
 public:
  static constexpr std::size_t kPiece = 2000;  // chunks looked at in one tick
  static constexpr std::size_t kMovesMost = 128, kPerServerLeast = 2, kPerServerMost = 48;
  static constexpr Duration kAvoided = 10min;  // a chunk that could not be moved
  static constexpr std::size_t kAvoidedMax = 4096;

  struct Settings {
    double threshold = 0.1;  // of a server's capacity
    std::uint64_t chunk_size = 64ull << 20;
  };
  struct Move {
    ChunkHandle handle;
    ServerId from, to;
    std::string why;
    std::uint64_t length = 0;
  };
  // How full a server is.
  struct Fill {
    std::size_t rack = 0;                  // its number
    std::uint64_t capacity = 0, free = 0;  // free: when the moved chunks are unlinked
    std::uint64_t room = 0;                // above its reserve
    double share = 0;                      // of the capacity: 0 empty, 1 full
    bool takes = false;                    // may get chunks
    double expected = 0;  // the share after the running moves, and those that it may not have reported yet
  };

  // The chunk needs no repair.
  using Whole = std::function<bool(ChunkHandle, const Chunk&)>;

  BalancePlanner(const MasterState& state, const ServerTable& servers, Settings settings, Whole whole)
      : state_(state), servers_(servers), settings_(settings), whole_(std::move(whole)) {}

  // The moves to begin now; each runs until done(). `may`: moves may begin.
  std::vector<Move> plan(Instant now, WallMs wall, bool may = true);
  // Further moves in place of those that have ended since plan().
  std::vector<Move> refill(Instant now);
  // How long the changes of a moved chunk's configuration took.
  void note_switch(Duration took);
  enum class Ended : std::uint8_t { moved, failed, not_tried };
  void done(const Move& move, Ended how, Instant now);

  // As of the last plan().
  const std::map<ServerId, Fill>& fills() const { return fills_; }
  double mean() const { return mean_; }
  bool filling() const { return filling_; }
  const std::map<ChunkHandle, Move>& under_way() const { return moves_; }

 private:
  struct Load {
    std::size_t moves = 0;
    std::uint64_t bytes = 0;
  };

  void measure(Instant now, WallMs wall);
  std::optional<Move> consider(ChunkHandle handle, const Chunk& chunk, Instant now) const;
  std::optional<Move> spread(ChunkHandle handle, const Chunk& chunk) const;
  std::optional<Move> fill(ChunkHandle handle, const Chunk& chunk) const;
  std::optional<Move> fill_from(ServerId from, ChunkHandle handle, const Chunk& chunk) const;
  void count_stale_bytes();
  void find_mean();
  void expect(ServerId server, double bytes);
  // Whether any move could begin, so that the walk does not skip chunks.
  bool has_room() const;
  double furthest() const;
  bool busy(ServerId server) const;
  bool avoided(ChunkHandle handle, Instant now) const;
  // The server may take this chunk now.
  bool takes(ServerId server, const Fill& fill, const Chunk& chunk, std::uint64_t length) const;
  std::size_t in_rack(const Chunk& chunk, std::size_t rack) const;  // members
  std::size_t racks_of(const Chunk& chunk) const;

  // Set once.
  const MasterState& state_;
  const ServerTable& servers_;
  const Settings settings_;
  const Whole whole_;

  // State.
  std::map<ServerId, Fill> fills_;
  double mean_ = 0;
  bool filling_ = false;
  bool is_counted_ = false;  // the stale bytes of all servers
  std::size_t racks_ = 0;    // with a server that takes chunks
  ChunkHandle at_;           // walked up to here
  std::map<ChunkHandle, Move> moves_;
  std::map<ChunkHandle, Instant> avoided_;
  std::size_t unwalked_ = 0;  // of this tick's piece
  std::size_t per_server_ = kPerServerLeast;
  std::map<ServerId, Load> loads_;
  std::map<ServerId, StaleBytes> stale_;
  std::deque<std::pair<Instant, Move>> arrived_;  // lately
};

}  // namespace gfs::master
