#include "master/files/backup/restored_objects.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "master/cluster/layout/planning/restore_planner.h"
#include "master/files/backup/restored_overwrites.h"

namespace gfs::master {

namespace {

constexpr std::size_t kObjectsPerTurn = 4096;
constexpr Duration kBetweenTurns = 1ms;

// The mtime is preferred, because a chmod or a rename after the restore raises the ctime above the stamp.
std::int64_t time_of_description(const Inode& file) {
  return file.timed ? file.ctime_ns : std::min<std::int64_t>(file.ctime_ns, file.mtime * 1'000'000);
}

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
    files_.push_back({inode, time_of_description(*state_.names().inode(inode))});
    for (const ChunkHandle handle : state_.chunks().range(inode, 0, kChunksMax)) chunks_.insert(handle);
  }
}

Task<> RestoredObjects::drop_outdated(const std::map<ChunkHandle, std::int64_t>& stamps) {
  for (; !files_.empty(); files_.pop_back()) {
    if (files_.size() % kObjectsPerTurn == 0) co_await executor_.sleep(kBetweenTurns);
    const File file = files_.back();
    const auto has_changed = [&](ChunkHandle handle) {
      if (!has_chunk(handle)) return true;  // the search has adopted a copy that was made for a write
      const auto stamp = stamps.find(handle);
      return stamp != stamps.end() && stamp->second >= file.described_ns;
    };
    if (!needs_change_stamp(state_, file.inode) || !state_.check_changeable_file(file.inode) ||
        std::ranges::none_of(state_.chunks().range(file.inode, 0, kChunksMax), has_changed))
      continue;
    const SetSizeOp op{.inode = file.inode, .changed = true};
    co_await commit_lost_write(state_, journal_, op);
    log::info("description_dropped", {{"file", file.inode}});
  }
  files_.shrink_to_fit();
  chunks_.clear();
}

}  // namespace gfs::master
