#include "master/cluster/repair/garbage_planner.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/mutant.h"
#include "master/cluster/repair/located_chunks.h"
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
  std::size_t reported = 0, lost = 0;
  for (const auto& [id, known] : state_.servers()) {
    const Server* server = servers_.find(id);
    if (server != nullptr && server->reported) {
      ++reported;
    } else if (state_.presence(id) != Presence::heard) {
      ++lost;
    }
  }
  // A dead machine must not stop the purges on which writers depend, as long as most servers vouch for this log.
  const std::size_t awaited = state_.servers().size() - (2 * reported > state_.servers().size() ? lost : 0);
  if (reported == 0 && !state_.servers().empty()) return "no server has reported since the master started";
  if (now - started_ < kYoung && reported * 100 < awaited * 95) {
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
                                           const bus::ListHeld::Reply& page, Instant now, bool with_refused) {
  Searched& searched = searched_[server];
  if (asked.after.value == 0) searched.left_out = 0;
  Found found;
  found.through = asked.after;
  const bool late = page.followed_ms >= to_ms(orphans_kept_), is_pressed = hurries(server);
  std::vector<Due> due;
  for (const bus::ListHeld::Held& held : page.chunks) {
    if (held.handle <= found.through) break;  // the page is inconsistent from here on
    erase_between(searched, found.through, held.handle);
    found.through = held.handle;
    note_if_unknown(searched, held);
    const std::optional<Due> one = examine(server, held, late, now);
    if (!one || (one->refused && !with_refused)) continue;
    due.push_back(*one);
    if (is_pressed) continue;
    found.due.push_back(one->item);
    if (found.due.size() == kOrderMax) return found;
  }
  if (is_pressed) found.due = largest_first(searched, std::move(due));
  if (page.last) {
    erase_between(searched, found.through, ChunkHandle{UINT64_MAX});
    searched.unlisted = searched.left_out;
    searched.is_complete = true;
  }
  return found;
}

void GarbagePlanner::note_if_unknown(Searched& searched, const bus::ListHeld::Held& held) const {
  // An earlier leader may have prepared it. It becomes ordinary garbage with the next allocation.
  const bool is_prepared = held.length == 0 && held.handle.value <= state_.last_handle().value + kHandlesAhead;
  if (!is_unknown(held.handle) || is_prepared) {
    searched.unknown.erase(held.handle);
  } else if (searched.unknown.size() < kUnknownMax) {
    searched.unknown.insert(held.handle);
  }
}

std::optional<GarbagePlanner::Due> GarbagePlanner::examine(ServerId server, const bus::ListHeld::Held& held, bool late,
                                                           Instant now) {
  Searched& searched = searched_[server];
  auto at = searched.candidates.find(held.handle);
  const bool is_known = at != searched.candidates.end();
  const std::optional<Reason> reason = reason_for(server, held, late || (is_known && at->second.deleted), now);
  if (!reason) {
    if (is_known) erase(searched, at);
    return std::nullopt;
  }
  if (is_known) {
    count(searched, at->second, -1);
  } else if (has_place(searched, held.length, false)) {
    at = searched.candidates.emplace(held.handle, Candidate{}).first;
    searched.unlisted -= std::min(searched.unlisted, held.length);
  } else {
    searched.left_out += held.length;
    return std::nullopt;
  }
  Candidate& candidate = at->second;
  if (!candidate.listed || candidate.reason != *reason || candidate.version != held.version ||
      candidate.fence != held.fence)
    candidate.since = now;
  candidate.reason = *reason;
  candidate.version = held.version;
  candidate.fence = held.fence;
  candidate.length = held.length;
  candidate.listed = true;
  count(searched, candidate, 1);
  const bool is_kept = reason->why == bus::Garbage::orphan && !late && is_of_earlier_epoch(state_.epoch(), held.handle);
  if ((is_kept && !hurries(server)) || now - candidate.since < least_age(server, held.handle)) return std::nullopt;
  return Due{{held.handle, held.version, held.fence, reason->why}, held.length, candidate.refused};
}

// Each replica costs the server several syncs, so many small ones would also delay the large ones on later pages.
std::vector<GarbagePlanner::Item> GarbagePlanner::largest_first(const Searched& searched, std::vector<Due> due) const {
  std::ranges::sort(due, {},
                    [](const Due& one) { return std::tuple(one.refused, UINT64_MAX - one.length, one.item.handle); });
  std::vector<Item> items;
  std::size_t small_left = searched.large > 0 ? kSmallPerOrder : kOrderMax;
  for (const Due& one : due) {
    if (items.size() == kOrderMax) break;
    if (!is_large(one.length) && small_left == 0) continue;
    if (!is_large(one.length)) --small_left;
    items.push_back(one.item);
  }
  return items;
}

bool GarbagePlanner::has_place(const Searched& searched, std::uint64_t length, bool is_kept) const {
  const std::size_t all = searched.candidates.size();
  if (is_kept) return all < kCandidatesMax / 2;
  return all < kCandidatesMax && (is_large(length) || all - searched.large < kCandidatesMax / 2);
}

void GarbagePlanner::expect(ServerId server, ChunkHandle handle, bus::Garbage why, std::uint64_t length) {
  Searched& searched = searched_[server];
  if (searched.candidates.contains(handle)) return;
  const bool is_orphan = why == bus::Garbage::orphan;
  const bool is_kept = is_orphan && is_of_earlier_epoch(state_.epoch(), handle);
  if (!has_place(searched, length, is_kept && !hurries(server))) {
    if (!is_kept) searched.unlisted += length;
    return;
  }
  const Candidate candidate{.reason = {.why = why, .settled = {}}, .length = length, .deleted = is_orphan};
  count(searched, candidate, 1);
  searched.candidates.emplace(handle, candidate);
}

void GarbagePlanner::retract(ServerId server, ChunkHandle handle) {
  Searched& searched = searched_[server];
  const auto found = searched.candidates.find(handle);
  if (found != searched.candidates.end()) erase(searched, found);
}

void GarbagePlanner::measure(ServerId server, ChunkHandle handle, std::uint64_t expected, std::uint64_t length) {
  Searched& searched = searched_[server];
  const auto found = searched.candidates.find(handle);
  if (found == searched.candidates.end()) {  // it had no place
    if (length > expected) expect(server, handle, bus::Garbage::orphan, length - expected);
    return;
  }
  count(searched, found->second, -1);
  found->second.length = length;
  count(searched, found->second, 1);
}

void GarbagePlanner::inherit(ServerId server, std::uint64_t bytes) {
  Searched& searched = searched_[server];
  if (!searched.is_complete) searched.unlisted += bytes - std::min(bytes, searched.bytes);
}

void GarbagePlanner::count(Searched& searched, const Candidate& candidate, int sign) const {
  searched.bytes += sign * candidate.length;
  if (is_large(candidate.length)) searched.large += sign;
  if (!candidate.refused) return;
  searched.refused += sign;
  searched.refused_bytes += sign * candidate.length;
  if (candidate.reason.why == bus::Garbage::orphan) searched.deleted += sign;
}

void GarbagePlanner::erase(Searched& searched, Candidates::iterator at) const {
  count(searched, at->second, -1);
  searched.candidates.erase(at);
}

void GarbagePlanner::erase_between(Searched& searched, ChunkHandle after, ChunkHandle before) const {
  for (auto at = searched.candidates.upper_bound(after); at != searched.candidates.end() && at->first < before;)
    erase(searched, at++);
  searched.unknown.erase(searched.unknown.upper_bound(after), searched.unknown.lower_bound(before));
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
  return {.garbage = searched.candidates.size(),
          .refused = searched.refused,
          .deleted = searched.deleted,
          .unknown = searched.unknown.size(),
          .bytes = searched.bytes + searched.unlisted,
          .refused_bytes = searched.refused_bytes};
}

}  // namespace gfs::master
