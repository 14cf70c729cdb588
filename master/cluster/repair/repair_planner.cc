#include "master/cluster/repair/repair_planner.h"

#include <algorithm>
#include <tuple>

#include "master/cluster/repair/space_census.h"
#include "master/cluster/servers/maintenance.h"

namespace gfs::master {

namespace {

constexpr Duration kNextStep = 500ms;  // the effect of an order may show a little later
constexpr Duration kRetryFirst = 2s;
constexpr std::uint32_t kDoublingsMax = 5;  // 2, 4, ... 64 s
constexpr std::uint32_t kPostponedMax = 4;  // doublings of kNextStep
constexpr std::uint32_t kTriesMany = 3;     // without effect: it may go on for ever
constexpr int kDepthMax = 1024;             // of a path, more than there can be

}  // namespace

std::optional<RepairPlanner::Need> RepairPlanner::examine(ChunkHandle handle, const Chunk& chunk, Instant now) const {
  const Configuration& configuration = chunk.configuration;
  // Nothing was ever written to it: the first writer settles it.
  if (configuration.unwritten) return std::nullopt;
  Need need;
  const bool drains = state_.directives().any_drains();
  bool settle = configuration.salvage || !configuration.joining.empty();
  std::size_t damaged = 0, damaged_staying = 0, lost = 0, refused = 0;
  for (ServerId server : configuration.members) {
    if (!configuration.joins(server) && awaits_upgrade(state_, servers_, server, now)) ++refused;
    if (servers_.gone(server, now)) {
      ++lost;
      settle = settle || !state_.servers().contains(server) || state_.directives().drains(server);
      continue;
    }
    const Held* held = servers_.held(server, handle);
    if (configuration.joins(server) && (held == nullptr || held->version != configuration.version)) continue;
    switch (servers_.replica(server, handle, false)) {
      case ServerTable::Replica::damaged:
        ++damaged;
        if (!drains || !state_.directives().drains(server)) ++damaged_staying;
        break;
      case ServerTable::Replica::missing:
      case ServerTable::Replica::in_doubt:
        settle = true;
        break;
      case ServerTable::Replica::ok:
        settle = settle || held->version != configuration.version;
        [[fallthrough]];
      case ServerTable::Replica::unknown:  // it has not reported yet
        ++need.sound;
        if (!servers_.overdue(server, now)) ++need.heard;
        if (!drains || !state_.directives().drains(server)) ++need.staying;
        break;
    }
  }
  need.awaits_upgrade = refused > 0 && need.heard + refused >= chunk.goal;
  need.only_drains = need.heard >= chunk.goal && need.staying < need.sound;
  // If no member is sound, all damaged ones stay and are copied.
  const bool as_it_is = damaged > 0 && need.sound == 0 && configuration.settled == configuration.version;
  if (as_it_is) need.staying = damaged_staying;
  settle = settle || (damaged > 0 && !as_it_is);
  // More members than the goal, which may have been lowered.
  settle = settle || (need.sound > chunk.goal && need.sound == configuration.members.size());
  const bool is_cold = configuration.settled == configuration.version && need.sound > 0 && damaged == 0;
  settle = settle || (lost > 0 && (!is_cold || need.staying >= chunk.goal));
  if (settle || restarted_(handle, chunk)) return need;
  need.action = Action::copy;
  if (need.staying >= chunk.goal) return std::nullopt;
  const Targets possible = targets(handle, chunk, now);
  const bool drain_lacks_room = need.staying < need.sound && !possible.without_room.empty();
  if (possible.with_room == 0 && lost == 0 && !drain_lacks_room) return std::nullopt;
  need.awaits_member = possible.with_room == 0;
  need.lacks_room = need.awaits_member && !possible.without_room.empty();
  if (lost > 0 && !wait(handle, need)) need.action = Action::settle;
  return need;
}

CopyNeed RepairPlanner::copy_need(ChunkHandle handle, const Chunk& chunk, Instant now) const {
  std::size_t replicas = 0, staying = 0;
  for (const ServerId member : chunk.configuration.members) {
    const ServerTable::Replica replica = servers_.replica(member, handle, false);
    const bool is_sound = replica == ServerTable::Replica::ok || replica == ServerTable::Replica::unknown;
    if (!is_sound || servers_.gone(member, now)) continue;
    ++replicas;
    if (!state_.directives().drains(member)) ++staying;
  }
  // A chunk that already lacks a replica must not wait with a single one outside the draining servers.
  const bool is_urgent = replicas <= 1 || (staying <= 1 && replicas < chunk.goal);
  return {.handle = handle, .bytes = size_of_copy(state_, servers_, handle, chunk), .is_urgent = is_urgent};
}

RepairPlanner::Targets RepairPlanner::targets(ChunkHandle handle, const Chunk& chunk, Instant now) const {
  Targets found;
  std::optional<CopyNeed> need;
  for (const auto& [id, server] : servers_.all()) {
    if (!servers_.up(id, now) || chunk.configuration.has(id) || state_.directives().spared(id, wall_)) continue;
    if (!need) need = copy_need(handle, chunk, now);
    if (servers_.has_room_for(id, *need, now)) {
      ++found.with_room;
    } else {
      found.without_room.push_back(id);
    }
  }
  return found;
}

std::optional<RepairClock::Wait> RepairPlanner::wait(ChunkHandle handle, const Need& need) const {
  if (state_.directives().repair().paused == 1) return RepairClock::Wait{{}, "repair is paused by an operator"};
  if (need.awaits_upgrade) return RepairClock::Wait{{}, "a member runs another version of gfs"};
  if (need.lacks_room) return RepairClock::Wait{{}, std::string(kLacksRoom)};
  if (need.awaits_member) return RepairClock::Wait{{}, "a member is away, and no other server can take a replica"};
  return clock_.wait(servers_, handle, need.heard);
}

bool RepairPlanner::copies() const {
  return std::ranges::any_of(pending_, [](const auto& one) {
    const Pending& pending = one.second;
    if (pending.need.action != Action::copy) return false;
    return pending.under_way || (!pending.idle() && pending.tries < kTriesMany);
  });
}

bool RepairPlanner::is_removed(InodeId file) const {
  InodeId at = state_.names().main_name(file);
  for (int depth = 0; depth < kDepthMax; ++depth) {
    const Inode* inode = state_.names().inode(at);
    if (inode == nullptr) return true;
    if (inode->parent.value == 0)
      return at != Namespace::kRoot && !state_.names().packs().contains(at) && !state_.names().is_unfinished(at);
    at = inode->parent;
  }
  return false;
}

void RepairPlanner::visit(ChunkHandle handle, const Chunk& chunk, Instant now) {
  if (state_.directives().any_drains() && !chunk.configuration.unwritten) {
    for (ServerId member : chunk.configuration.members) {
      draining_.erase(member);
      drained_.erase(member);
    }
  }
  std::optional<Need> need = examine(handle, chunk, now);
  auto found = pending_.find(handle);
  if (found != pending_.end()) {
    if (need) {
      found->second.need = *need;
    } else if (!found->second.under_way) {
      remove(found);
    }
    return;
  }
  if (!need) return;
  if (pending_.size() >= kPendingMax) {
    if (need->sound >= no_room_ || (need->action == Action::copy && wait(handle, *need))) return;
    if (!make_room(need->sound)) {
      no_room_ = need->sound;
      return;
    }
  }
  const bool degraded = need->sound < chunk.goal && !chunk.configuration.unwritten;
  pending_.emplace(handle,
                   Pending{.need = *need, .removed = is_removed(chunk.inode), .since = now, .degraded = degraded});
  if (degraded && redundancy_) redundancy_(handle, false);
}

// The chunk needs no repair any more, or is gone.
void RepairPlanner::remove(std::map<ChunkHandle, Pending>::iterator pending) {
  const ChunkHandle handle = pending->first;
  const bool degraded = pending->second.degraded;
  pending_.erase(pending);
  if (degraded && redundancy_ && state_.chunks().has(handle)) redundancy_(handle, true);
}

bool RepairPlanner::make_room(std::size_t sound) {
  auto least = pending_.end();
  for (auto at = pending_.begin(); at != pending_.end(); ++at) {
    if (at->second.idle()) {
      least = at;
      break;
    }
    if (at->second.under_way || at->second.need.sound <= sound) continue;
    if (least == pending_.end() || at->second.need.sound > least->second.need.sound) least = at;
  }
  if (least == pending_.end()) return false;
  pending_.erase(least);
  return true;
}

void RepairPlanner::note_losses(Instant now) {
  std::vector<ServerId> gone;
  for (const auto& [id, server] : servers_.all()) {
    if (servers_.gone(id, now)) gone.push_back(id);
  }
  if (gone == gone_) return;
  gone_ = std::move(gone);
  hurries_ = true;
  hurried_from_ = at_;
  wrapped_ = false;
}

std::vector<RepairPlanner::Order> RepairPlanner::plan(Instant now, WallMs wall, std::optional<CopyRoom> room) {
  wall_ = wall;
  clock_.look(state_, servers_, now, wall);
  note_losses(now);
  no_room_ = SIZE_MAX;
  const auto over = [this](ServerId server) { return !state_.directives().drains(server); };
  std::erase_if(drained_, over);
  std::erase_if(draining_, over);
  if (at_.value == 0) draining_ = state_.directives().draining();
  std::size_t seen = 0;
  state_.chunks().walk(at_, [&](ChunkHandle handle, const Chunk& chunk) {
    if (seen++ == kPiece) return false;
    visit(handle, chunk, now);
    at_ = handle;
    return true;
  });
  if (seen <= kPiece) {
    at_ = {};
    if (std::exchange(wrapped_, true) || hurried_from_.value == 0) hurries_ = false;
    drained_ = std::move(draining_);
  }

  if (wrapped_ && at_ >= hurried_from_) hurries_ = false;

  using Rank = std::tuple<bool, bool, std::size_t, bool, Instant, ChunkHandle>;
  std::vector<Rank> waiting;
  for (auto& [handle, pending] : pending_) {
    if (pending.under_way || now < pending.since + settings_.heal_after) continue;
    // A chunk that waits for a busy server may take the room that others leave, once a copy has ended.
    const bool early = now < pending.not_before;
    if (early && (pending.postponed == 0 || pending.copies_before == copies_done_)) continue;
    std::optional<RepairClock::Wait> waits;
    if (pending.need.action == Action::copy) waits = wait(handle, pending.need);
    if (waits && !pending.deferred && deferred_) deferred_(handle, *waits);
    pending.deferred = waits.has_value();
    if (waits) continue;
    const bool only_drains = pending.need.only_drains && pending.need.sound > 1;
    waiting.emplace_back(only_drains, early, pending.need.sound, pending.removed,
                         early ? pending.not_before : pending.since, handle);
  }
  std::sort(waiting.begin(), waiting.end());
  std::vector<Order> orders;
  const std::size_t most = CopyLimits::at_once(servers_.count_up(now));
  for (const auto& [only_drains, early, sound, removed, since, handle] : waiting) {
    auto pending = pending_.find(handle);
    // A chunk whose copy is done and is joining does not delay the next copy.
    const bool copies = room && pending->second.need.action == Action::copy;
    if (under_way_ >= (copies ? 2 * most : most) || (copies && room->copies == 0)) continue;
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    if (copies && chunk && !room->fits(chunk->configuration.members)) continue;
    std::optional<Need> need;
    if (chunk) need = examine(handle, *chunk, now);
    if (!need) {
      remove(pending);
      continue;
    }
    pending->second.need = *need;
    if (need->action == Action::copy && wait(handle, *need)) continue;
    if (copies) --room->copies;
    pending->second.ordered = *need;
    pending->second.under_way = true;
    ++under_way_;
    orders.push_back({handle, need->action, need->only_drains});
  }
  return orders;
}

void RepairPlanner::done(ChunkHandle handle, Outcome outcome, Instant now) {
  auto found = pending_.find(handle);
  if (found == pending_.end() || !found->second.under_way) return;
  --under_way_;
  Pending& pending = found->second;
  pending.under_way = false;
  if (outcome == Outcome::postponed) {
    // The pause grows, so that later chunks get their turn: other servers may be free for them.
    pending.not_before = now + kNextStep * (1 << std::min(pending.postponed++, kPostponedMax));
    pending.copies_before = copies_done_;
    return;
  }
  pending.postponed = 0;
  if (outcome == Outcome::carried_out && pending.ordered.action == Action::copy) ++copies_done_;
  // The order may have succeeded without an effect.
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  std::optional<Need> need;
  if (chunk) need = examine(handle, *chunk, now);
  const bool settled = need && pending.ordered.action == Action::settle && need->action == Action::copy;
  const bool more = need && (need->sound > pending.ordered.sound || need->staying > pending.ordered.staying);
  const bool better = outcome == Outcome::carried_out && (!need || settled || more);
  pending.tries = better ? 0 : pending.tries + 1;
  pending.not_before = better ? now + kNextStep : now + kRetryFirst * (1 << std::min(pending.tries - 1, kDoublingsMax));
}

}  // namespace gfs::master
