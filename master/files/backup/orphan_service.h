// OrphanService: handles chunks that no file references because their files were created after the restored backup.
//
// Their handles belong to earlier log epochs. The servers keep them for a while (GarbagePlanner), and this service lets
// operators list and quarantine them.
//
// Owned by Leadership; lives on its loop. Changes no state.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/backup.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class OrphanService {
 public:
  // `kept` is the time before orphans become garbage.
  OrphanService(const MasterState& state, const ServerTable& servers, Duration kept)
      : state_(state), servers_(servers), kept_(kept) {}

  void serve(bus::Endpoint& endpoint);

  Task<bus::ListOrphans::Reply> list(bus::ListOrphans ask, bus::Caller caller);
  Task<bus::DropOrphans::Reply> drop(bus::DropOrphans ask, bus::Caller caller);

 private:
  bool is_orphan(ChunkHandle handle) const;
  // Whether the chunk is an orphan, or belongs to a file that was still unfinished when the backup was taken.
  bool is_nameless(ChunkHandle handle) const;
  // Fails with not_found or unavailable.
  Result<bus::Peer> reach(ServerId server) const;

  const MasterState& state_;
  const ServerTable& servers_;
  const Duration kept_;
  bus::Endpoint* endpoint_ = nullptr;
};

}  // namespace gfs::master
