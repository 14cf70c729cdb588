// TrashService: lists and restores removed trees, and deletes them when they are due.
//
// Deletion is split into log entries of at most kPerOp names or chunks, with a bounded number of them per tick, so that
// a tree of any size delays no other request. If the trash has more than `items_max` items, the oldest are deleted
// early: the trash must not fill the master's memory. So are the oldest that free something when the servers' disks
// fill, as many as it takes. Nothing is deleted while it is uncertain whether this log is the newest.
//
// Owned by Master; lives on its loop.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "base/runtime/task_group.h"
#include "bus/endpoint.h"
#include "bus/messages/client/trash.h"
#include "master/cluster/servers/cluster_space.h"
#include "master/files/expiry/expiry_service.h"
#include "master/files/services/room_plan.h"
#include "master/log/journal/journal.h"

namespace gfs::master {

class TrashService {
 public:
  struct Settings {
    std::uint64_t items_max = 1'000'000;
    WallMs keep = 0;  // the default period of the trash
  };
  static constexpr std::uint32_t kPerOp = 1000;
  static constexpr int kOpsPerTick = 64;
  static constexpr Duration kTick = 1s;

  // `held_back` returns the reason why nothing may be deleted now; empty: deletion is allowed.
  TrashService(const MasterState& state, Journal& journal, ExpiryService& expiry,
               std::function<std::string()> held_back, Settings settings)
      : state_(state), journal_(journal), expiry_(expiry), held_back_(std::move(held_back)), settings_(settings) {}

  void serve(bus::Endpoint& endpoint);
  // `space` says how much the disks need, if they are about to receive so many bytes. `memory` outlives this.
  void give_way(std::function<ClusterSpace(std::uint64_t expected)> space, const MemoryGuard& memory) {
    space_ = std::move(space);
    memory_ = &memory;
  }
  // Runs for ever.
  Task<> run();

  Task<bus::ListTrash::Reply> list(bus::ListTrash ask, bus::Caller caller);
  Task<bus::FileInfo> restore(bus::RestoreTrash ask, bus::Caller caller);
  Task<bus::PurgeTrash::Reply> purge(bus::PurgeTrash ask, bus::Caller caller);

 private:
  Task<> delete_due();
  Task<> note_time();
  Task<> drop_unfinished();
  // Makes turnover and then the oldest items due, as far as the disks need their space.
  Task<> make_room();
  Task<RoomPlan> find_turnover(std::uint64_t due, std::function<bool(const Chunk&)> frees_room);
  Task<> purge_early(std::vector<InodeId> items, WallMs needed_since);
  // Of all files outside the snapshots, including the trash.
  std::uint64_t stored_bytes() const;
  std::uint64_t expected_bytes(Instant now);
  Task<> release_held_packs();
  Task<> free_memory();

  const MasterState& state_;
  Journal& journal_;
  ExpiryService& expiry_;
  const std::function<std::string()> held_back_;
  const Settings settings_;
  std::function<ClusterSpace(std::uint64_t expected)> space_;
  const MemoryGuard* memory_ = nullptr;
  std::optional<TrashItem> searched_;     // the items up to here free nothing
  std::optional<TrashItem> no_turnover_;  // among the items up to here
  Instant no_turnover_until_{};
  WallMs had_space_at_ = 0;  // the disks, by the master's time. Later items were removed to make space
  struct Given {
    Instant when{};
    std::uint64_t bytes = 0;
    bool is_turnover = false;
  };
  std::deque<Given> given_;    // a moment ago: the servers have not freed it yet
  std::deque<Given> written_;  // during the same time
  bus::Endpoint* endpoint_ = nullptr;
};

}  // namespace gfs::master
