#include "master/cluster/repair/garbage_collector.h"

#include <algorithm>

#include "base/log.h"
#include "base/probe.h"
#include "base/runtime/chores.h"

namespace gfs::master {

namespace {

constexpr Duration kAskTime = 5s;
constexpr Duration kOrderTime = 30s;
constexpr Duration kAskedAgain = 5s;  // after a server did not answer
constexpr Duration kRefusedPause = 60s, kRefusedPauseWhenFull = 5s;
constexpr Duration kBetweenWalks = 150s;  // at most, and at most a quarter of `after`
constexpr int kStepsWhenFull = 8;         // in a tick

}  // namespace

void GarbageCollector::serve() {
  endpoint_.serve<&GarbageCollector::status>(*this);
  endpoint_.serve<&GarbageCollector::allow>(*this);
  endpoint_.serve<&GarbageCollector::restore>(*this);
  endpoint_.serve<&GarbageCollector::purge>(*this);
}

Task<> GarbageCollector::run() {
  while (true) {
    co_await sleep_for_chore(endpoint_.executor(), kTick);
    const Instant now = endpoint_.executor().now();
    for (const auto& [id, server] : servers_.all()) {
      Walk& walk = walks_[id];
      const Instant due = planner_.hurries(id) ? walk.next_if_full : walk.next;
      if (walk.under_way || now < due || !servers_.up(id, now)) continue;
      walk.under_way = true;
      group_.spawn(look_through(id), [this, id](Result<> result) {
        Walk& walked = walks_[id];
        walked.under_way = false;
        if (result) return;
        walked.next = walked.next_if_full = endpoint_.executor().now() + kAskedAgain;
        log::write_limited(log::Level::warn, "garbage_not_collected", {{"server", id}, {"why", result.error().text()}});
      });
    }
  }
}

Task<> GarbageCollector::look_through(ServerId id) {
  for (int steps = 1;; ++steps) {
    co_await step(id);
    const bool more = walks_[id].at.value != 0 && planner_.hurries(id) && servers_.find(id) != nullptr;
    if (!more || steps == kStepsWhenFull) co_return;
  }
}

Task<> GarbageCollector::step(ServerId id) {
  const bus::ListHeld asked{walks_[id].at, kPage};
  bus::ListHeld ask = asked;
  bus::CallOptions options;
  options.deadline = kAskTime;
  bus::Peer peer = bus::Peer::on(servers_.find(id)->route);
  const bus::ListHeld::Reply page = co_await endpoint_.call(std::move(peer), std::move(ask), options);
  const Instant now = endpoint_.executor().now();
  Walk& walk = walks_[id];
  // A server whose disks fill may have credit for other replicas than those that it has refused.
  const bool hurries = planner_.hurries(id);
  const bool is_paused = now < walk.refused_at + (hurries ? kRefusedPauseWhenFull : kRefusedPause);
  GarbagePlanner::Found found = planner_.look(id, asked, page, now, !(hurries && is_paused));
  tally_.note_listed(id);
  const bool all = page.chunks.empty() || found.through == page.chunks.back().handle;
  if ((all && page.last) || found.through == asked.after) {
    walk.at = {};
    walk.next = now + std::clamp<Duration>(after_ / 4, kTick, kBetweenWalks);
    walk.next_if_full = now;
  } else {
    walk.at = found.through;
  }
  if (found.due.empty() || (is_paused && !hurries)) co_return;
  if (const std::string why = held_back(); !why.empty()) {
    log::write_limited(log::Level::warn, "collection_held_back", {{"why", why}});
    co_return;
  }
  co_await order(id, std::move(found.due), state_.index());
}

Task<> GarbageCollector::order(ServerId id, std::vector<GarbagePlanner::Item> items, std::uint64_t index) {
  bus::CollectChunks ask{items, index};
  bus::CallOptions options;
  options.deadline = kOrderTime;
  const Server* server = servers_.find(id);
  if (server == nullptr) co_return;  // forgotten meanwhile
  bus::Peer peer = bus::Peer::on(server->route);
  const bus::CollectChunks::Reply reply = co_await endpoint_.call(std::move(peer), std::move(ask), options);
  using Done = bus::CollectChunks::Done;
  std::size_t quarantined = 0, refused = 0;
  for (std::size_t i = 0; i < std::min(items.size(), reply.done.size()); ++i) {
    const GarbagePlanner::Item& item = items[i];
    planner_.done(id, item, reply.done[i], endpoint_.executor().now());
    if (reply.done[i] == Done::quarantined) ++quarantined;
    if (reply.done[i] == Done::refused) ++refused;
    if (reply.done[i] != Done::quarantined && reply.done[i] != Done::gone) continue;
    // The server may have become a member meanwhile, with a newer copy.
    const Held* held = servers_.held(id, item.handle);
    if (held != nullptr && held->version <= item.version) servers_.note_missing(id, item.handle);
  }
  tally_.note_collected(id, reply);
  if (quarantined > 0) log::info("garbage_collected", {{"server", id}, {"chunks", quarantined}});
  if (refused == 0) co_return;
  PROBE("a server refused an order above its quarantine limit");
  walks_[id].refused_at = endpoint_.executor().now();
}

GarbagePlanner::Counts GarbageCollector::counts() const {
  GarbagePlanner::Counts sum;
  for (const auto& [id, known] : state_.servers()) {
    const GarbagePlanner::Counts one = planner_.counts(id);
    sum.garbage += one.garbage;
    if (servers_.up(id, endpoint_.executor().now())) {
      sum.refused += one.refused;
      sum.deleted += one.deleted;
    }
    sum.unknown += one.unknown;
  }
  return sum;
}

std::size_t GarbageCollector::count_willing() const {
  return static_cast<std::size_t>(
      std::ranges::count_if(servers_.all(), [this](const auto& one) { return is_willing(one.first); }));
}

Task<bus::CollectionStatus::Reply> GarbageCollector::status(bus::CollectionStatus, bus::Caller) {
  bus::CollectionStatus::Reply reply;
  for (const auto& [id, known] : state_.servers()) {
    const GarbagePlanner::Counts counts = planner_.counts(id);
    bus::CollectionStatus::Server one{.server = id, .address = known.control};
    one.garbage = counts.garbage;
    one.refused = counts.refused;
    one.unknown = counts.unknown;
    if (const Server* server = servers_.find(id)) {
      one.quarantined = server->quarantined;
      one.quarantined_bytes = server->quarantined_bytes;
      if (server->quarantined > 0) {
        one.oldest_ms = std::max<std::int64_t>(0, journal_.now() - server->quarantined_since_ms);
      }
    }
    reply.servers.push_back(std::move(one));
  }
  reply.held_back = held_back();
  co_return reply;
}

Result<std::vector<ServerId>> GarbageCollector::named(ServerId server) const {
  const Instant now = endpoint_.executor().now();
  std::vector<ServerId> out;
  if (!server.nil()) {
    if (!state_.servers().contains(server)) return fail(Code::not_found, "server {} is not known", server);
    if (!servers_.up(server, now)) return fail(Code::unavailable, "server {} is not sending heartbeats", server);
    out.push_back(server);
    return out;
  }
  for (const auto& [id, one] : servers_.all()) {
    if (servers_.up(id, now)) out.push_back(id);
  }
  if (out.empty()) return fail(Code::unavailable, "no server is sending heartbeats");
  return out;
}

template <class M>
Task<typename M::Reply> GarbageCollector::forward(ServerId id, M ask) {
  bus::Peer peer = bus::Peer::on(servers_.find(id)->route);
  ask.server = id;
  co_return co_await endpoint_.call(std::move(peer), std::move(ask));
}

Task<bus::AllowCollection::Reply> GarbageCollector::allow(bus::AllowCollection ask, bus::Caller) {
  const std::vector<ServerId> servers = co_await named(ask.server);
  bus::AllowCollection::Reply reply;
  for (ServerId id : servers) {
    bus::AllowCollection one = ask;
    Result<bus::AllowCollection::Reply> allowed = co_await forward(id, std::move(one)).outcome();
    if (!allowed && !ask.server.nil()) co_await fail(std::move(allowed));
    if (!allowed) continue;
    ++reply.servers;
    Walk& walk = walks_[id];
    walk.refused_at = Instant::min();
    walk.at = {};
    walk.next = {};
  }
  log::info("collection_allowed", {{"servers", reply.servers}, {"up_to", ask.up_to}, {"for_ms", ask.for_ms}});
  co_return reply;
}

Task<bus::RestoreChunk::Reply> GarbageCollector::restore(bus::RestoreChunk ask, bus::Caller) {
  if (ask.server.nil()) co_await fail(Code::invalid_argument, "chunk {}: no server is named", ask.handle);
  const std::vector<ServerId> servers = co_await named(ask.server);
  const ChunkHandle handle = ask.handle;
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  if (chunk && chunk->configuration.has(servers.front())) ask.at_least = chunk->configuration.settled;
  const bus::RestoreChunk::Reply restored = co_await forward(servers.front(), std::move(ask));
  if (state_.chunks().has(handle)) servers_.note(servers.front(), handle, restored.version, restored.length);
  log::info("chunk_restored", {{"chunk", handle}, {"server", servers.front()}, {"version", restored.version}});
  co_return restored;
}

Task<bus::PurgeQuarantine::Reply> GarbageCollector::purge(bus::PurgeQuarantine ask, bus::Caller) {
  const std::vector<ServerId> servers = co_await named(ask.server);
  bus::PurgeQuarantine::Reply reply;
  for (ServerId id : servers) {
    bus::PurgeQuarantine one = ask;
    Result<bus::PurgeQuarantine::Reply> purged = co_await forward(id, std::move(one)).outcome();
    if (!purged && !ask.server.nil()) co_await fail(std::move(purged));
    if (!purged) continue;
    reply.chunks += purged->chunks;
    reply.bytes += purged->bytes;
    reply.more = reply.more || purged->more;
  }
  co_return reply;
}

std::string GarbageCollector::held_back() const {
  if (servers_.any_ahead(endpoint_.executor().now())) return "servers have seen more of the log than this master has";
  return planner_.held_back(endpoint_.executor().now());
}

}  // namespace gfs::master
