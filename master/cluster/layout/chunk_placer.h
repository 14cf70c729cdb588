// ChunkPlacer: which servers get a new chunk, and which server joins an old one.
//
// A server gets a chunk if the master hears it, it has room, and no operator excluded it. Servers that come and go, are
// slow, nearly full or had no room lately, are taken only where others are too few; the last ones get an old chunk only
// if its writer needs them (server_space.h). planning/placement.h decides how the servers spread over racks and disks.
//
// While repair waits for space, a server whose reserve is in use gets a new chunk only as one of its first two replicas,
// or to reach the file's minimum. Otherwise a writer that replaces chunks of two replicas would use up the reserve.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "bus/endpoint.h"
#include "master/cluster/layout/decision_log.h"
#include "master/cluster/layout/planning/configuration_planner.h"
#include "master/cluster/layout/planning/copysets.h"
#include "master/cluster/layout/write_streams.h"
#include "master/cluster/servers/server_table.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class ChunkPlacer {
 public:
  struct Settings {
    std::uint32_t minimum_for_writing = 2;
    std::uint64_t epoch = 1;
    std::uint64_t room = 64ull << 20;  // bytes that a server must have free to get a chunk
  };

  ChunkPlacer(const MasterState& state, Journal& journal, ServerTable& servers, DecisionLog& decisions,
              bus::Endpoint& endpoint, Settings settings)
      : state_(state),
        journal_(journal),
        servers_(servers),
        decisions_(decisions),
        endpoint_(endpoint),
        settings_(settings) {}

  // Chooses the members and the handle of a new chunk. not_found, is_a_directory, not_enough_servers.
  Result<AllocateChunkOp> plan(InodeId file, std::uint32_t index);
  // Logs that chunk. Does nothing if another task was faster: the caller looks again.
  Task<> allocate(AllocateChunkOp op);
  // The writers of this file have to wait.
  void note_busy(InodeId file) { streams_.note_busy(file, now()); }
  void note_repair_waits(bool waits) { repair_waits_ = waits; }
  // A handle that no chunk ever had.
  ChunkHandle next_handle();
  // Whether servers may hear of a handle from next_handle() at once, because no later leader will use it.
  bool is_reserved(ChunkHandle handle) const { return handle <= last_reserved(); }

  // The space for the copy of a chunk, and for a repeated write of up to one fragment.
  static std::uint64_t room_to_take_over(std::uint64_t length) {
    return length + std::min<std::uint64_t>(length, 1 << 20);
  }
  // How many running servers could take a chunk that needs this much space.
  struct WithRoom {
    std::size_t now = 0, after_purging = 0;
  };
  WithRoom count_with_room(std::uint64_t bytes) const;
  // The number of members that a chunk of this file needs to be written to.
  std::size_t minimum(InodeId file, std::uint32_t goal) const;
  std::size_t minimum(const bus::Policy& rules, std::uint32_t goal) const;
  // Servers that could join, best first, as many as the chunk needs to be written to. Members that are damaged or empty
  // come first: they have most of the bytes, or at least the space.
  std::vector<ServerId> learners(const Situation& situation);
  // The server that is to take the chunk from a member that drains. Nil: none in particular.
  ServerId successor_of(const Chunk& chunk, const std::vector<ServerId>& avoid) const;
  // The server that should join the chunk, preferably one that holds an old copy. Nil: none can.
  ServerId learner_for(ChunkHandle handle, const Chunk& chunk, const std::vector<ServerId>& avoid);
  // Whether `one` can join, and gives the chunk more racks than `other` or has a clearly emptier disk.
  bool is_better_learner(ServerId one, ServerId other, const Chunk& chunk, const std::vector<ServerId>& avoid) const;
  // The server holds an old copy and can join: then only the difference is copied.
  bool can_rejoin(ServerId server, ChunkHandle handle, const Chunk& chunk, const std::vector<ServerId>& avoid) const;

 private:
  Instant now() const { return endpoint_.executor().now(); }
  ChunkHandle last_reserved() const { return {state_.last_handle().value + kHandlesAhead}; }
  // Impaired servers, and those whose reserve is in use, are taken only until the chunk has `needed` members, or two.
  std::vector<ServerId> choose(const std::vector<ServerId>& present, std::size_t copies,
                               const std::vector<ServerId>& avoid, std::size_t needed,
                               std::map<ServerId, std::uint32_t> streams = {});
  // not_enough_servers: why a new chunk has no place. Names the servers that are full.
  Error no_place(std::size_t needed, std::size_t found) const;
  // The server is up, has room, is no member, and no operator excluded it.
  bool can_join(ServerId server, const Chunk& chunk, const std::vector<ServerId>& avoid) const;

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  ServerTable& servers_;
  DecisionLog& decisions_;
  bus::Endpoint& endpoint_;
  const Settings settings_;

  // State.
  ChunkHandle last_given_;
  bool repair_waits_ = false;  // for space
  WriteStreams streams_;
  std::map<std::size_t, Copysets> copysets_;  // by the number of replicas
};

}  // namespace gfs::master
