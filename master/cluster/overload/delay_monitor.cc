#include "master/cluster/overload/delay_monitor.h"

#include <algorithm>
#include <span>

namespace gfs::master {

void DelayMonitor::note(const bus::Heartbeat& beat) {
  if (beat.link_rate != 0) links_.note_earlier_result({beat.server, beat.link_rate});
  const auto holds_up = [this, now = executor_.now()](ServerId member) {
    return servers_.overdue(member, now) || servers_.impaired().contains(member, now);
  };
  for (const auto& delay : std::span(beat.delays).first(std::min(beat.delays.size(), bus::Heartbeat::kDelaysMax))) {
    const ChunkHandle handle = delay.handle;
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    if (!chunk || chunk->configuration.primary != beat.server) continue;
    if (delay.advances) layout_.health.note_busy(handle);
    layout_.placer.note_busy(chunk->inode);
    if (delay.network) links_.note_delay(chunk->configuration.members);
    if (std::ranges::any_of(chunk->configuration.members, holds_up) && relieving_.insert(handle).second)
      group_.spawn(relieve(handle), [this, handle](const Result<>&) { relieving_.erase(handle); });
  }
}

Task<> DelayMonitor::relieve(ChunkHandle handle) {
  co_await layout_.activator.drop_impaired(handle);
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (chunk && !layout_.activator.is_active(handle, *chunk)) co_await layout_.activator.activate(handle);
}

}  // namespace gfs::master
