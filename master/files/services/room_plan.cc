#include "master/files/services/room_plan.h"

#include <algorithm>
#include <map>
#include <set>

#include "bus/files/database_files.h"
#include "master/files/expiry/file_facts.h"
#include "master/state/deletion/areas.h"
#include "master/state/namespace/tree_walk.h"

namespace gfs::master {

namespace {

constexpr std::size_t kPlannedItemsMax = 1000, kExaminedMax = 10'000;
constexpr std::size_t kSampledPerItem = 100;     // names and chunks
constexpr std::uint64_t kUnknownSize = 1 << 20;  // of a file whose writer died

// Judges by the first chunks of the item.
bool has_chunk(const MasterState& state, InodeId item, const std::function<bool(const Chunk&)>& wanted,
               std::size_t& examined) {
  const std::size_t end = examined + kSampledPerItem;
  bool found = false;
  const auto look_at = [&](const std::string&, InodeId file) {
    state.chunks().walk_file(state.names().resolve(file), 0, [&](std::uint32_t, ChunkHandle handle) {
      const std::optional<Chunk> chunk = state.chunks().find(handle);
      found = chunk && wanted(*chunk);
      return !found && ++examined < end;
    });
    return !found && ++examined < end;
  };
  if (state.names().inode(item)->type != FileType::directory) {
    (void)look_at({}, item);
  } else {
    (void)TreeWalk(state.names()).run(item, {}, {look_at, [](InodeId) { return true; }});
  }
  return found;
}

// Returns whether the plan needs further items.
bool add_if_useful(const MasterState& state, InodeId item, std::uint64_t due,
                   const std::function<bool(const Chunk&)>& frees_room, std::size_t& examined, RoomPlan& plan) {
  const Namespace& names = state.names();
  const Inode& inode = *names.inode(names.resolve(item));
  const Usage below = inode.type == FileType::file ? Usage{.files = inode.chunks, .bytes = stored_bytes(state, item)}
                                                   : names.usage(item);
  if (below.files > 0 && (!frees_room || has_chunk(state, item, frees_room, examined))) {
    plan.items.push_back(item);
    plan.bytes += below.stored() > 0 ? below.stored() : kUnknownSize;
  }
  return plan.bytes < due && plan.items.size() < kPlannedItemsMax && ++examined < kExaminedMax;
}

std::pair<WallMs, std::string> database_of(const TrashItem& item) {
  return {item.removed, main_file_of(item.path).value_or(item.path)};
}

// Returns the item at which `visit` has stopped.
std::optional<TrashItem> walk_after(const Trash& trash, const std::optional<TrashItem>& after,
                                    const std::function<bool(const TrashItem&)>& visit) {
  std::optional<TrashItem> last;
  trash.walk(after ? after->until : Trash::kNow + 1, after ? after->inode : InodeId(), [&](const TrashItem& item) {
    if (!visit(item)) last = item;
    return !last;
  });
  return last;
}

}  // namespace

RoomPlan plan_room(const MasterState& state, std::uint64_t due, const std::function<bool(const Chunk&)>& frees_room,
                   const std::optional<TrashItem>& after) {
  RoomPlan plan;
  std::size_t examined = 0;
  plan.last = walk_after(state.names().trash(), after, [&](const TrashItem& item) {
    return add_if_useful(state, item.inode, due, frees_room, examined, plan);
  });
  return plan;
}

RoomPlan plan_room_from_turnover(const MasterState& state, std::uint64_t due,
                                 const std::function<bool(const Chunk&)>& frees_room,
                                 const std::optional<TrashItem>& after) {
  RoomPlan plan;
  std::multimap<std::uint64_t, InodeId, std::greater<>> by_turnover;
  std::size_t walked = 0, examined = 0;
  plan.last = walk_after(state.names().trash(), after, [&](const TrashItem& item) {
    if (const std::uint64_t turnover = turnover_around(state, item); turnover > 0)
      by_turnover.emplace(turnover, item.inode);
    return ++walked < kExaminedMax;
  });
  for (const auto& [turnover, item] : by_turnover) {
    if (!add_if_useful(state, item, due, frees_room, examined, plan)) break;
  }
  return plan;
}

void add_companions(const Trash& trash, std::vector<InodeId>& items) {
  const std::set<InodeId> chosen(items.begin(), items.end());
  std::map<WallMs, std::set<std::pair<WallMs, std::string>>> by_time;
  for (const InodeId id : chosen) {
    const std::optional<TrashItem> item = trash.find(id);
    if (item && item->removed != kLingering) by_time[item->until].insert(database_of(*item));
  }
  std::size_t examined = 0;
  for (const auto& [until, databases] : by_time) {
    trash.walk(until, {}, [&](const TrashItem& item) {
      if (item.until != until) return false;
      if (!chosen.contains(item.inode) && databases.contains(database_of(item))) items.push_back(item.inode);
      return ++examined < kExaminedMax;
    });
  }
}

std::vector<InodeId> least_valuable_items(const MasterState& state, const RoomPlan& turnover, std::size_t count) {
  const Trash& trash = state.names().trash();
  std::vector<InodeId> items;
  const auto add = [&](InodeId item) {
    if (items.size() < count && !trash.lingering().contains(item)) items.push_back(item);
    return items.size() < count;
  };
  std::ranges::for_each(turnover.items, add);
  if (items.empty()) (void)walk_after(trash, {}, [&](const TrashItem& item) { return add(item.inode); });
  return items;
}

}  // namespace gfs::master
