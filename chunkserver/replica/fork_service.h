// ForkService: carries out the master's order to fork a chunk: this server holds the same content under a new handle
// (ChunkStore::fork), or a part of it. This happens before a write to a file that shares its chunk with others.
//
// Owned by ChunkServer; lives on its executor's thread. The fork goes on if the connection is lost.
#pragma once

#include <functional>

#include "bus/endpoint.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "chunkserver/disks/disk_set.h"

namespace gfs::chunkserver {

class ForkService {
 public:
  explicit ForkService(DiskSet& disks) : disks_(disks) {}

  Task<bus::CopyChunk::Reply> copy(bus::CopyChunk ask, bus::Caller caller);
  Task<bus::ReadOrigins::Reply> read_origins(bus::ReadOrigins ask, bus::Caller caller);

  // Called when a chunk has been forked. May be empty.
  std::function<void(ChunkHandle source, ChunkHandle fork)> on_forked;

 private:
  DiskSet& disks_;
};

}  // namespace gfs::chunkserver
