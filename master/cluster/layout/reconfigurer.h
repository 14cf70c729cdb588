// Reconfigurer: gives a chunk its next configuration.
//
//   plan    planning/configuration_planner.h decides the members and the primary
//   fence   a server that may still acknowledge writes alone must be a member of the next version (it then promises to
//           stop), or have ended what it led, or its session must be over
//   log     compare and swap on the version: of two tasks that change a chunk at once, one fails and looks again
//
// No server hears of such a version before it is durable in the log.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "base/runtime/task_group.h"
#include "master/cluster/layout/active_versions.h"
#include "master/cluster/layout/decision_log.h"
#include "master/cluster/layout/member_health.h"
#include "master/cluster/layout/planning/failure_reports.h"
#include "master/cluster/layout/planning/restore_planner.h"
#include "master/cluster/layout/primary_orders.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class Reconfigurer {
 public:
  // The client's request that asked for the change: the log remembers its answer.
  struct Request {
    RequestId id;
    std::uint32_t digest = 0;
    std::shared_ptr<std::uint64_t> index;
  };

  Reconfigurer(const MasterState& state, Journal& journal, ServerTable& servers, DecisionLog& decisions,
               ChunkPlacer& placer, MemberHealth& health, PrimaryOrders& orders, ActiveVersions& active,
               FailureReports& reports, RestorePlanner& restores, Executor& executor)
      : state_(state),
        journal_(journal),
        servers_(servers),
        decisions_(decisions),
        placer_(placer),
        health_(health),
        orders_(orders),
        active_(active),
        reports_(reports),
        restores_(restores),
        executor_(executor) {}

  // Plans the next configuration and logs it. False: there is nothing to change.
  // unavailable, not_enough_servers: see plan_configuration(); or a primary may still acknowledge alone · refused: the
  // log is older than what a server holds.
  Task<bool> change(ChunkHandle handle, Chunk chunk, Situation situation, Request request);
  Task<bool> change(ChunkHandle handle, Chunk chunk, Situation situation) {
    return change(handle, std::move(chunk), std::move(situation), Request());
  }
  // The next version, even if nothing is wrong with this one.
  Task<> renew(ChunkHandle handle, Chunk chunk);

  // A chunk of an older log epoch: the servers that hold its newest content become its members, in this epoch. Does
  // nothing for any other chunk. unavailable: it is not known yet which servers these are.
  Task<> restore(ChunkHandle handle);
  // The version has been active, and all its members hold the chunk.
  bool is_settled(ChunkHandle handle, const Chunk& chunk) const {
    const Configuration& configuration = chunk.configuration;
    return configuration.settled == configuration.version && configuration.joining.empty() &&
           !restores_.is_old(handle, chunk);
  }

  // Called when the log has made a server a joining member of a chunk.
  std::function<void(ServerId, ChunkHandle)> on_joined;

 private:
  Instant now() const { return executor_.now(); }
  // refused: a server holds a newer version than the log has.
  Result<> check_log(ChunkHandle handle, Version version) const;
  // The servers that may still acknowledge alone, are no members of the next version, and have ended.
  Task<std::vector<ServerId>> fence_lone(ChunkHandle handle, Chunk chunk, NextConfiguration next);
  // Orders the server to settle and end what it leads of the chunk. False: it may go on.
  Task<bool> end_lone(ChunkHandle handle, Version version, ServerId lone);
  Task<> log_next(ChunkHandle handle, Chunk chunk, NextConfiguration next, std::vector<ServerId> over, Request request);
  void note_decisions(ChunkHandle handle, const Configuration& before, const NextConfiguration& next);

  // Set once.
  const MasterState& state_;
  Journal& journal_;
  ServerTable& servers_;
  DecisionLog& decisions_;
  ChunkPlacer& placer_;
  MemberHealth& health_;
  PrimaryOrders& orders_;
  ActiveVersions& active_;
  FailureReports& reports_;
  RestorePlanner& restores_;
  Executor& executor_;
  TaskGroup group_;
};

}  // namespace gfs::master
