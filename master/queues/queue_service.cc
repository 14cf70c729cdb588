#include "master/queues/queue_service.h"

#include <algorithm>

#include "base/log.h"

namespace gfs::master {

namespace {

constexpr std::size_t kSettledMax = 1024;
constexpr std::uint32_t kLeaseMin = 100, kLeaseMax = 3'600'000;
constexpr Duration kRecoverAgain = 100ms, kRecoverAgainMax = 10s;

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
  co_await state_.check_epoch(ask.epoch);
  const bool only_looks = ask.done.empty() && ask.settled.empty() && ask.range.from == ask.range.to;
  if (only_looks && state_.groups().find(ask.inode, ask.group) != nullptr) co_return see(ask);
  TakeRecordsOp op{ask.inode, ask.group, ask.member, ask.done, ask.range, 0, ask.generation, ask.settled, ask.tries};
  const std::uint32_t digest = digest_of(op);
  const ConsumerGroup* group = state_.groups().find(ask.inode, ask.group);
  const bool is_new = group != nullptr && ask.range.from == group->frontier && ask.range.to > ask.range.from;
  if (is_new && !co_await make_durable(ask)) op.range = {};
  op.until = journal_.now() + ask.lease_ms;
  Result<Decision> taken = co_await journal_.commit(std::move(op), caller.request, digest, caller.index).outcome();
  if (!taken && taken.error().code != Code::conflict) co_await fail(std::move(taken));
  co_return see(ask);
}

Task<bool> QueueService::make_durable(bus::TakeRecords ask) {
  // A sync that is already running may have begun before these records were appended.
  for (int round = 0; round < 2 && is_beyond_size(ask.inode, ask.range.to); ++round)
    co_await syncs_.join(ask.inode, sync(ask.inode)).landing;
  co_return !is_beyond_size(ask.inode, ask.range.to) &&
      (ask.loss_stamp == 0 || state_.loss_stamp(ask.inode) <= ask.loss_stamp);
}

Task<> QueueService::sync(InodeId file) {
  const SetSizeOp op{file, co_await syncer_.sync(file, kChunksMax - 1)};
  if (is_beyond_size(file, op.size)) (void)co_await journal_.commit(op);
}

bool QueueService::is_beyond_size(InodeId file, std::uint64_t offset) const {
  if (MUTANT("queue_taken_before_sync")) return false;
  const Inode* inode = state_.names().inode(file);
  return inode != nullptr && inode->chunks > 0 && offset > inode->size && state_.names().check_changeable(file);
}

Task<> QueueService::recover_groups() {
  for (Duration pause = kRecoverAgain;; pause = std::min(pause + pause / 16, kRecoverAgainMax)) {
    std::vector<Task<>> recoveries;
    for (const auto& [key, group] : state_.groups().all()) {
      if (is_beyond_size(key.first, group.frontier)) recoveries.push_back(recover_group(key));
    }
    if (recoveries.empty()) co_return;
    (void)co_await all_of(std::move(recoveries));
    co_await executor_.sleep(pause);
  }
}

// The loss is logged as a truncation, which every log level has. With `partly` and the largest possible size,
// the op changes neither the size nor a chunk, so producers may append meanwhile.
Task<> QueueService::recover_group(ConsumerGroups::Key key) {
  const InodeId file = key.first;
  co_await syncs_.join(file, sync(file)).landing;
  const ConsumerGroup* group = state_.groups().find(file, key.second);
  if (group == nullptr || !is_beyond_size(file, group->frontier)) co_return;
  const std::uint64_t frontier = group->frontier, size = state_.names().inode(file)->size;
  TruncateOp op;
  op.path = state_.names().path_of(file);
  op.inode = file;
  op.size = state_.size_max();
  op.partly = true;
  (void)co_await journal_.commit(op);
  log::warn("group_rewound", {{"path", op.path}, {"group", key.second}, {"from", frontier}, {"to", size}});
}

// Whether the member has the range follows from the state, not from the decision: the request may repeat one from
// before its lease ended.
bus::TakeRecords::Reply QueueService::see(const bus::TakeRecords& ask) const {
  bus::TakeRecords::Reply reply;
  reply.tries = 0;
  reply.loss_stamp = state_.loss_stamp(ask.inode);
  if (const Inode* file = state_.names().inode(ask.inode)) reply.synced = file->size;
  const ConsumerGroup* group = state_.groups().find(ask.inode, ask.group);
  if (group == nullptr) return reply;  // removed meanwhile
  reply.frontier = group->frontier;
  reply.generation = group->generation;
  const WallMs now = journal_.now();
  for (const TakenRange& one : group->taken) {
    if (one.range == ask.range && one.member == ask.member && one.until > now) {
      reply.taken = true;
      reply.tries = one.tries;
      reply.since_ms = one.since;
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
