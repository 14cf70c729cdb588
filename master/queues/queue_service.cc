#include "master/queues/queue_service.h"

#include <algorithm>

namespace gfs::master {

namespace {

constexpr std::size_t kSettledMax = 1024;
constexpr std::uint32_t kLeaseMin = 100, kLeaseMax = 3'600'000;

}  // namespace

void QueueService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&QueueService::take>(*this);
  endpoint.serve<&QueueService::list>(*this);
  endpoint.serve<&QueueService::remove>(*this);
}

Task<bus::TakeRecords::Reply> QueueService::take(bus::TakeRecords ask, bus::Caller caller) {
  if (ask.lease_ms < kLeaseMin || ask.lease_ms > kLeaseMax)
    co_await fail(Code::invalid_argument, "a lease of {} ms: it lasts from {} ms to an hour", ask.lease_ms, kLeaseMin);
  if (ask.done.size() > ConsumerGroups::kTakenMax)
    co_await fail(Code::too_large, "{} finished ranges: at most {} are possible at once", ask.done.size(),
                  ConsumerGroups::kTakenMax);
  if (ask.settled.size() > kSettledMax)
    co_await fail(Code::too_large, "{} parts of ranges: at most {} are possible at once", ask.settled.size(),
                  kSettledMax);
  const bool only_looks = ask.done.empty() && ask.settled.empty() && ask.range.from == ask.range.to;
  if (only_looks && state_.groups().find(ask.inode, ask.group) != nullptr) co_return see(ask);
  TakeRecordsOp op{ask.inode, ask.group, ask.member, ask.done, ask.range, 0, ask.generation, ask.settled, ask.tries};
  const std::uint32_t digest = digest_of(op);
  op.until = journal_.now() + ask.lease_ms;
  Result<Decision> taken = co_await journal_.commit(std::move(op), caller.request, digest, caller.index).outcome();
  if (!taken && taken.error().code != Code::conflict) co_await fail(std::move(taken));
  co_return see(ask);
}

// Whether the member has the range follows from the state, not from the decision: the request may repeat one from
// before its lease ended.
bus::TakeRecords::Reply QueueService::see(const bus::TakeRecords& ask) const {
  bus::TakeRecords::Reply reply;
  reply.tries = 0;
  const ConsumerGroup* group = state_.groups().find(ask.inode, ask.group);
  if (group == nullptr) return reply;  // removed meanwhile
  reply.frontier = group->frontier;
  reply.generation = group->generation;
  const WallMs now = journal_.now();
  for (const TakenRange& one : group->taken) {
    if (one.range == ask.range && one.member == ask.member && one.until > now) {
      reply.taken = true;
      reply.tries = one.tries;
    }
    if (one.until <= now && reply.again.to == 0) reply.again = one.range;
    if (one.until <= now || one.member == ask.member) continue;
    const auto left = static_cast<std::uint64_t>(one.until - now);
    reply.over_ms = reply.over_ms == 0 ? left : std::min(reply.over_ms, left);
  }
  if (!state_.has_level(2)) reply.tries = -1;  // no jobs: the program before could not read what they need
  return reply;
}

Task<bus::ListGroups::Reply> QueueService::list(bus::ListGroups, bus::Caller) {
  bus::ListGroups::Reply reply;
  for (const auto& [key, group] : state_.groups().all()) {
    reply.groups.push_back({key.first, state_.names().path_of(key.first), key.second, group.frontier,
                            static_cast<std::uint32_t>(group.taken.size())});
  }
  co_return reply;
}

Task<bus::Done> QueueService::remove(bus::RemoveGroup ask, bus::Caller caller) {
  RemoveGroupOp op{ask.inode, std::move(ask.group)};
  (void)co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  co_return bus::Done{};
}

}  // namespace gfs::master
