#include "master/cluster/repair/repair_loop.h"

#include <algorithm>
#include <iterator>
#include <tuple>

#include "base/log.h"
#include "base/runtime/chores.h"

namespace gfs::master {

namespace {

constexpr Duration kTargetAvoided = 60s;
constexpr std::size_t kFailedMax = 4096;

// Whether the chunk's file is longer than the master knows, perhaps, and no primary will report it: the writer and the
// servers have died, or the master does not know that the version is active.
bool may_be_longer(const MasterState& state, const ServerTable& servers, const ActiveVersions& active,
                   ChunkHandle handle, const Chunk& chunk) {
  if (chunk.sealed || chunk.shared() || active.has(handle, chunk.configuration.version)) return false;
  const Inode* file = state.names().inode(chunk.inode);
  if (file == nullptr) return false;
  return std::ranges::any_of(chunk.configuration.members, [&](ServerId member) {
    const Held* held = servers.held(member, handle);
    return held != nullptr && held->length > 0 && chunk.index * state.chunk_size() + held->length > file->size;
  });
}

}  // namespace

RepairLoop::RepairLoop(MasterState& state, ServerTable& servers, Layout& layout, CopyOrders& copies,
                       DecisionLog& decisions, bus::Endpoint& endpoint, RepairPlanner::Settings settings)
    : state_(state),
      servers_(servers),
      layout_(layout),
      copies_(copies),
      decisions_(decisions),
      endpoint_(endpoint),
      planner_(state, servers, settings,
               [&](ChunkHandle handle, const Chunk& chunk) {
                 return layout.active.is_unsettled(handle, chunk) ||
                        may_be_longer(state, servers, layout.active, handle, chunk);
               }),
      comparison_(state, servers, layout.active, endpoint) {
  planner_.on_deferred([this](ChunkHandle handle, const RepairClock::Wait& wait) {
    decisions_.note(Decided::deferred, handle, {}, wait.why);
  });
  layout.activator.spare_reserves(
      [this](ChunkHandle handle, const Chunk& chunk) { return planner_.targets(handle, chunk, now()).without_room; });
}

Task<> RepairLoop::run() {
  group_.spawn(comparison_.run());
  while (true) {
    const bool is_busy = planner_.hurries() || planner_.under_way() > 0 || ended_;
    co_await endpoint_.executor().sleep_until(is_busy ? now() + kTickShort : next_chore(now(), kChoreStep));
    servers_.note_tick(now());
    if (is_busy && !due()) continue;
    planned_ = now();
    ended_ = false;
    release_dropped();
    for (const RepairPlanner::Order& order : planner_.plan(now(), state_.time_at(now()), copies_.room())) {
      group_.spawn(repair(order),
                   [this, handle = order.handle](Result<> result) { repaired(handle, std::move(result)); });
    }
  }
}

bool RepairLoop::due() const { return planner_.hurries() || ended_ || now() - planned_ >= kTick; }

void RepairLoop::repaired(ChunkHandle handle, Result<> result) {
  using Outcome = RepairPlanner::Outcome;
  const bool postponed = postponed_.erase(handle) > 0;
  ended_ = ended_ || !postponed;
  if (errors_.size() > kFailedMax) errors_.clear();
  if (result) {
    errors_.erase(handle);
  } else {
    errors_[handle] = result.error().text();
  }
  if (!result && !postponed) {
    ++failures_;
    decisions_.note(Decided::failed, handle, {}, result.error().text());
    log::write_limited(log::Level::warn, "chunk_not_repaired", {{"chunk", handle}, {"why", result.error().text()}});
  }
  planner_.done(handle, result ? Outcome::carried_out : postponed ? Outcome::postponed : Outcome::failed, now());
}

Task<> RepairLoop::repair(RepairPlanner::Order order) {
  if (order.action == RepairPlanner::Action::settle) {
    Result<> settled = co_await layout_.activator.settle(order.handle).outcome();
    if (!settled && settled.error().code == Code::not_enough_servers && lacks_room(order.handle))
      co_await fail(postpone(order.handle, std::string(RepairPlanner::kLacksRoom)));
    co_await std::move(settled);
  } else {
    co_await layout_.reconfigurer.restore(order.handle);
    co_await copy(order.handle, order.only_drains);
  }
}

bool RepairLoop::lacks_room(ChunkHandle handle) const {
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk) return false;
  const RepairPlanner::Targets targets = planner_.targets(handle, *chunk, now());
  return targets.with_room == 0 && !targets.without_room.empty();
}

std::vector<ServerId> RepairLoop::failed_targets(ChunkHandle handle) {
  const Instant now = endpoint_.executor().now();
  if (failed_.size() > kFailedMax) failed_.clear();
  std::vector<ServerId> targets;
  for (auto at = failed_.lower_bound({handle, ServerId{}}); at != failed_.end() && at->first.first == handle;) {
    if (at->second + kTargetAvoided < now) {
      at = failed_.erase(at);
    } else {
      targets.push_back((at++)->first.second);
    }
  }
  return targets;
}

Error RepairLoop::postpone(ChunkHandle handle, std::string why) {
  postponed_.insert(handle);
  return {Code::overloaded, std::move(why), {}};
}

void RepairLoop::avoid_impaired(ChunkHandle handle, const Chunk& chunk, std::vector<ServerId>& avoid) {
  if (!servers_.impaired().any(now())) return;
  std::vector<ServerId> more = avoid;
  for (const auto& [id, server] : servers_.all()) {
    if (servers_.impaired().contains(id, now())) more.push_back(id);
  }
  if (!layout_.placer.learner_for(handle, chunk, more).nil()) avoid = std::move(more);
}

bool RepairLoop::would_delay_writers(ChunkHandle handle, ServerId target) {
  if (!servers_.impaired().contains(target, now()) || !layout_.activator.has_writers(handle)) return false;
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  return chunk && layout_.health.can_spare_impaired(layout_.health.situation(handle, *chunk));
}

Task<> RepairLoop::copy(ChunkHandle handle, bool can_wait) {
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk) co_return;
  if (copies_.flow(handle)) co_await fail(postpone(handle, "it is being copied"));
  const std::vector<ServerId> taking = copies_.full();
  std::vector<ServerId> avoid = failed_targets(handle);
  const RepairPlanner::Targets targets = planner_.targets(handle, *chunk, now());
  // Other copies have taken the space since this one was planned.
  if (targets.with_room == 0 && !targets.without_room.empty())
    co_await fail(postpone(handle, std::string(RepairPlanner::kLacksRoom)));
  avoid.insert(avoid.end(), targets.without_room.begin(), targets.without_room.end());
  avoid_impaired(handle, *chunk, avoid);
  const ServerId successor = layout_.placer.successor_of(*chunk, avoid);
  for (ServerId one : taking) {
    if (one == successor)
      co_await fail(postpone(handle, fmt::format("server {}, which is to take it, is busy with others", one)));
    // A server that was away and is back needs only the difference, so its turn comes soon.
    if (chunk->configuration.members.size() > 1 && layout_.placer.can_rejoin(one, handle, *chunk, avoid))
      co_await fail(postpone(handle, fmt::format("server {}, which has an old copy, is busy with others", one)));
  }
  std::vector<ServerId> unavailable = avoid;
  unavailable.insert(unavailable.end(), taking.begin(), taking.end());
  const ServerId target = layout_.placer.learner_for(handle, *chunk, unavailable);
  if (target.nil() && !taking.empty()) {
    co_await fail(postpone(
        handle, fmt::format("the servers that could take a copy are busy with {} others", copies_.under_way())));
  }
  if (target.nil()) co_await fail(Code::not_enough_servers, "chunk {}: no server can take one more copy", handle);
  // A drain can wait for a good place. A chunk that lacks replicas takes any, and is moved later.
  if (can_wait && successor.nil() && !layout_.placer.can_rejoin(target, handle, *chunk, avoid)) {
    for (ServerId one : taking) {
      if (layout_.placer.is_better_learner(one, target, *chunk, avoid))
        co_await fail(postpone(handle, fmt::format("server {}, which suits it better, is busy with others", one)));
    }
  }
  const std::string too_slow = fmt::format("it is being written to, and server {} is too slow for that", target);
  if (would_delay_writers(handle, target)) co_await fail(postpone(handle, too_slow));
  const Result<ServerId> source = copies_.source_for(handle, *chunk, target);
  if (!source && source.error().code == Code::overloaded) co_await fail(postpone(handle, source.error().message));
  const ServerId from = co_await source;
  const bool doubted = copies_.failed_lately(from);
  const Result<std::uint64_t> copied = co_await copies_.copy(handle, from, target).outcome();
  if (copied && would_delay_writers(handle, target)) co_await fail(postpone(handle, too_slow));
  Result<> joined;
  if (copied) joined = co_await layout_.activator.add_member(handle, target).outcome();
  if (copied && joined) {
    ++copied_chunks_;
    decisions_.note(Decided::copied, handle, target, "it is a member now");
    co_return;
  }
  // If the source may be to blame, the target tries another one first.
  if (copied || doubted || !copies_.failed_lately(from)) failed_[{handle, target}] = now();
  const Error& error = copied ? joined.error() : copied.error();
  co_await fail(error.code, "server {} did not join: {}", target, error.text());
}

bus::ListRepairs::Reply RepairLoop::status(std::size_t limit) const {
  bus::ListRepairs::Reply reply;
  const CopyOrders::Limits limits = copies_.limits();
  reply.paused = state_.directives().repair().paused == 1;
  reply.per_server = limits.per_server;
  reply.per_cluster = limits.per_cluster;
  if (reply.paused) {
    reply.held_back = "an operator paused it";
  } else if (planner_.clock().mass()) {
    reply.held_back = planner_.clock().mass()->why;
  }
  reply.running = planner_.under_way();
  reply.copied_chunks = copied_chunks_;
  reply.copied_bytes = copies_.copied_bytes();
  reply.failed = failures_;
  using Rank = std::tuple<bool, std::size_t, bool, Instant, ChunkHandle>;
  std::vector<Rank> ranks;
  for (const auto& [handle, pending] : planner_.pending()) {
    ranks.emplace_back(!pending.under_way, pending.need.sound, pending.removed, pending.since, handle);
  }
  limit = std::min(limit, ranks.size());
  std::partial_sort(ranks.begin(), ranks.begin() + static_cast<std::ptrdiff_t>(limit), ranks.end());
  for (std::size_t i = 0; i < limit; ++i) {
    const ChunkHandle handle = std::get<ChunkHandle>(ranks[i]);
    const RepairPlanner::Pending& pending = planner_.pending().at(handle);
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    bus::ListRepairs::Repair& one = reply.repairs.emplace_back();
    one.handle = handle;
    one.need = pending.need.action == RepairPlanner::Action::copy ? "copy" : "settle";
    one.sound = static_cast<std::uint32_t>(pending.need.sound);
    one.goal = chunk ? chunk->goal : 0;
    one.since_ms = static_cast<std::uint64_t>(to_ms(now() - pending.since));
    one.tries = pending.tries;
    one.why = why_not(handle, pending);
    one.state = pending.under_way ? "running" : one.why.empty() ? "ready" : "waiting";
    if (const std::optional<CopyOrders::Flow> flow = copies_.flow(handle)) {
      one.source = flow->source;
      one.target = flow->target;
    }
  }
  return reply;
}

std::string RepairLoop::why_not(ChunkHandle handle, const RepairPlanner::Pending& pending) const {
  if (pending.under_way) return {};
  if (pending.need.action == RepairPlanner::Action::copy) {
    if (std::optional<RepairClock::Wait> wait = planner_.wait(handle, pending.need)) {
      if (wait->until <= now()) return wait->why;
      return fmt::format("{}: for {} s more", wait->why, to_ms(wait->until - now()) / 1000 + 1);
    }
  }
  auto error = errors_.find(handle);
  if (pending.not_before <= now() || error == errors_.end()) return {};
  return fmt::format("again in {} s: {}", to_ms(pending.not_before - now()) / 1000 + 1, error->second);
}

std::vector<std::string> RepairLoop::describe(ChunkHandle handle) const {
  std::vector<std::string> lines;
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (!chunk) return lines;
  const Configuration& configuration = chunk->configuration;
  if (configuration.unwritten) {
    lines.push_back("it is unwritten: the first write will configure it");
    return lines;
  }
  const std::optional<RepairPlanner::Need> need = planner_.examine(handle, *chunk, now());
  if (!need) {
    lines.push_back("it needs nothing that can be done now");
    return lines;
  }
  const bool copy = need->action == RepairPlanner::Action::copy;
  lines.push_back(fmt::format("{} of {} members are healthy: {}", need->sound, chunk->goal,
                              copy ? "a server has to join" : "its configuration has to be settled"));
  auto pending = planner_.pending().find(handle);
  if (pending == planner_.pending().end()) {
    lines.push_back("it was not examined yet, or very many chunks are in greater danger");
    return lines;
  }
  if (pending->second.under_way) lines.push_back("its repair is running");
  std::string why = why_not(handle, pending->second);
  if (!why.empty()) lines.push_back("it waits: " + why);
  if (pending->second.tries > 0) lines.push_back(fmt::format("tried {} times without success", pending->second.tries));
  return lines;
}

void RepairLoop::note_dropped(std::vector<DroppedChunk> more) {
  dropped_.insert(dropped_.end(), std::make_move_iterator(more.begin()), std::make_move_iterator(more.end()));
  // Only a hint: the garbage collector finds what is left out.
  if (dropped_.size() > MasterState::kDroppedMax) dropped_.resize(MasterState::kDroppedMax);
}

void RepairLoop::release_dropped() {
  const std::size_t count = std::min(dropped_.size(), kReleasesPerTick);
  for (std::size_t i = 0; i < count; ++i) {
    for (ServerId member : dropped_[i].members) {
      const Server* server = servers_.find(member);
      if (server == nullptr || !server->registered()) continue;
      bus::ReleaseChunk release{dropped_[i].handle, dropped_[i].version};
      (void)endpoint_.cast(bus::Peer::on(server->route), std::move(release));
    }
  }
  dropped_.erase(dropped_.begin(), dropped_.begin() + static_cast<std::ptrdiff_t>(count));
}

}  // namespace gfs::master
