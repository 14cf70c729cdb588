// ActiveVersions: which version of a chunk is active, and in which session of its primary.
//
// Learned from the primaries' answers to Configure; lost when the master stops. A version that is missing here may be
// active all the same: the master then repeats the order, which changes nothing.
//
// Owned by Layout; lives on its loop.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>

#include "base/runtime/executor.h"
#include "base/sorted_map.h"
#include "master/cluster/servers/server_table.h"
#include "master/state/chunks/chunk.h"

namespace gfs::master {

class ActiveVersions {
 public:
  struct Active {
    Version version;
    SessionId session;  // of the primary
    bool frozen : 1 = false;
    std::uint64_t length : 56 = 0;  // of the chunk, when the primary answered; final if the version is frozen
  };

  ActiveVersions(const ServerTable& servers, Executor& executor) : servers_(servers), executor_(executor) {}

  void note(ChunkHandle handle, const Active& active) {
    active_[handle] = active;
    unsettled_.erase(handle);
    if (!has_lagging_member(handle, active.version)) lagging_.erase(handle);
  }
  // The version must be activated without waiting for a writer (replica_comparison.h).
  void note_unsettled(ChunkHandle handle) { unsettled_.insert(handle); }
  bool is_unsettled(ChunkHandle handle, const Chunk& chunk) const {
    return (unsettled_.contains(handle) && !is_led(handle, chunk)) ||
           has_lagging_member(handle, chunk.configuration.version);
  }
  // A member has returned without some mutations of this version. Only the next version resyncs it.
  void note_lagging_member(ChunkHandle handle, Version version) { lagging_[handle] = version; }
  bool has_lagging_member(ChunkHandle handle, Version version) const {
    const auto found = lagging_.find(handle);
    return found != lagging_.end() && found->second == version;
  }
  void forget(ChunkHandle handle) { active_.erase(handle); }
  void forget_up_to(ChunkHandle handle, Version version) {
    const Active* found = active_.find(handle);
    if (found != nullptr && found->version <= version) active_.erase(handle);
  }

  // The version became active, whatever became of its primary since.
  bool has(ChunkHandle handle, Version version) const { return find(handle, version) != nullptr; }
  // The version is active and the master hears its primary.
  bool is_led(ChunkHandle handle, const Chunk& chunk) const {
    const Active* active = find(handle, chunk.configuration.version);
    if (active == nullptr) return false;
    const Server* primary = servers_.find(chunk.configuration.primary);
    return primary != nullptr && primary->session == active->session &&
           !servers_.overdue(chunk.configuration.primary, executor_.now());
  }
  // The same, and the version takes no mutation.
  bool is_frozen(ChunkHandle handle, const Chunk& chunk) const {
    return is_led(handle, chunk) && active_.find(handle)->frozen;
  }
  // The length of a frozen chunk. Nothing: it is not known.
  std::optional<std::uint64_t> length_of(ChunkHandle handle, const Chunk& chunk) const {
    if (!is_frozen(handle, chunk)) return std::nullopt;
    return std::uint64_t{active_.find(handle)->length};
  }
  // The primary's process is not the one that made the version active: it cannot go on with it.
  bool has_restarted_primary(ChunkHandle handle, const Chunk& chunk) const {
    const Active* active = find(handle, chunk.configuration.version);
    if (active == nullptr) return false;
    const Server* primary = servers_.find(chunk.configuration.primary);
    return primary != nullptr && primary->registered() && primary->session != active->session;
  }

  std::size_t size() const { return active_.size() + unsettled_.size() + lagging_.size(); }
  // Drops the records of chunks that no longer exist, in steps as SortedMap::erase_some().
  std::optional<ChunkHandle> forget_some(ChunkHandle from, std::size_t rows,
                                         const std::function<bool(ChunkHandle)>& gone) {
    if (from.value == 0) std::erase_if(unsettled_, gone);
    if (from.value == 0) std::erase_if(lagging_, [&](const auto& one) { return gone(one.first); });
    return active_.erase_some(from, rows, [&](const auto& one) { return gone(one.first); });
  }

 private:
  const Active* find(ChunkHandle handle, Version version) const {
    const Active* found = active_.find(handle);
    return found == nullptr || found->version != version ? nullptr : found;
  }

  // Set once.
  const ServerTable& servers_;
  Executor& executor_;

  // State.
  SortedMap<ChunkHandle, Active> active_;
  std::set<ChunkHandle> unsettled_;
  std::map<ChunkHandle, Version> lagging_;
};

}  // namespace gfs::master
