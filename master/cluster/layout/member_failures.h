// MemberFailures: what follows when a server is reported to have failed.
//
//   by the primary of a chunk   planning/failure_reports.h decides: another primary, or the member goes
//   by a client                 the master dials the server; if it lives, another member becomes primary
//   by a failed Configure       each member that failed is noted, and counts as failing after some time
//
// Owned by Layout; lives on its loop.
#pragma once

#include <functional>

#include "bus/messages/cluster/chunkserver_master.h"
#include "master/cluster/layout/reconfigurer.h"
#include "master/cluster/servers/probes/server_probe.h"

namespace gfs::master {

class MemberFailures {
 public:
  MemberFailures(const MasterState& state, ServerTable& servers, ServerProbe& probe, MemberHealth& health,
                 FailureReports& reports, Reconfigurer& reconfigurer, Executor& executor)
      : state_(state),
        servers_(servers),
        probe_(probe),
        health_(health),
        reports_(reports),
        reconfigurer_(reconfigurer),
        executor_(executor) {}

  // True: the chunk has its next configuration, which is to be made active. False: the report is outdated.
  // unavailable: no configuration without the member is possible, or it has no room, and too few others have.
  Task<bool> reported_by_primary(bus::AccuseMember report);
  // A client could not use the server in that version of the chunk. This costs a new version, never a replica: once for
  // each version, another member becomes primary. A link may carry heartbeats and lose large writes.
  Task<> reported_by_client(ServerId server, ChunkHandle handle, Version failed);
  // The primary did not make the configuration active. Succeeds if the master learned something or changed the chunk,
  // so that another try makes sense. conflict: the primary cannot resume the version · unavailable.
  Task<> order_failed(ChunkHandle handle, Chunk chunk, Error error);
  // The servers that lack the room for a copy of the chunk and for the write that its writer will repeat.
  std::vector<ServerId> too_full_to_take_over(ChunkHandle handle, const Chunk& chunk) const;

  // Called when a primary has failed to work with another member.
  std::function<void(ServerId primary, ServerId member)> on_failed_path;

 private:
  Instant now() const { return executor_.now(); }
  // Whether the master knows that the member lives. If the master shares the primary's machine, and so its firewall, an
  // unanswered probe confirms nothing, and heartbeats decide.
  bool is_heard(ServerId member, ServerId primary, ServerProbe::Answer answer) const;
  // Without this member, which has no room, enough others could take writes.
  bool can_go_on_without(ServerId full, const Chunk& chunk, const Situation& situation) const;
  // The primary cannot make the version active because of this member, for some time already. This weighs as much as
  // its report.
  Task<> blame(ServerId member, ChunkHandle handle, Chunk chunk, bool heard);

  const MasterState& state_;
  ServerTable& servers_;
  ServerProbe& probe_;
  MemberHealth& health_;
  FailureReports& reports_;
  Reconfigurer& reconfigurer_;
  Executor& executor_;
  RecentChunks moved_{1min};  // at the request of a client
};

}  // namespace gfs::master
