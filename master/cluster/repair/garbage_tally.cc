#include "master/cluster/repair/garbage_tally.h"

#include <algorithm>
#include <set>

namespace gfs::master {

namespace {

constexpr std::int64_t kCollectedMax = std::int64_t{1} << 60;  // keeps the sums in range, whatever servers report

std::int64_t in_range(std::int64_t collected) { return std::clamp<std::int64_t>(collected, -1, kCollectedMax); }

}  // namespace

void GarbageTally::note_dropped(const std::vector<DroppedChunk>& chunks) {
  std::set<ServerId> touched;
  for (const DroppedChunk& chunk : chunks) {
    if (chunk.replaced) continue;  // it is kept like any orphan of an earlier epoch
    for (const ServerId member : chunk.members) {
      if (servers_.find(member) == nullptr) continue;
      const Held* held = servers_.held(member, chunk.handle);
      const std::uint64_t length = std::max<std::uint64_t>(chunk.length, held != nullptr ? held->length : 0);
      planner_.expect(member, chunk.handle, bus::Garbage::orphan, length);
      dropped_bytes_ += static_cast<std::int64_t>(length);
      Tally& tally = tallies_[member];
      if (tally.in_heartbeat >= 0 && tally.unannounced.size() < MasterState::kDroppedMax)
        tally.unannounced.emplace_back(chunk.handle, length);
      touched.insert(member);
    }
  }
  for (const ServerId server : touched) {
    publish(server);
    Tally& tally = tallies_[server];
    if (tally.unannounced.empty() || std::exchange(tally.is_announcing, true)) continue;
    group_.spawn(announce(server), [this, server](const Result<>&) { tallies_[server].is_announcing = false; });
  }
}

// A lost announcement is not repeated, because the next walk finds the lengths too.
Task<> GarbageTally::announce(ServerId id) {
  while (!tallies_[id].unannounced.empty()) {
    Dropped& waiting = tallies_[id].unannounced;
    const auto end = waiting.begin() + std::min<std::ptrdiff_t>(std::ssize(waiting), bus::NoteDropped::kChunksMax);
    const Dropped batch(waiting.begin(), end);
    waiting.erase(waiting.begin(), end);
    if (!servers_.up(id, endpoint_.executor().now())) continue;
    bus::NoteDropped ask;
    for (const auto& [handle, expected] : batch) ask.chunks.push_back(handle);
    bus::Peer peer = bus::Peer::on(servers_.find(id)->route);
    const Result<bus::NoteDropped::Reply> reply = co_await endpoint_.call(std::move(peer), std::move(ask)).outcome();
    if (!reply || reply->lengths.size() != batch.size()) continue;
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const auto [handle, expected] = batch[i];
      const std::uint64_t length = std::min(reply->lengths[i], kChunkSize);
      planner_.measure(id, handle, expected, length);
      dropped_bytes_ += static_cast<std::int64_t>(length) - static_cast<std::int64_t>(expected);
    }
    publish(id);
  }
}

void GarbageTally::note_moved_away(ServerId server, ChunkHandle handle, std::uint64_t length) {
  planner_.expect(server, handle, bus::Garbage::stale, length);
  publish(server);
}

void GarbageTally::note_joined(ServerId server, ChunkHandle handle) {
  planner_.retract(server, handle);
  publish(server);
}

void GarbageTally::note_heartbeat(const bus::Heartbeat& beat) {
  Tally& tally = tallies_[beat.server];
  const std::int64_t collected = in_range(beat.collected_bytes), goal = in_range(beat.collected_goal);
  if (tally.session.nil() && collected >= 0 && goal > collected) planner_.inherit(beat.server, goal - collected);
  if (std::exchange(tally.session, beat.session) != beat.session) tally.in_planner = collected;
  tally.in_heartbeat = collected;
  ++tally.beats;
  publish(beat.server);
}

void GarbageTally::note_listed(ServerId server) {
  Tally& tally = tallies_[server];
  tally.is_listed = true;
  tally.in_planner = std::max(tally.in_planner, tally.in_heartbeat);  // the reply to an order may have been lost
  publish(server);
}

void GarbageTally::note_collected(ServerId server, const bus::CollectChunks::Reply& reply) {
  tallies_[server].in_planner = in_range(reply.collected_bytes);
  publish(server);
}

bool GarbageTally::has_figures(ServerId server) const {
  const auto found = tallies_.find(server);
  constexpr std::uint64_t kBeatsAwaited = 3;  // for a server that does not list its replicas
  return found != tallies_.end() && found->second.beats > (found->second.is_listed ? 0 : kBeatsAwaited);
}

void GarbageTally::publish(ServerId server) {
  const Tally& tally = tallies_[server];
  const std::int64_t unreported = tally.in_heartbeat < 0 ? 0 : tally.in_planner - tally.in_heartbeat;
  const GarbagePlanner::Counts counts = planner_.counts(server);
  const std::int64_t bytes = static_cast<std::int64_t>(counts.bytes) + unreported;
  servers_.note_garbage(server, std::max<std::int64_t>(bytes, 0), counts.refused_bytes);
}

}  // namespace gfs::master
