// GarbageTally: keeps the garbage in each server's SpaceAccount up to date.
//
// A replica must count as garbage from the moment that its file is deleted until the heartbeat that shows it in
// quarantine, and never twice. Otherwise the free space in `df` would fall although nothing is written.
//
// * A deleted chunk counts at once, with its length in the namespace. Its servers are told, and reply with the true length.
// * A server counts the bytes that it has collected, and reports that sum both in heartbeats and in the reply to each
//   order. The difference is the garbage that only one of them has taken into account.
// * The reply to a heartbeat carries the figure, and the server repeats it to the next leader.
//
// Owned by GarbageCollector; lives on its loop.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "master/cluster/repair/garbage_planner.h"

namespace gfs::master {

class GarbageTally {
 public:
  GarbageTally(ServerTable& servers, GarbagePlanner& planner, bus::Endpoint& endpoint)
      : servers_(servers), planner_(planner), endpoint_(endpoint) {}

  void note_dropped(const std::vector<DroppedChunk>& chunks);
  void note_moved_away(ServerId server, ChunkHandle handle, std::uint64_t length);
  // A server that becomes a member again may still have its stale replica.
  void note_joined(ServerId server, ChunkHandle handle);
  void note_heartbeat(const bus::Heartbeat& beat);
  // The planner has seen a page of the server's replicas, and no order to that server is running.
  void note_listed(ServerId server);
  // The planner has seen this reply to an order.
  void note_collected(ServerId server, const bus::CollectChunks::Reply& reply);

  // Whether this leader has the server's figures: a heartbeat, and the first page of its replicas.
  bool has_figures(ServerId server) const;
  // The bytes of all replicas that this leader has seen being deleted.
  std::int64_t dropped_bytes() const { return dropped_bytes_; }

 private:
  using Dropped = std::vector<std::pair<ChunkHandle, std::uint64_t>>;  // with the expected lengths
  struct Tally {
    SessionId session;
    std::int64_t in_heartbeat = -1, in_planner = -1;  // collected bytes; -1: the server has not told yet
    Dropped unannounced;
    bool is_announcing = false;
    bool is_listed = false;
    std::uint64_t beats = 0;
  };

  Task<> announce(ServerId server);
  void publish(ServerId server);

  // Set once.
  ServerTable& servers_;
  GarbagePlanner& planner_;
  bus::Endpoint& endpoint_;

  // State.
  std::map<ServerId, Tally> tallies_;
  std::int64_t dropped_bytes_ = 0;
  TaskGroup group_;
};

}  // namespace gfs::master
