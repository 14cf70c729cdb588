#include "master/cluster/repair/chunk_census.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace gfs::master {

ChunkCensus::Replicas ChunkCensus::look(ChunkHandle handle, const Chunk& chunk) const {
  Replicas replicas;
  for (ServerId server : chunk.configuration.members) {
    ServerTable::Replica replica = servers_.replica(server, handle, chunk.configuration.unwritten);
    replicas.damaged = replicas.damaged || replica == ServerTable::Replica::damaged;
    replicas.in_doubt = replicas.in_doubt || replica == ServerTable::Replica::in_doubt;
    const Held* held = servers_.held(server, handle);
    bool counts =
        !chunk.configuration.joins(server) || (held != nullptr && held->version == chunk.configuration.version);
    const auto place = std::ranges::lower_bound(here_, server);
    const bool here = place != here_.end() && *place == server;
    if (here && counts && replica == ServerTable::Replica::in_doubt) replicas.in_doubt_here = true;
    if (here && counts && (replica == ServerTable::Replica::ok || replica == ServerTable::Replica::unknown)) {
      ++replicas.sound;
      replicas.racks |= rack_of_[static_cast<std::size_t>(place - here_.begin())];
    }
  }
  // With fewer servers than the goal, one replica on each server is enough. An unwritten chunk has nothing to
  // replicate: its first writer gets the members that it needs.
  const std::size_t goal = std::min<std::size_t>(chunk.goal, state_.servers().size());
  replicas.enough = chunk.configuration.unwritten || (replicas.sound > 0 && replicas.sound >= goal);
  return replicas;
}

std::optional<std::size_t> ChunkCensus::lacking(ChunkHandle handle, const Chunk& chunk) const {
  const Replicas replicas = look(handle, chunk);
  return replicas.enough ? std::nullopt : std::optional(replicas.sound);
}

ChunkCensus::Readable ChunkCensus::readable(ChunkHandle handle, const Chunk& chunk, std::uint64_t length) const {
  Readable found;
  if (withheld_ && withheld_(handle, chunk)) return found;
  for (const ServerId server : chunk.configuration.members) {
    if (!std::ranges::binary_search(here_, server)) continue;
    const Held* held = servers_.held(server, handle);
    if (chunk.configuration.joins(server) && (held == nullptr || held->version != chunk.configuration.version))
      continue;
    const ServerTable::Replica replica = servers_.replica(server, handle, false);
    if (replica == ServerTable::Replica::missing || (held != nullptr && held->in_doubt && held->length < length))
      continue;
    if (held != nullptr) found.longest = std::max(found.longest, std::uint64_t{held->length});
    if (replica == ServerTable::Replica::damaged) {
      found.damaged = true;
    } else {
      ++found.intact;
    }
  }
  return found;
}

bool ChunkCensus::has_all_reports() const {
  return std::ranges::all_of(here_, [this](ServerId id) {
    const Server* server = servers_.find(id);
    return server == nullptr || server->reported;
  });
}

bool ChunkCensus::is_behind() const {
  return state_.chunks().size() >= kPiece && (basis_ == Basis::none || (basis_ == Basis::guess && has_all_reports()));
}

void ChunkCensus::count(ChunkHandle handle, const Chunk& chunk) {
  const Replicas replicas = look(handle, chunk);
  const std::size_t sound = std::min<std::size_t>(replicas.sound, 3);
  ++walking_.total;
  ++walking_.by_sound[sound];
  ++(replicas.enough ? walking_.full : sound == 0 ? walking_.lost : walking_.under);
  const bool lost = !replicas.enough && sound == 0, withheld = withheld_ && withheld_(handle, chunk);
  if (lost && replicas.in_doubt_here && !withheld) {
    const Inode* file = state_.names().inode(chunk.inode);
    const bool has_synced_bytes = file != nullptr
                                      ? readable(handle, chunk, state_.synced_length(*file, chunk)).intact > 0
                                      : !chunk.configuration.salvage;
    if (has_synced_bytes) ++walking_.only_in_doubt;
  }
  if (!lost && withheld) ++walking_.withheld;
  if (replicas.damaged) ++walking_.corrupt;
  if (replicas.in_doubt) ++walking_.suspect;
  if (std::ranges::binary_search(here_, chunk.configuration.primary)) ++walking_.leased;
  if (!chunk.configuration.unwritten) {
    const int racks = std::popcount(replicas.racks);
    if (racks == 1 && replicas.sound > 1 && racks_ > 1) ++walking_.in_one_rack;
    walking_.fewest_servers = std::min(walking_.fewest_servers, static_cast<std::int64_t>(replicas.sound));
    walking_.fewest_racks = std::min<std::int64_t>(walking_.fewest_racks, racks);
  }
  if (replicas.enough) return;
  ++walking_.lacking_by_sound[sound];
  if (walking_.lacking.size() < kLackingMax) walking_.lacking.push_back(handle);
}

// Only a server's first report counts, so that one that comes and goes cannot keep the leader counting.
void ChunkCensus::restart_after_first_reports() {
  for (const auto& [id, server] : servers_.all()) {
    if (!server.reported || !reported_.insert(id).second) continue;
    basis_ = std::min(basis_, Basis::guess);
    walk_basis_ = Basis::guess;
  }
  if (basis_ == Basis::reports || walk_basis_ == Basis::reports || !has_all_reports()) return;
  walking_ = {};
  at_ = {};
}

void ChunkCensus::advance(Instant now) {
  here_.clear();
  for (const auto& [id, server] : servers_.all()) {
    const std::string_view state = servers_.state(id, now);
    if (state == "up" || (state == "suspect" && !server.seen_dead)) here_.push_back(id);
  }
  std::map<std::string_view, std::size_t> racks;
  rack_of_.clear();
  for (const ServerId id : here_) {
    const auto known = state_.servers().find(id);
    const std::string_view rack = known == state_.servers().end() ? std::string_view() : known->second.rack;
    rack_of_.push_back(std::uint64_t{1} << racks.try_emplace(rack, racks.size()).first->second % 64);
  }
  racks_ = racks.size();
  restart_after_first_reports();
  if (walking_.total == 0) {
    walk_basis_ = has_all_reports() ? Basis::reports : Basis::guess;
    walking_.fewest_servers = std::ssize(here_);
    walking_.fewest_racks = std::ssize(racks);
  }
  std::size_t left = kPiece;
  state_.chunks().walk(at_, [&](ChunkHandle handle, const Chunk& chunk) {
    count(handle, chunk);
    at_ = handle;
    return --left > 0;
  });
  if (left == 0) return;
  complete_ = std::exchange(walking_, {});
  basis_ = std::max(basis_, walk_basis_);
  at_ = {};
}

const ChunkCounts& ChunkCensus::counts(Instant now) {
  if (state_.chunks().size() < kPiece) {
    walking_ = {};
    at_ = {};
    advance(now);
  }
  return complete_;
}

}  // namespace gfs::master
