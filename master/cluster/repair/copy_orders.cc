#include "master/cluster/repair/copy_orders.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/scope_exit.h"
#include "master/cluster/repair/space_census.h"

namespace gfs::master {

namespace {

constexpr Duration kCopyTime = 60s;  // plus twice the time it takes at its speed
constexpr Duration kCopyTimeMax = 1h;
constexpr std::uint64_t kCopiedLittle = 8ull << 20;  // may be left for the time when mutations wait
constexpr std::uint64_t kRateLeast = 64 << 10;

}  // namespace

// Counts a copy while it runs.
class CopyOrders::Counted {
 public:
  Counted(CopyOrders& orders, ChunkHandle handle, Flow flow) : orders_(orders), handle_(handle), flow_(flow) {
    orders_.flows_[handle] = flow;
    ++orders_.into_[flow.target];
    ++orders_.out_of_[flow.source];
  }
  ~Counted() {
    orders_.flows_.erase(handle_);
    if (--orders_.into_[flow_.target] == 0) orders_.into_.erase(flow_.target);
    if (--orders_.out_of_[flow_.source] == 0) orders_.out_of_.erase(flow_.source);
  }
  Counted(const Counted&) = delete;
  Counted& operator=(const Counted&) = delete;

 private:
  CopyOrders& orders_;
  const ChunkHandle handle_;
  const Flow flow_;
};

CopyOrders::Limits CopyOrders::limits() const {
  const RepairRules& rules = state_.directives().repair();
  auto one = [](std::int64_t rule, std::uint64_t otherwise) {
    return rule < 0 ? otherwise : static_cast<std::uint64_t>(rule);
  };
  return {one(rules.per_server, settings_.per_server), one(rules.per_cluster, settings_.per_cluster)};
}

std::uint64_t CopyOrders::rate() const {
  const Limits limits = this->limits();
  std::uint64_t rate = 0;
  auto at_most = [&](std::uint64_t limit, std::size_t share) {
    if (limit == 0) return;
    const std::uint64_t part = std::max<std::uint64_t>(limit / share, kRateLeast);
    rate = rate == 0 ? part : std::min(rate, part);
  };
  at_most(limits.per_server, CopyLimits::kPerServer);
  at_most(limits.per_cluster, at_once());
  return rate;
}

CopyRoom CopyOrders::room() const {
  CopyRoom room;
  room.copies = at_once() - std::min(at_once(), flows_.size());
  if (room.copies == 0) return room;
  for (const auto& [server, _] : servers_.all()) {
    if (!servers_.up(server, now())) continue;
    if (into(server) < CopyLimits::kPerServer) room.targets.insert(server);
    if (out_of(server) < CopyLimits::kPerServer) room.sources.insert(server);
  }
  return room;
}

std::vector<ServerId> CopyOrders::full() const {
  std::vector<ServerId> servers;
  for (const auto& [server, copies] : into_) {
    if (copies >= CopyLimits::kPerServer) servers.push_back(server);
  }
  return servers;
}

std::optional<CopyOrders::Flow> CopyOrders::flow(ChunkHandle handle) const {
  auto found = flows_.find(handle);
  return found == flows_.end() ? std::nullopt : std::optional(found->second);
}

Result<ServerId> CopyOrders::source_for(ChunkHandle handle, const Chunk& chunk, ServerId target) const {
  if (into(target) >= CopyLimits::kPerServer)
    return fail(Code::overloaded, "server {}, which is to take it, is busy with others", target);
  if (flows_.size() >= at_once()) return fail(Code::overloaded, "{} copies are in progress", flows_.size());
  const Configuration& configuration = chunk.configuration;
  struct Load {
    bool damaged;  // its bad blocks are left out: no member has all
    bool failed;   // its disk may be dying
    std::size_t copies;
    bool leads;
    auto operator<=>(const Load&) const = default;
  };
  std::optional<Load> least;
  ServerId source;
  for (ServerId member : configuration.members) {
    const ServerTable::Replica replica = servers_.replica(member, handle, false);
    const bool damaged = replica == ServerTable::Replica::damaged;
    if (!servers_.up(member, now()) || configuration.joins(member) || (replica != ServerTable::Replica::ok && !damaged))
      continue;
    const Load load{damaged, failed_lately(member) || servers_.impaired().contains(member, now()), out_of(member),
                    member == configuration.primary};
    if (least && *least <= load) continue;
    least = load;
    source = member;
  }
  if (!least) return fail(Code::unavailable, "chunk {}: no member can be copied from", handle);
  if (least->copies >= CopyLimits::kPerServer)
    return fail(Code::overloaded, "the members that could be copied from are busy with others");
  return source;
}

Task<bus::CloneChunk::Reply> CopyOrders::clone(ChunkHandle handle, ServerId source, ServerId target) {
  const Server* server = servers_.find(target);
  if (server == nullptr) co_await fail(Code::unavailable, "server {} is no longer known", target);
  bus::CloneChunk ask{handle, health_.member(source), rate()};
  bus::CallOptions options;
  options.deadline = kCopyTime;
  if (ask.rate > 0) {
    const std::uint64_t seconds = 2 * kChunkSize / ask.rate;
    options.deadline = std::min<Duration>(kCopyTimeMax, kCopyTime + std::chrono::seconds(seconds));
  }
  log::info("copy_ordered", {{"chunk", handle}, {"source", source}, {"target", target}, {"rate", ask.rate}});
  decisions_.note(Decided::ordered, handle, target, fmt::format("from server {}", source));
  Counted under_way(*this, handle, {source, target});
  bus::Peer peer = bus::Peer::on(server->route);
  Result<bus::CloneChunk::Reply> reply = co_await endpoint_.call(std::move(peer), std::move(ask), options).outcome();
  if (!reply && reply.error().code != Code::no_space && reply.error().code != Code::read_only) {
    std::erase_if(failed_, [this](const auto& one) { return !failed_lately(one.first); });
    failed_[source] = now();
  }
  if (!reply) co_await fail(std::move(reply));
  copied_bytes_ += reply->copied;
  co_return *reply;
}

Task<std::uint64_t> CopyOrders::copy(ChunkHandle handle, ServerId source, ServerId target) {
  const Instant begun = now();
  const std::uint64_t limit = rate();
  const std::optional<Chunk> chunk = state_.chunks().find(handle);
  const std::uint64_t promised = chunk ? size_of_copy(state_, servers_, handle, *chunk) : 0;
  servers_.begin_copy(target, promised);  // holds space on the target while the copy runs
  const ScopeExit release([&] { servers_.end_copy(target, promised); });
  std::uint64_t bytes = (co_await clone(handle, source, target)).copied;
  if (bytes > kCopiedLittle) bytes += (co_await clone(handle, source, target)).copied;
  if (limit == 0) co_return bytes;
  const Counted resting(*this, handle, {source, target});
  co_await endpoint_.executor().sleep_until(
      begun + std::chrono::nanoseconds(std::min(bytes, kChunkSize) * 1'000'000'000 / limit));
  co_return bytes;
}

}  // namespace gfs::master
