#include "master/cluster/layout/chunk_placer.h"

#include <algorithm>

#include "base/mutant.h"
#include "master/cluster/layout/planning/placement.h"
#include "master/state/epoch.h"
#include "master/state/namespace/rules.h"

namespace gfs::master {

Result<AllocateChunkOp> ChunkPlacer::plan(InodeId file, std::uint32_t index) {
  Result<const Inode*> inode = state_.names().file(file);
  if (!inode) return fail(std::move(inode));
  const Inode* found = *inode;
  const std::size_t needed = minimum(file, found->replicas);
  std::vector<ServerId> members = choose({}, found->replicas, {}, needed, streams_.count(state_, file, now()));
  if (members.size() < needed) return fail(no_place(needed, members.size()));
  streams_.note_placed(file, index, members, now());
  for (ServerId member : members) servers_.placed(member);
  return AllocateChunkOp{file, index, next_handle(), members, members.front(), true};
}

Task<> ChunkPlacer::allocate(AllocateChunkOp op) {
  Result<Decision> allocated = co_await journal_.commit(op).outcome();
  if (!allocated && allocated.error().code != Code::conflict) co_await std::move(allocated);
  if (!allocated) co_return;
  std::string text = fmt::format("chunk {} of file {} on", op.index, op.inode);
  for (ServerId member : op.members) {
    auto known = state_.servers().find(member);
    text += fmt::format(" {} (rack {})", member, known == state_.servers().end() ? "?" : known->second.rack);
  }
  decisions_.note(Decided::placed, state_.chunks().at(op.inode, op.index), op.primary, std::move(text));
}

Error ChunkPlacer::no_place(std::size_t needed, std::size_t found) const {
  Error error{Code::not_enough_servers, {}, {}};
  for (const auto& [id, known] : state_.servers()) {
    const Server* server = servers_.find(id);
    if (server == nullptr || !servers_.up(id, now()) || server->fits_on_a_disk(settings_.room)) continue;
    error.why.push_back({fmt::format("server {} at {}", id, known.control), "its disks are full", Code::no_space});
  }
  error.message = fmt::format(
      "a new chunk needs {} servers with free space: {} of {} known servers are up, {} have space, {} are full", needed,
      servers_.count_up(now()), state_.servers().size(), found, error.why.size());
  constexpr std::size_t kNamed = 8;
  if (error.why.size() > kNamed) error.why.resize(kNamed);
  return error;
}

ChunkHandle ChunkPlacer::next_handle() {
  // Servers may hold chunks with the handles that an earlier leader has reserved.
  if (last_given_.value == 0) last_given_ = std::max(last_reserved(), handles_of(settings_.epoch));
  return last_given_ = last_given_.next();
}

ChunkPlacer::WithRoom ChunkPlacer::count_with_room(std::uint64_t bytes) const {
  WithRoom count;
  for (const auto& [id, server] : servers_.all()) {
    if (!servers_.up(id, now()) || state_.directives().spared(id, state_.time_at(now()))) continue;
    const SpaceAccount account = server.account();
    const bool fits = server.fits_on_a_disk(bytes);
    const std::uint64_t purged = account.after_purging() - std::min(account.garbage, server.refused_garbage_bytes);
    count.now += fits ? 1 : 0;
    count.after_purging += fits || (purged > account.now.free && purged >= bytes) ? 1 : 0;
  }
  return count;
}

std::size_t ChunkPlacer::minimum(InodeId file, std::uint32_t goal) const {
  const Inode* inode = state_.names().inode(file);
  const bus::Policy rules =
      inode == nullptr ? bus::Policy() : effective_policy(state_.names(), state_.names().directory_of(file));
  return minimum(rules, goal);
}

std::size_t ChunkPlacer::minimum(const bus::Policy& rules, std::uint32_t goal) const {
  if (rules.minimum_for_writing > 0) return std::min<std::size_t>(rules.minimum_for_writing, goal);
  return goal >= 3 && state_.servers().size() >= 3 ? settings_.minimum_for_writing : 1;
}

std::vector<ServerId> ChunkPlacer::learners(const Situation& situation) {
  std::vector<ServerId> chosen, kept, avoid;
  for (const MemberStatus& member : situation.members) {
    switch (member.standing) {
      case Standing::damaged:
      case Standing::missing:
        if (member.up) chosen.push_back(member.server);
        [[fallthrough]];
      case Standing::away:
      case Standing::failing:
        avoid.push_back(member.server);
        break;
      default:
        kept.push_back(member.server);
    }
  }
  if (!situation.new_member.nil()) kept.push_back(situation.new_member);
  const std::size_t wanted = situation.unwritten ? situation.goal : situation.minimum;
  // After a restore, the only holder of the newest version may be in doubt.
  const bool resyncs = std::ranges::count(situation.members, Standing::in_doubt, &MemberStatus::standing) > 0;
  if ((avoid.empty() && !resyncs && !situation.renew) || kept.size() >= wanted) return {};
  if (situation.unwritten) chosen.clear();
  avoid.insert(avoid.end(), situation.reserved.begin(), situation.reserved.end());
  std::vector<ServerId> others = choose(kept, wanted - kept.size(), avoid, situation.minimum);
  for (ServerId server : others) {
    servers_.placed(server);
    if (!situation.unwritten) servers_.end_copy(server, settings_.room);  // the activation copies the chunk at once
  }
  chosen.insert(chosen.end(), others.begin(), others.end());
  return chosen;
}

ServerId ChunkPlacer::successor_of(const Chunk& chunk, const std::vector<ServerId>& avoid) const {
  for (ServerId member : chunk.configuration.members) {
    const ServerId successor = state_.directives().find(member, state_.time_at(now())).successor;
    if (!successor.nil() && can_join(successor, chunk, avoid)) return successor;
  }
  return {};
}

ServerId ChunkPlacer::learner_for(ChunkHandle handle, const Chunk& chunk, const std::vector<ServerId>& avoid) {
  const ServerId successor = successor_of(chunk, avoid);
  if (!successor.nil()) return successor;
  for (const auto& [id, server] : servers_.all()) {
    if (can_rejoin(id, handle, chunk, avoid)) return id;
  }
  const std::vector<ServerId> others = choose(chunk.configuration.members, 1, avoid, SIZE_MAX);
  return others.empty() ? ServerId{} : others.front();
}

bool ChunkPlacer::is_better_learner(ServerId one, ServerId other, const Chunk& chunk,
                                    const std::vector<ServerId>& avoid) const {
  constexpr double kClearlyEmptier = 0.1;  // of the capacity
  if (!can_join(one, chunk, avoid) || servers_.avoided(one, now())) return false;
  const auto rack_of = [this](ServerId id) {
    const auto known = state_.servers().find(id);
    return known == state_.servers().end() ? std::string_view() : known->second.rack;
  };
  const auto neighbours = [&](ServerId id) {
    return std::ranges::count_if(chunk.configuration.members, [&](ServerId member) {
      return !state_.directives().drains(member) && rack_of(member) == rack_of(id);
    });
  };
  const auto free_share = [this](ServerId id) {
    const FreeSpace space = servers_.find(id)->account().now;
    return static_cast<double>(space.free) / static_cast<double>(std::max<std::uint64_t>(space.capacity, 1));
  };
  if (neighbours(one) != neighbours(other)) return neighbours(one) < neighbours(other);
  return free_share(one) > free_share(other) + kClearlyEmptier;
}

bool ChunkPlacer::can_rejoin(ServerId id, ChunkHandle handle, const Chunk& chunk,
                             const std::vector<ServerId>& avoid) const {
  return servers_.held(id, handle) != nullptr && can_join(id, chunk, avoid) && !servers_.avoided(id, now());
}

bool ChunkPlacer::can_join(ServerId id, const Chunk& chunk, const std::vector<ServerId>& avoid) const {
  const Server* server = servers_.find(id);
  return server != nullptr && servers_.up(id, now()) && !chunk.configuration.has(id) &&
         std::find(avoid.begin(), avoid.end(), id) == avoid.end() && server->fits_on_a_disk(settings_.room) &&
         server->space.takes_replicas(now()) && !state_.directives().spared(id, state_.time_at(now()));
}

std::vector<ServerId> ChunkPlacer::choose(const std::vector<ServerId>& present, std::size_t copies,
                                          const std::vector<ServerId>& avoid, std::size_t needed,
                                          std::map<ServerId, std::uint32_t> streams) {
  std::vector<Candidate> candidates, avoided, in_reserve, impaired, site;
  PlacementWish wish;
  wish.room = settings_.room;
  const WallMs time = state_.time_at(now());
  const bool new_chunk = present.empty() && avoid.empty();
  for (const auto& [id, server] : servers_.all()) {
    auto known = state_.servers().find(id);
    if (known == state_.servers().end()) continue;
    const SpaceAccount account = server.account();
    Candidate candidate{id, known->second.rack, server.capacity, account.now.free, server.recent, streams[id]};
    if (new_chunk && !state_.directives().drains(id)) site.push_back(candidate);
    if (std::find(present.begin(), present.end(), id) != present.end()) {
      if (!state_.directives().drains(id)) wish.present.push_back(candidate);  // its rack will be free
    } else if (servers_.up(id, now()) && std::find(avoid.begin(), avoid.end(), id) == avoid.end() &&
               !state_.directives().spared(id, time) && server.fits_on_a_disk(settings_.room)) {
      const bool roomy = server.space.takes_replicas(now());
      const bool is_short = account.spare_now() < settings_.room;
      const bool is_sparing =
          (is_short && repair_waits_ && !MUTANT("repair_ignores_reserve")) || (!roomy && !new_chunk);
      const bool is_avoided = is_short || !roomy || servers_.avoided(id, now());
      std::vector<Candidate>& usual = is_sparing ? in_reserve : is_avoided ? avoided : candidates;
      (servers_.impaired().contains(id, now()) ? impaired : usual).push_back(std::move(candidate));
    }
  }
  std::vector<ServerId> chosen;
  if (new_chunk) {
    Copysets& sets = copysets_.try_emplace(copies, copies).first->second;
    sets.update(site);
    chosen = sets.choose(candidates, wish.room, endpoint_.random());
    if (!chosen.empty()) return chosen;
  }
  const auto take = [&](const std::vector<Candidate>& from, std::size_t up_to) {
    wish.copies = up_to - std::min(up_to, chosen.size());
    for (const ServerId server : place(from, wish, endpoint_.random())) {
      chosen.push_back(server);
      wish.present.push_back(*std::ranges::find(from, server, &Candidate::server));
    }
  };
  take(candidates, copies);
  take(avoided, copies);  // a server that comes and goes, or is somewhat slow, is better than none
  const std::size_t least =
      std::min(copies, std::max({needed, ImpairedServers::kMembersLeast, present.size()}) - present.size());
  wish.emptiest_first = true;
  take(in_reserve, least);
  wish.emptiest_first = false;
  take(impaired, least);
  return chosen;
}

}  // namespace gfs::master
