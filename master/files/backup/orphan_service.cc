#include "master/files/backup/orphan_service.h"

#include <algorithm>

#include "base/check.h"
#include "base/log.h"
#include "bus/messages/cluster/garbage_collection.h"
#include "master/files/backup/for_admins.h"
#include "master/state/epoch.h"

namespace gfs::master {

namespace {

constexpr std::uint32_t kPage = 4096;
constexpr std::size_t kDropMax = 64;

}  // namespace

void OrphanService::serve(bus::Endpoint& endpoint) {
  endpoint_ = &endpoint;
  endpoint.serve<&OrphanService::list>(*this);
  endpoint.serve<&OrphanService::drop>(*this);
}

bool OrphanService::is_orphan(ChunkHandle handle) const {
  return is_of_earlier_epoch(state_.epoch(), handle) && !state_.chunks().has(handle);
}

bool OrphanService::is_nameless(ChunkHandle handle) const {
  if (is_orphan(handle)) return true;
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  return is_of_earlier_epoch(state_.epoch(), handle) && chunk && state_.names().is_unfinished(chunk->inode);
}

Result<bus::Peer> OrphanService::reach(ServerId id) const {
  if (!state_.servers().contains(id)) return fail(Code::not_found, "server {} is not known", id);
  if (!servers_.up(id, endpoint_->executor().now()))
    return fail(Code::unavailable, "server {} is not sending heartbeats", id);
  return bus::Peer::on(servers_.find(id)->route);
}

Task<bus::ListOrphans::Reply> OrphanService::list(bus::ListOrphans ask, bus::Caller caller) {
  co_await check_admin(state_.keys(), caller);
  bus::Peer server = co_await reach(ask.server);
  bus::ListOrphans::Reply reply;
  reply.through = ask.after;
  if (state_.epoch() == 1) co_return reply;
  bus::ListHeld question{ask.after, kPage};
  const bus::ListHeld::Reply page = co_await endpoint_->call(std::move(server), std::move(question));
  for (const bus::ListHeld::Held& held : page.chunks) {
    if (held.handle <= reply.through)
      co_await fail(Code::malformed, "server {}: its pages do not go forward", ask.server);
    reply.through = held.handle;
    if (held.version.value > 0 && is_nameless(held.handle))
      reply.orphans.push_back({held.handle, held.version, held.fence, held.length});
  }
  // Handles of this epoch come after all others.
  reply.last = page.last || page.chunks.empty() || !is_of_earlier_epoch(state_.epoch(), reply.through);
  if (page.followed_ms >= 0) reply.left_ms = std::max<std::int64_t>(0, to_ms(kept_) - page.followed_ms);
  co_return reply;
}

Task<bus::DropOrphans::Reply> OrphanService::drop(bus::DropOrphans ask, bus::Caller caller) {
  co_await check_admin(state_.keys(), caller);
  if (ask.orphans.size() > kDropMax)
    co_await fail(Code::invalid_argument, "{} chunks: at most {} in one order", ask.orphans.size(), kDropMax);
  bus::Peer server = co_await reach(ask.server);
  bus::CollectChunks order{.items = {}, .index = state_.index(), .ordered = true};
  for (const bus::ListOrphans::Orphan& one : ask.orphans) {
    if (is_orphan(one.handle)) order.items.push_back({one.handle, one.version, one.fence, bus::Garbage::orphan});
  }
  bus::DropOrphans::Reply reply;
  reply.kept = static_cast<std::uint32_t>(ask.orphans.size() - order.items.size());
  if (order.items.empty()) co_return reply;
  for (const auto& item : order.items) CHECK(!state_.chunks().has(item.handle), "no file has a chunk that is dropped");
  const bus::CollectChunks::Reply done = co_await endpoint_->call(std::move(server), std::move(order));
  for (const bus::CollectChunks::Done one : done.done) {
    using Done = bus::CollectChunks::Done;
    one == Done::quarantined || one == Done::gone ? ++reply.dropped : ++reply.kept;
  }
  log::info("orphans_dropped", {{"server", ask.server}, {"chunks", reply.dropped}});
  co_return reply;
}

}  // namespace gfs::master
