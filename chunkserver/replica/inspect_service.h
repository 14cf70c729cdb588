// InspectService: describes the replica on this server to callers that compare or copy replicas (`chunk verify`,
// Resync). It answers whatever the replica's version is, so clients must not read files through it.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include "bus/endpoint.h"
#include "bus/messages/backup.h"
#include "bus/messages/client/chunkserver.h"
#include "bus/messages/cluster/chunk_replicas.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/messages/cluster/written_chunks.h"
#include "chunkserver/disks/disk_set.h"
#include "chunkserver/replica/return_gate.h"

namespace gfs::chunkserver {

class InspectService {
 public:
  InspectService(DiskSet& disks, ReturnGate& gate, ServerId self) : disks_(disks), gate_(gate), self_(self) {}

  Task<bus::InspectChunk::Reply> inspect(bus::InspectChunk ask, bus::Caller caller);
  Task<bus::ReadPositions::Reply> read_positions(bus::ReadPositions ask, bus::Caller caller);
  Task<bus::MeasureChunks::Reply> measure(bus::MeasureChunks ask, bus::Caller caller);
  Task<bus::ReadReplica::Reply> read(bus::ReadReplica ask, bus::Caller caller);
  Task<bus::ReadOrphan::Reply> read_orphan(bus::ReadOrphan ask, bus::Caller caller);

  // PrimaryOrder::is_mutating().
  std::function<bool(ChunkHandle)> is_mutating = [](ChunkHandle) { return false; };

 private:
  DiskSet& disks_;
  ReturnGate& gate_;
  ServerId self_;
};

}  // namespace gfs::chunkserver
