// MemberHealth: the condition of each member of a chunk, as the configuration planner needs it.
//
// Joins what the servers report, whether the master hears them, and which members recently failed an order of the
// master. Decides nothing: planning/configuration_planner.h does.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <functional>
#include <map>
#include <utility>

#include "base/runtime/executor.h"
#include "base/scope_exit.h"
#include "bus/messages/types.h"
#include "master/cluster/layout/chunk_placer.h"
#include "master/cluster/layout/planning/configuration_planner.h"
#include "master/cluster/layout/recent_chunks.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

// The server with the addresses that the log has for it.
bus::Member member_of(const MasterState& state, ServerId server);

class MemberHealth {
 public:
  struct Settings {
    Duration suspect_after = 3s;
    Duration salvage_after = 10min;
  };

  MemberHealth(const MasterState& state, const ServerTable& servers, const ChunkPlacer& placer, Executor& executor,
               Settings settings)
      : state_(state), servers_(servers), placer_(placer), executor_(executor), settings_(settings) {}

  // All that plan_configuration() needs to know, but for the learners.
  Situation situation(ChunkHandle handle, const Chunk& chunk);
  // The member holds the chunk: it is not joining, or reports exactly this version.
  bool counts(ServerId server, ChunkHandle handle, const Configuration& configuration) const;
  // Every member is sound, or has not reported yet.
  bool all_usable(ChunkHandle handle, const Configuration& configuration) const;
  // A member may have lost bytes in a power cut.
  bool any_in_doubt(ChunkHandle handle, const Configuration& configuration) const;
  // The server's addresses, and whether it is up.
  bus::Member member(ServerId server) const;

  // The server failed an order of the master. Only after a `passing` failure is another try useful at once.
  enum class Failure : std::uint8_t { passing, final, no_space };
  void note_failure(ServerId server, ChunkHandle handle, Failure how);
  // It failed for `suspect_after`, or once for good; after some time without a failure it gets another chance.
  bool keeps_failing(ServerId server, ChunkHandle handle) const;
  void forget_failures(ChunkHandle handle);
  void forget_failures(ChunkHandle handle, ServerId server) { failures_.erase({handle, server}); }

  // The chunk's primary has reported that its writes are slow, but advance.
  void note_busy(ChunkHandle handle) { busy_.note(handle, now()); }
  bool is_busy(ChunkHandle handle) const { return busy_.contains(handle, now()); }
  bool can_spare_impaired(const Situation& situation) const;
  // The situation in which the chunk's impaired members go. Nothing: it has none, or too few others that are healthy.
  std::optional<Situation> without_impaired(ChunkHandle handle, const Chunk& chunk);

  // While the result lives, the chunk leaves that server as far as others can take its place.
  auto mark_leaving(ChunkHandle handle, ServerId server) {
    leaving_[handle] = server;
    return ScopeExit([this, handle] { leaving_.erase(handle); });
  }

  std::size_t size() const { return failures_.size() + in_doubt_.size(); }
  // Drops the records of chunks that no longer exist.
  void forget_if(const std::function<bool(ChunkHandle)>& gone);

 private:
  struct Failures {
    Instant first{}, last{};
    Failure latest = Failure::passing;
  };

  Instant now() const { return executor_.now(); }
  MemberStatus status(ServerId server, ChunkHandle handle, const Configuration& configuration) const;
  void recall_dropped(ChunkHandle handle, const Configuration& configuration, Situation& situation) const;
  void recall_in_doubt(ChunkHandle handle, const Configuration& configuration, Situation& situation) const;
  bool wait_for_absent(ChunkHandle handle, const Configuration& configuration, const Situation& situation);

  // Set once.
  const MasterState& state_;
  const ServerTable& servers_;
  const ChunkPlacer& placer_;
  Executor& executor_;
  const Settings settings_;

  // State.
  std::map<std::pair<ChunkHandle, ServerId>, Failures> failures_;
  std::map<ChunkHandle, Instant> in_doubt_;  // since when only members in doubt are here
  std::map<ChunkHandle, ServerId> leaving_;  // by mark_leaving()
  RecentChunks busy_{10s};
};

}  // namespace gfs::master
