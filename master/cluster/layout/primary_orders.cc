#include "master/cluster/layout/primary_orders.h"

#include <algorithm>

#include "base/mutant.h"
#include "master/cluster/layout/newer_replicas.h"

namespace gfs::master {

namespace {

constexpr Duration kOrderTime = 5s;
constexpr Duration kCopyingOrderTime = 30s;  // a whole chunk may have to be copied first
constexpr Duration kReleaseTime = 1s, kSettleTime = 5s;

}  // namespace

Task<bus::Configure::Reply> PrimaryOrders::configure(ChunkHandle handle, Chunk chunk, bool frozen) {
  if (state_.restored().chosen().contains(handle)) {
    for (const ServerId member : chunk.configuration.members)
      co_await keep_newer_replica(state_, servers_, endpoint_, member, handle);
  }
  const Server* primary = servers_.find(chunk.configuration.primary);
  if (primary == nullptr || !primary->registered()) {
    co_await fail(Code::unavailable, "chunk {} version {}: its primary, server {}, has not registered yet", handle,
                  chunk.configuration.version, chunk.configuration.primary);
  }
  const Configuration& configuration = chunk.configuration;
  const bool copies = !configuration.joining.empty() || health_.any_in_doubt(handle, configuration);
  bus::Configure ask = order_for(handle, chunk);
  ask.frozen = frozen;
  bus::CallOptions options;
  options.deadline = copies ? kCopyingOrderTime : kOrderTime;
  bus::Peer peer = bus::Peer::on(primary->route);
  co_return co_await endpoint_.call(std::move(peer), std::move(ask), options);
}

Task<> PrimaryOrders::release(ServerId id, ChunkHandle handle, Version version, bool settle) {
  const Server* server = servers_.find(id);
  if (server == nullptr || !server->registered())
    co_await fail(Code::unavailable, "server {} has not registered yet", id);
  bus::ReleaseChunk ask{handle, version, settle};
  bus::CallOptions options;
  options.deadline = settle ? kSettleTime : kReleaseTime;
  bus::Peer peer = bus::Peer::on(server->route);
  (void)co_await endpoint_.call(std::move(peer), std::move(ask), options);
}

Duration PrimaryOrders::session_left(ServerId id) const {
  const std::optional<Instant> answered = servers_.answered_last(id);
  if (!answered) return {};
  // Clocks may drift, and the last answer may still be on its way. A server that said goodbye may still be stopping.
  const Instant over = *answered + lease_ + lease_ / 50 + 1s;
  return std::max<Duration>(over - endpoint_.executor().now(), Duration{});
}

bus::Configure PrimaryOrders::order_for(ChunkHandle handle, const Chunk& chunk) {
  const Configuration& configuration = chunk.configuration;
  bus::Configure order;
  order.handle = handle;
  order.version = configuration.version;
  for (ServerId server : configuration.members) order.members.push_back(health_.member(server));
  order.virgin = configuration.unwritten;
  if (!MUTANT("forget_joining")) order.joining = configuration.joining;
  order.salvage = configuration.salvage;
  order.ack = configuration.ack;
  order.index = chunk.index;
  const Inode* file = state_.names().inode(chunk.inode);
  // After a restore, the size may be from before a truncation.
  const bool size_is_current = state_.epoch() == 1 || state_.epoch_confirmed();
  if (file != nullptr && size_is_current) order.synced = state_.synced_length(*file, chunk);
  const Instant now = endpoint_.executor().now();
  borrowed_.forget_if_old(now);
  if (file == nullptr && size_is_current && order.salvage) order.synced = borrowed_.of(state_, handle, now);
  if (file == nullptr || !file->appends) return order;  // only files that take appends have sealed chunks
  order.before = state_.chunks().sealed_before(chunk.inode, chunk.index);
  const std::optional<Chunk> before = state_.chunks().find(order.before);
  if (!before) return order;
  order.before_version = before->configuration.version;
  for (ServerId server : before->configuration.members) {
    if (health_.counts(server, order.before, before->configuration))
      order.before_members.push_back(health_.member(server));
  }
  return order;
}

}  // namespace gfs::master
