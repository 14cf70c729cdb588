// ReplicaComparison: finds the chunks that a server's loss or restart has interrupted, so that only these get a new version.
//
// Members that have the same version and serial have applied the same mutations. The servers answer from memory, so an
// unchanged chunk costs no log entry and no disk read. A chunk is *unsettled* if its members differ, if
// it is longer than its file, or if readers of its appends need a primary. A working primary settles its chunk itself.
//
// A disk may also have forgotten synced writes. So a returning server waits for this comparison before it serves, and
// withholds each replica that is behind a reachable member until it has caught up (chunkserver/replica/return_gate.h).
//
// Owned by RepairLoop; lives on its loop.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <span>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "master/cluster/layout/active_versions.h"
#include "master/state/state.h"

namespace gfs::master {

class ReplicaComparison {
 public:
  ReplicaComparison(const MasterState& state, const ServerTable& servers, ActiveVersions& active,
                    bus::Endpoint& endpoint)
      : state_(state), servers_(servers), active_(active), endpoint_(endpoint) {}

  // Runs until it is cancelled.
  Task<> run();

 private:
  using Batch = std::vector<std::pair<ChunkHandle, Chunk>>;
  struct Position : bus::ReadPositions::Position {
    ServerId server;
  };
  using Orders = std::map<ServerId, bus::ReadPositions>;
  using Positions = std::map<ChunkHandle, std::vector<Position>>;

  // The servers that were lost, or have reported in a new session, since the last call.
  std::set<ServerId> take_changed();
  Task<> compare_chunks_of(std::set<ServerId> changed);
  Task<> compare(Batch batch);
  Task<> ask_server(ServerId server, std::vector<ChunkHandle> handles, Positions* positions);
  Task<bus::ReadPositions::Reply> call(ServerId server, bus::ReadPositions ask);
  Task<> send(Orders orders);
  void withhold_lagging(ChunkHandle handle, const Chunk& chunk, std::span<const Position> held, Orders& orders);
  bool is_settled(ChunkHandle handle, const Chunk& chunk, std::span<const Position> held) const;
  Instant now() const { return endpoint_.executor().now(); }

  const MasterState& state_;
  const ServerTable& servers_;
  ActiveVersions& active_;
  bus::Endpoint& endpoint_;

  std::map<ServerId, SessionId> sessions_;  // nil: the server is lost
};

}  // namespace gfs::master
