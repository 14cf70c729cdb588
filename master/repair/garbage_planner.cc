#include "master/repair/garbage_planner.h"

#include <algorithm>
#include <iterator>

#include "base/mutant.h"
#include "master/repair/located_chunks.h"
#include "master/state/epoch.h"

namespace gfs::master {

namespace {

constexpr std::size_t kUnknownMax = 1024;  // of one server; one is enough to stop everything
constexpr Duration kForgotten = 10min;     // the reports of a server that is not heard any more

}  // namespace

bool GarbagePlanner::is_whole(ChunkHandle handle, const Chunk& chunk, Instant now) const {
  const Configuration& configuration = chunk.configuration;
  if (configuration.settled != configuration.version || configuration.members.size() < chunk.goal) return false;
  return std::ranges::all_of(configuration.members, [&](ServerId member) {
    const Held* held = servers_.held(member, handle);
    return servers_.up(member, now) && held != nullptr && held->version == configuration.version &&
           servers_.replica(member, handle, false) == ServerTable::Replica::ok;
  });
}

bool GarbagePlanner::is_unknown(ChunkHandle handle) const {
  return !is_of_earlier_epoch(state_.epoch(), handle) && handle > state_.last_handle();
}

std::optional<GarbagePlanner::Reason> GarbagePlanner::reason_for(ServerId server, const bus::ListHeld::Held& held,
                                                                 bool late, Instant now) const {
  const std::optional<Chunk> chunk = state_.chunks().find(held.handle);
  if (!chunk) {
    if (in_the_making_ && in_the_making_(held.handle)) return std::nullopt;
    if ((is_of_earlier_epoch(state_.epoch(), held.handle) && !late) || is_unknown(held.handle)) return std::nullopt;
    return Reason{.why = bus::Garbage::orphan, .settled = {}};
  }
  const Configuration& configuration = chunk->configuration;
  if (configuration.has(server)) return std::nullopt;
  const Reason stale{.why = bus::Garbage::stale, .settled = configuration.settled};
  if (MUTANT("collect_former_members")) return stale;
  // A server that may still acknowledge alone may hold data that no other has.
  const bool alone = std::ranges::find(configuration.lone, server) != configuration.lone.end();
  const bool older = held.version < configuration.settled && held.fence <= configuration.version;
  if (!older || alone || !is_whole(held.handle, *chunk, now)) return std::nullopt;
  return stale;
}

bool GarbagePlanner::hurries(ServerId id) const {
  const Server* server = servers_.find(id);
  return server != nullptr && server->space.space().due_from_quarantine() > 0;
}

Duration GarbagePlanner::least_age(ServerId server, ChunkHandle handle) const {
  if (!hurries(server)) return after_;
  const bool unread = located_ && !located_(handle);
  return std::min(after_, unread ? kAfterWhenFull : LocatedChunks::kKept);
}

std::string GarbagePlanner::held_back(Instant now) const {
  std::size_t reported = 0;
  for (const auto& [id, known] : state_.servers()) {
    const Server* server = servers_.find(id);
    if (server != nullptr && server->reported) ++reported;
  }
  if (reported == 0 && !state_.servers().empty()) return "no server has reported since the master started";
  if (now - started_ < kYoung && reported * 100 < state_.servers().size() * 95) {
    return fmt::format("the master has just started: {} of {} servers have reported", reported,
                       state_.servers().size());
  }
  for (const auto& [id, searched] : searched_) {
    const Server* server = servers_.find(id);
    if (searched.unknown.empty() || server == nullptr || server->heard + kForgotten < now) continue;
    return fmt::format("server {} holds chunk {}, which this log has never allocated: the log may be out of date", id,
                       *searched.unknown.begin());
  }
  return {};
}

GarbagePlanner::Found GarbagePlanner::look(ServerId server, const bus::ListHeld& asked,
                                           const bus::ListHeld::Reply& page, Instant now) {
  Searched& searched = searched_[server];
  Found found;
  found.through = asked.after;
  const bool late = page.followed_ms >= to_ms(orphans_kept_);
  // The server no longer holds the candidates between two chunks of the page.
  auto at = searched.candidates.upper_bound(asked.after);
  auto unknown = searched.unknown.upper_bound(asked.after);
  for (const bus::ListHeld::Held& held : page.chunks) {
    if (held.handle <= found.through) break;  // the page is inconsistent from here on
    found.through = held.handle;
    while (at != searched.candidates.end() && at->first < held.handle) erase(searched, at++);
    while (unknown != searched.unknown.end() && *unknown < held.handle) unknown = searched.unknown.erase(unknown);
    const bool known_candidate = at != searched.candidates.end() && at->first == held.handle;
    // An earlier leader may have prepared it. It becomes ordinary garbage with the next allocation.
    const bool is_prepared = held.length == 0 && held.handle.value <= state_.last_handle().value + kHandlesAhead;
    const bool unknown_handle = is_unknown(held.handle) && !is_prepared;
    if (unknown != searched.unknown.end() && *unknown == held.handle) {
      unknown = unknown_handle ? std::next(unknown) : searched.unknown.erase(unknown);
    } else if (unknown_handle && searched.unknown.size() < kUnknownMax) {
      searched.unknown.insert(unknown, held.handle);
    }
    const std::optional<Reason> reason = reason_for(server, held, late, now);
    if (!reason) {
      if (known_candidate) erase(searched, at++);
      continue;
    }
    if (!known_candidate) {
      if (searched.candidates.size() >= kCandidatesMax) continue;
      at = searched.candidates.emplace_hint(at, held.handle, Candidate{});
      at->second.since = now;
    }
    Candidate& candidate = at->second;
    if (known_candidate &&
        (candidate.reason != *reason || candidate.version != held.version || candidate.fence != held.fence)) {
      candidate.since = now;
    }
    count(searched, candidate, -1);
    candidate.reason = *reason;
    count(searched, candidate, 1);
    candidate.version = held.version;
    candidate.fence = held.fence;
    ++at;
    if (now - candidate.since < least_age(server, held.handle)) continue;
    found.due.push_back({held.handle, held.version, held.fence, reason->why});
    if (found.due.size() == kOrderMax) return found;
  }
  if (page.last) {
    while (at != searched.candidates.end()) erase(searched, at++);
    searched.unknown.erase(unknown, searched.unknown.end());
  }
  return found;
}

void GarbagePlanner::count(Searched& searched, const Candidate& candidate, int sign) {
  if (!candidate.refused) return;
  searched.refused += sign;
  if (candidate.reason.why == bus::Garbage::orphan) searched.deleted += sign;
}

void GarbagePlanner::erase(Searched& searched, std::map<ChunkHandle, Candidate>::iterator at) {
  count(searched, at->second, -1);
  searched.candidates.erase(at);
}

void GarbagePlanner::done(ServerId server, const Item& item, bus::CollectChunks::Done done, Instant now) {
  using Done = bus::CollectChunks::Done;
  auto of = searched_.find(server);
  if (of == searched_.end()) return;
  auto found = of->second.candidates.find(item.handle);
  if (found == of->second.candidates.end()) return;
  if (done == Done::quarantined || done == Done::gone) {
    erase(of->second, found);
    return;
  }
  Candidate& candidate = found->second;
  const bool refused = done == Done::refused;
  count(of->second, candidate, -1);
  candidate.refused = refused;
  count(of->second, candidate, 1);
  if (!refused) candidate.since = now;  // the replica is in use or has changed
}

GarbagePlanner::Counts GarbagePlanner::counts(ServerId server) const {
  auto found = searched_.find(server);
  if (found == searched_.end()) return {};
  const Searched& searched = found->second;
  return {searched.candidates.size(), searched.refused, searched.deleted, searched.unknown.size()};
}

}  // namespace gfs::master
