// BlockRepairer: repairs damaged replicas of a chunk that has no sound replica left. Their bad blocks may differ.
//
// While there is a sound replica, the master replaces a damaged one from it. If there is none, the damaged replicas
// stay members, and each repairs itself. The checksum tells what a bad block should contain, so any server that has
// such bytes will do, even one with an old replica. The block is replaced in the same version. A block that is bad
// everywhere stays bad: reads of it fail, reads of other blocks do not, and nothing is discarded. A replica that only
// could not be read for a while becomes sound again; a block that is bad on the disk alone is written again from memory.
//
// Owned by ChunkServer; lives on its executor's thread.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "bus/endpoint.h"
#include "bus/messages/client/master.h"
#include "chunkserver/disks/disk_set.h"
#include "chunkserver/heartbeat/master_link.h"

namespace gfs::chunkserver {

class BlockRepairer {
 public:
  static constexpr Duration kEvery = 10s, kSeldom = 1h;

  BlockRepairer(bus::Endpoint& endpoint, DiskSet& disks, MasterLink& master, ServerId self)
      : endpoint_(endpoint), disks_(disks), master_(master), self_(self) {}

  // Repairs damaged replicas from time to time. Runs until it is cancelled.
  Task<> run();

  void note_damage(ChunkHandle handle) { damaged_[handle] = {}; }

 private:
  Task<> repair(ChunkHandle handle);
  // False: what the machine has in memory is as bad as the disk.
  Task<bool> write_from_memory(ChunkHandle handle, std::uint32_t block, std::uint32_t size);
  // Fetches the block from any of these servers; false: none has it.
  Task<bool> fetch(ChunkHandle handle, std::uint32_t block, std::uint32_t size,
                   std::vector<bus::ListChunks::Holder> from);

  bus::Endpoint& endpoint_;
  DiskSet& disks_;
  MasterLink& master_;
  const ServerId self_;
  // The damaged replicas. The pause after each failed repair is longer, because each try reads the whole replica.
  struct Next {
    Instant at{};
    Duration pause = kEvery;
  };
  std::map<ChunkHandle, Next> damaged_;
};

}  // namespace gfs::chunkserver
