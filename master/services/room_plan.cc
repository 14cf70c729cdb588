#include "master/services/room_plan.h"

#include "master/namespace/tree_walk.h"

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

}  // namespace

RoomPlan plan_room(const MasterState& state, std::uint64_t due, const std::function<bool(const Chunk&)>& frees_room,
                   const std::optional<TrashItem>& after) {
  const Namespace& names = state.names();
  RoomPlan plan;
  std::size_t examined = 0;
  names.trash().walk(after ? after->until : Trash::kNow + 1, after ? after->inode : InodeId(),
                     [&](const TrashItem& item) {
                       const Inode& inode = *names.inode(names.resolve(item.inode));
                       const Usage below = inode.type == FileType::file
                                               ? Usage{.files = inode.chunks, .bytes = names.whole(item.inode).bytes}
                                               : names.usage(item.inode);
                       if (below.files > 0 && (!frees_room || has_chunk(state, item.inode, frees_room, examined))) {
                         plan.items.push_back(item.inode);
                         plan.bytes += below.bytes > 0 ? below.bytes : kUnknownSize;
                       }
                       if (plan.bytes < due && plan.items.size() < kPlannedItemsMax && ++examined < kExaminedMax)
                         return true;
                       plan.last = item;
                       return false;
                     });
  return plan;
}

}  // namespace gfs::master
