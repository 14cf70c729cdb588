// Chooses the items of the trash that are deleted early when disks fill: those that are due soonest, as far as they free
// the space that is needed. What is kept for a backup is due last.
//
// Pure.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "master/state/state.h"

namespace gfs::master {

struct RoomPlan {
  std::vector<InodeId> items;
  std::uint64_t bytes = 0;
  // Where the next plan for the same need continues. Empty: the whole trash has been seen.
  std::optional<TrashItem> last;
};

// `frees_room` says whether deleting a chunk would help; if it is empty, any chunk would.
RoomPlan plan_room(const MasterState& state, std::uint64_t due, const std::function<bool(const Chunk&)>& frees_room,
                   const std::optional<TrashItem>& after);

// The same for the items that are turnover (master/state/deletion/areas.h), beginning with the area that has the most.
RoomPlan plan_room_from_turnover(const MasterState& state, std::uint64_t due,
                                 const std::function<bool(const Chunk&)>& frees_room,
                                 const std::optional<TrashItem>& after);

// Adds the other files of each database among the items, if they were removed together with it.
void add_companions(const Trash& trash, std::vector<InodeId>& items);

// For the limits on the number of items and on memory. Returns up to `count` items, none of which lingers.
std::vector<InodeId> least_valuable_items(const MasterState& state, const RoomPlan& turnover, std::size_t count);

}  // namespace gfs::master
