// OrphanService: chunks that chunkservers hold and no file has, as their files were made after the backup that this master
// was restored from.
//
// Their handles are of earlier log epochs. The servers keep them (GarbagePlanner); here operators find them, and put them
// away.
//
// Owned by Leadership; lives on its loop. Changes no state.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/backup.h"
#include "master/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class OrphanService {
 public:
  // `kept`: so long they are no garbage.
  OrphanService(const MasterState& state, const ServerTable& servers, Duration kept)
      : state_(state), servers_(servers), kept_(kept) {}

  void serve(bus::Endpoint& endpoint);

  Task<bus::ListOrphans::Reply> list(bus::ListOrphans ask, bus::Caller caller);
  Task<bus::DropOrphans::Reply> drop(bus::DropOrphans ask, bus::Caller caller);

 private:
  bool is_orphan(ChunkHandle handle) const;
  // The same, or its file was being written when the backup was made. It got its name, if any, later.
  bool is_nameless(ChunkHandle handle) const;
  // not_found, unavailable.
  Result<bus::Peer> reach(ServerId server) const;

  const MasterState& state_;
  const ServerTable& servers_;
  const Duration kept_;
  bus::Endpoint* endpoint_ = nullptr;
};

}  // namespace gfs::master
