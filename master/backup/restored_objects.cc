#include "master/backup/restored_objects.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "master/layout/planning/restore_planner.h"

namespace gfs::master {

namespace {

constexpr std::size_t kObjectsPerTurn = 4096;
constexpr Duration kBetweenTurns = 1ms;

}  // namespace

Task<> RestoredObjects::collect() {
  if (std::exchange(collected_, true)) co_return;
  std::vector<InodeId> inodes;
  state_.names().xattrs().walk([&inodes](InodeId inode) {
    inodes.push_back(inode);
    return true;
  });
  for (std::size_t seen = 0; const InodeId inode : inodes) {
    if (++seen % kObjectsPerTurn == 0) co_await executor_.sleep(kBetweenTurns);
    if (!needs_change_stamp(state_, inode) || !state_.check_changeable_file(inode)) continue;
    files_.push_back({inode, state_.names().inode(inode)->ctime_ns});
    for (const ChunkHandle handle : state_.chunks().range(inode, 0, kChunksMax)) chunks_.insert(handle);
  }
}

Task<> RestoredObjects::drop_outdated(const std::map<ChunkHandle, std::int64_t>& stamps) {
  for (; !files_.empty(); files_.pop_back()) {
    if (files_.size() % kObjectsPerTurn == 0) co_await executor_.sleep(kBetweenTurns);
    const File file = files_.back();
    const auto has_changed = [&](ChunkHandle handle) {
      const auto stamp = stamps.find(handle);
      return stamp != stamps.end() && stamp->second >= file.ctime_ns;
    };
    if (!needs_change_stamp(state_, file.inode) || !state_.check_changeable_file(file.inode) ||
        std::ranges::none_of(state_.chunks().range(file.inode, 0, kChunksMax), has_changed))
      continue;
    // The mtime stays, so that a mirror's later copy still counts as newer.
    const SetSizeOp op{.inode = file.inode, .changed = true, .overtaken_at_ns = SetSizeOp::kAlwaysOvertaken};
    (void)co_await journal_.commit(op);
    log::info("description_dropped", {{"file", file.inode}});
  }
  files_.shrink_to_fit();
  chunks_.clear();
}

}  // namespace gfs::master
