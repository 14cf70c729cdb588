#include "master/cluster/repair/lacking_chunks.h"

#include <algorithm>

namespace gfs::master {

void LackingChunks::add_to(bus::ListRepairs::Reply& reply, std::size_t limit, Instant now) {
  const ChunkCounts& counts = census_.counts(now);
  reply.known = counts.under + counts.lost;
  reply.by_sound.assign(counts.lacking_by_sound.begin(), counts.lacking_by_sound.end());
  // Also count the queued chunks that only need a new configuration, or must leave a draining server.
  for (const auto& [handle, pending] : planner_.pending()) {
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    if (!chunk || census_.lacking(handle, *chunk)) continue;
    ++reply.known;
    ++reply.by_sound[std::min<std::size_t>(pending.need.sound, 3)];
  }
  for (ChunkHandle handle : counts.lacking) {
    if (reply.repairs.size() >= limit) break;
    if (planner_.pending().contains(handle)) continue;
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    const std::optional<std::size_t> sound = chunk ? census_.lacking(handle, *chunk) : std::nullopt;
    if (!sound) continue;
    bus::ListRepairs::Repair& one = reply.repairs.emplace_back();
    one.handle = handle;
    one.need = "copy";
    one.sound = static_cast<std::uint32_t>(*sound);
    one.goal = chunk->goal;
    one.state = "waiting";
    one.why = why(handle, *chunk, now);
  }
}

std::string LackingChunks::why(ChunkHandle handle, Instant now) {
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  (void)census_.counts(now);  // refreshes the set of available servers
  if (!chunk || planner_.pending().contains(handle) || !census_.lacking(handle, *chunk)) return {};
  return why(handle, *chunk, now);
}

std::string LackingChunks::why(ChunkHandle handle, const Chunk& chunk, Instant now) const {
  for (ServerId member : chunk.configuration.members) {
    if (servers_.has_other_version(member, now)) return fmt::format("server {} runs another version of gfs", member);
    if (!servers_.overdue(member, now) || servers_.gone(member, now)) continue;
    return fmt::format("server {} misses heartbeats, but is not declared lost yet", member);
  }
  if (planner_.examine(handle, chunk, now)) return "it was not examined yet, or very many chunks are in greater danger";
  const bool damaged = std::ranges::any_of(chunk.configuration.members, [&](ServerId member) {
    return servers_.replica(member, handle, false) == ServerTable::Replica::damaged;
  });
  if (damaged) return "every replica has damaged blocks, so the replicas repair each other";
  if (!planner_.targets(handle, chunk, now).without_room.empty()) return std::string(RepairPlanner::kLacksRoom);
  std::size_t others = 0;  // that are up, and have no replica
  std::vector<ServerId> down;
  for (const auto& [id, known] : state_.servers()) {
    if (!servers_.up(id, now)) down.push_back(id);
    if (servers_.up(id, now) && !chunk.configuration.has(id)) ++others;
  }
  const std::string awaited = down.empty()       ? "another server"
                              : down.size() == 1 ? fmt::format("server {}", down.front())
                                                 : fmt::format("one of the {} servers that are down", down.size());
  return fmt::format("no other server can take a replica: {}; waiting for {}",
                     others == 0 ? "all that are up have one" : "the rest are draining or in maintenance", awaited);
}

}  // namespace gfs::master
