// GarbageCollector: finds useless replicas on the chunkservers and has the servers put them into quarantine.
//
// It asks each server for one page of its chunks in a tick; a walk over all pages begins again some time after the last
// one ended. A server whose disks fill is asked for several pages, and again at once. Each order follows from a page
// that was just read and from a durable chunk table. Orders are idempotent: what an answer does not contain is ordered
// again.
//
// It also passes the orders of operators to the servers, and reports the state of the collection.
//
// Owned by Master; lives on its loop.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "bus/endpoint.h"
#include "master/cluster/repair/garbage_planner.h"
#include "master/cluster/repair/garbage_tally.h"
#include "master/cluster/repair/located_chunks.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class GarbageCollector {
 public:
  static constexpr Duration kTick = 1s;
  static constexpr std::uint32_t kPage = 1024;

  // `started`: since when servers could report to a leader of this group. A failover is no start.
  GarbageCollector(const MasterState& state, Journal& journal, ServerTable& servers, bus::Endpoint& endpoint,
                   Duration after, Instant started)
      : state_(state),
        journal_(journal),
        servers_(servers),
        endpoint_(endpoint),
        after_(after),
        planner_(state, servers, after, started),
        located_(endpoint.executor().now(), state.last_handle()) {
    planner_.spare_readers(
        [this](ChunkHandle handle) { return located_.contains(handle, endpoint_.executor().now()); });
  }

  void serve();
  Task<> run();
  // How long chunks are kept that no file has since the master was restored.
  void keep_orphans(Duration time) { planner_.keep_orphans(time); }
  // Replicas of a chunk that is being made are no garbage.
  void spare(std::function<bool(ChunkHandle)> in_the_making) { planner_.spare(std::move(in_the_making)); }
  // A reader was told where the chunk is, and may use that for some time.
  void note_located(ChunkHandle handle) { located_.note(handle, endpoint_.executor().now()); }

  Task<bus::CollectionStatus::Reply> status(bus::CollectionStatus ask, bus::Caller caller);
  Task<bus::AllowCollection::Reply> allow(bus::AllowCollection ask, bus::Caller caller);
  Task<bus::RestoreChunk::Reply> restore(bus::RestoreChunk ask, bus::Caller caller);
  Task<bus::PurgeQuarantine::Reply> purge(bus::PurgeQuarantine ask, bus::Caller caller);

  GarbageTally& tally() { return tally_; }
  const GarbageTally& tally() const { return tally_; }
  // Why nothing is collected now. Empty: garbage is collected.
  std::string held_back() const;
  // The sum over all servers; `refused` and `deleted` only of those that are up.
  GarbagePlanner::Counts counts() const;
  // Servers that are up and refuse nothing that takes much space: what is deleted now frees space there.
  std::size_t count_willing() const;
  bool is_willing(ServerId server) const {
    return servers_.up(server, endpoint_.executor().now()) &&
           planner_.counts(server).refused_bytes < bus::large_replica_size(state_.chunk_size());
  }

 private:
  struct Walk {
    ChunkHandle at;  // up to here
    Instant next{}, next_if_full{};
    Instant refused_at{Instant::min()};
    bool under_way = false;
  };

  Task<> look_through(ServerId server);
  Task<> step(ServerId server);
  // `index`: of the log, at the decision.
  Task<> order(ServerId server, std::vector<GarbagePlanner::Item> items, std::uint64_t index);
  // The servers that an operator means: one, or all that are up.
  Result<std::vector<ServerId>> named(ServerId server) const;
  template <class M>
  Task<typename M::Reply> forward(ServerId server, M ask);

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  ServerTable& servers_;
  bus::Endpoint& endpoint_;
  const Duration after_;

  // State.
  GarbagePlanner planner_;
  GarbageTally tally_{servers_, planner_, endpoint_};
  LocatedChunks located_;
  std::map<ServerId, Walk> walks_;
  TaskGroup group_;
};

}  // namespace gfs::master
