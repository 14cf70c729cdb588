// FileSyncer: syncs the bytes that a file has beyond its logged size, for writers that have not done so.
//
// Readers and consumer groups rely on the logged size after a power cut, so it must cover only synced bytes.
//
// Owned by Leadership; lives on its loop.
#pragma once

#include "master/cluster/layout/layout.h"

namespace gfs::master {

class FileSyncer {
 public:
  FileSyncer(const MasterState& state, const ServerTable& servers, Layout& layout, bus::Endpoint& endpoint)
      : state_(state), servers_(servers), layout_(layout), endpoint_(endpoint) {}

  // Syncs the chunks up to index `last`, and returns the op that the caller may log before it suspends again.
  // unavailable: a chunk cannot be synced now, or the file was truncated meanwhile.
  Task<SetSizeOp> sync(InodeId file, std::uint32_t last);

 private:
  // Both return the synced length, or 0 if the log has it already.
  Task<std::uint64_t> sync_chunk(ChunkHandle handle);
  Task<std::uint64_t> ask_primary(ChunkHandle handle);

  const MasterState& state_;
  const ServerTable& servers_;
  Layout& layout_;
  bus::Endpoint& endpoint_;
};

}  // namespace gfs::master
