#include "master/cluster/layout/newer_replicas.h"

#include "base/log.h"
#include "base/probe.h"
#include "bus/messages/cluster/chunkserver_master.h"
#include "bus/messages/cluster/garbage_collection.h"
#include "master/state/epoch.h"

namespace gfs::master {

namespace {

constexpr Duration kNewerCopyTime = 30s;

// The handle stays in its epoch, far above all that were given out. Late servers may hold different versions.
ChunkHandle orphan_for(ChunkHandle handle, Version version) {
  constexpr int kShift = 40;
  constexpr std::uint64_t kMark = 0x80;
  return {handle.value | (kMark | version.value % kMark) << kShift};
}

// A server can become a member before its report has arrived. Returns 0 if it has no replica, or does not answer.
Task<Version> version_held(const ServerTable& servers, bus::Endpoint& endpoint, ServerId id, ChunkHandle handle) {
  if (const Held* held = servers.held(id, handle)) co_return held->version;
  const Server* server = servers.find(id);
  if (server == nullptr || !server->registered() || server->reported) co_return Version{};
  const bus::ListHeld ask{ChunkHandle{handle.value - 1}, 1};
  const Result<bus::ListHeld::Reply> page = co_await endpoint.call(bus::Peer::on(server->route), ask).outcome();
  const bool has_it = page && !page->chunks.empty() && page->chunks.front().handle == handle;
  co_return has_it ? page->chunks.front().version : Version{};
}

}  // namespace

bool is_newer_than_chosen(const MasterState& state, ChunkHandle handle, Version held) {
  const auto chosen = state.restored().chosen().find(handle);
  return chosen != state.restored().chosen().end() && held > chosen->second &&
         !is_of_epoch(state.epoch(), handle, held);
}

Task<> keep_newer_replica(const MasterState& state, const ServerTable& servers, bus::Endpoint& endpoint,
                          ServerId server, ChunkHandle handle) {
  if (!state.restored().chosen().contains(handle)) co_return;
  bus::CopyChunk ask;
  ask.source = handle;
  ask.version = co_await version_held(servers, endpoint, server, handle);
  if (!is_newer_than_chosen(state, handle, ask.version) || !servers.up(server, endpoint.executor().now())) co_return;
  ask.handle = orphan_for(handle, ask.version);
  bus::CallOptions options;
  options.deadline = kNewerCopyTime;
  bus::Peer peer = bus::Peer::on(servers.find(server)->route);
  const Result<bus::CopyChunk::Reply> copied = co_await endpoint.call(std::move(peer), ask, options).outcome();
  if (copied) {
    PROBE("a newer replica was kept as an orphan");
    log::warn("newer_replica_kept", {{"chunk", handle}, {"orphan", ask.handle}, {"server", server}});
  } else if (copied.error().outcome() == Outcome::may_have_happened || copied.error().code == Code::overloaded) {
    co_await fail(Code::cancelled, "chunk {}: server {} is still copying its newer replica", handle, server);
  } else if (copied.error().code != Code::stale_version) {
    log::error("newer_replica_not_kept", {{"chunk", handle}, {"server", server}, {"why", copied.error().text()}});
  }
}

}  // namespace gfs::master
