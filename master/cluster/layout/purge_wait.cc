#include "master/cluster/layout/purge_wait.h"

#include "base/probe.h"

namespace gfs::master {

Task<bool> PurgeWait::pause(InodeId file, Waiter& waiter) {
  constexpr Duration kPauseForPurge = 500ms;
  constexpr int kLastTries = 4;
  const std::size_t servers = servers_for(file);
  const Instant now = executor_.now();
  if (is_any_room_coming(servers)) {
    if (now >= shortages_.try_emplace(servers, now).first->second + kLongest) co_return false;
    waiter.last_tries = kLastTries;
  } else {
    // The room may have come during the last try, or a moment earlier on other servers than on those of the chunk. A client
    // that has waited beyond its deadline would not try again.
    if (waiter.last_tries == 0) co_return false;
    --waiter.last_tries;
  }
  PROBE("a writer waited for a purge");
  waiting_until_ = now + 2 * kPauseForPurge;
  co_await executor_.sleep(kPauseForPurge);
  co_return true;
}

Task<> PurgeWait::wait(InodeId file) {
  for (Waiter waiter; is_coming(servers_for(file), state_.chunk_size());) {
    if (!co_await pause(file, waiter)) co_return;
  }
}

Task<> PurgeWait::wait_if_refused(InodeId file, ChunkHandle handle) {
  if (refused_.contains(handle, executor_.now())) co_await wait(file);
}

void PurgeWait::tick() {
  std::erase_if(shortages_, [this](const auto& one) { return !is_any_room_coming(one.first); });
}

std::size_t PurgeWait::servers_for(InodeId file) const {
  const Inode* inode = state_.names().inode(file);
  return inode == nullptr ? 0 : placer_.minimum(file, inode->replicas);
}

bool PurgeWait::is_coming(std::size_t servers, std::uint64_t bytes) const {
  const ChunkPlacer::WithRoom with_room = placer_.count_with_room(bytes);
  return with_room.now < servers && with_room.after_purging >= servers;
}

bool PurgeWait::is_any_room_coming(std::size_t servers) const {
  const std::uint64_t chunk = state_.chunk_size();
  return is_coming(servers, chunk) || is_coming(servers, ChunkPlacer::room_to_take_over(chunk));
}

}  // namespace gfs::master
