// StaleBytes: how much of a server's used space belongs to replicas that the chunk table no longer gives it.
//
// A moved replica keeps its space until the garbage collector has found it. The count comes from the server's holdings,
// a piece at a time, so a new leader arrives at the same figure. Between two passes it follows moves and collections.
// The replicas of deleted chunks count as used, because the master may not know their lengths, and servers may keep them.
//
// Owned by BalancePlanner, one for each server. Pure.
#pragma once

#include <optional>

#include "master/cluster/repair/space_census.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

class StaleBytes {
 public:
  // Examines up to `rows` further replicas.
  void advance(const MasterState& state, ServerId id, const Server& server, std::size_t rows) {
    const std::uint64_t before = std::exchange(quarantined_, server.quarantined_bytes);
    if (bytes_ && quarantined_ > before) *bytes_ -= std::min(*bytes_, quarantined_ - before);
    server.holdings.walk(at_, [&](ChunkHandle handle, const Held& held) {
      const std::optional<Chunk> chunk = state.chunks().find(handle);
      if (chunk && !chunk->configuration.has(id))
        in_pass_ +=
            chunk->stored.value_or(std::max<std::uint64_t>(held.length, estimated_length(state, *chunk, held.length)));
      at_ = handle;
      return --rows > 0;
    });
    if (rows == 0) return;
    bytes_ = std::exchange(in_pass_, 0);
    at_ = {};
  }

  void note_moved_away(ChunkHandle handle, std::uint64_t length) {
    if (bytes_) *bytes_ += length;
    if (handle <= at_) in_pass_ += length;
  }

  // Nothing until the first pass has ended.
  std::optional<std::uint64_t> bytes() const { return bytes_; }

 private:
  std::optional<std::uint64_t> bytes_;
  std::uint64_t in_pass_ = 0, quarantined_ = 0;
  ChunkHandle at_;
};

}  // namespace gfs::master
