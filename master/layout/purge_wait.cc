#include "master/layout/purge_wait.h"

#include "base/probe.h"

namespace gfs::master {

Task<bool> PurgeWait::wait(InodeId file) {
  constexpr Duration kLookForRoom = 250ms;
  const Inode* inode = state_.names().inode(file);
  if (inode == nullptr) co_return false;
  const std::size_t needed = placer_.minimum(file, inode->replicas);
  for (bool has_waited = false;; has_waited = true) {
    const ChunkPlacer::WithRoom servers = placer_.count_with_room();
    if (servers.now >= needed) co_return has_waited;
    if (servers.after_purging < needed) co_return false;
    const Instant now = executor_.now();
    if (now >= shortages_.try_emplace(needed, now).first->second + kLongest) co_return false;
    PROBE("a writer waited for a purge");
    waiting_until_ = now + 2 * kLookForRoom;
    co_await executor_.sleep(kLookForRoom);
  }
}

Task<> PurgeWait::wait_if_refused(InodeId file, ChunkHandle handle) {
  if (refused_.contains(handle, executor_.now())) (void)co_await wait(file);
}

void PurgeWait::tick() {
  if (shortages_.empty()) return;
  const ChunkPlacer::WithRoom servers = placer_.count_with_room();
  std::erase_if(shortages_,
                [&servers](const auto& one) { return servers.now >= one.first || servers.after_purging < one.first; });
}

}  // namespace gfs::master
