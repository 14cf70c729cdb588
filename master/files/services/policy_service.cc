#include "master/files/services/policy_service.h"

#include <algorithm>

#include "base/after_effects.h"
#include "master/state/expiry/expirable.h"
#include "master/state/namespace/rules.h"

namespace gfs::master {

namespace {

constexpr int kRoundsMax = 10;

}  // namespace

using bus::Policy;

void PolicyService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&PolicyService::set_policy>(*this);
  endpoint.serve<&PolicyService::set_directory_policy>(*this);
  endpoint.serve<&PolicyService::get_policy>(*this);
  endpoint.serve<&PolicyService::set_replicas>(*this);
  endpoint.serve<&PolicyService::set_retention>(*this);
}

Task<bus::FileInfo> PolicyService::set_policy(bus::SetPolicy ask, bus::Caller caller) {
  if (ask.ack != bus::AckMode::all && ask.ack != bus::AckMode::primary)
    co_await fail(Code::invalid_argument, "{} is not an acknowledgement mode", static_cast<int>(ask.ack));
  SetPolicyOp op{ask.path, ask.ack};
  Decision set = co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  set.info.path = std::move(ask.path);
  co_return std::move(set.info);
}

Task<bus::Done> PolicyService::set_directory_policy(bus::SetDirectoryPolicy ask, bus::Caller caller) {
  co_await check_policy(ask.policy);
  SetDirectoryPolicyOp op{std::move(ask.path), ask.policy};
  (void)co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  co_return bus::Done{};
}

Task<bus::FileInfo> PolicyService::set_retention(bus::SetRetention ask, bus::Caller caller) {
  co_await check_rule({ask.age_ms, ask.bytes});
  SetRetentionOp op{ask.path, ask.age_ms, ask.bytes, ask.inherit};
  Decision set = co_await journal_.commit(std::move(op), caller.request, 0, caller.index);
  set.info.path = std::move(ask.path);
  co_return std::move(set.info);
}

Task<bus::GetPolicy::Reply> PolicyService::get_policy(bus::GetPolicy ask, bus::Caller) {
  const Namespace& names = state_.names();
  const InodeId id = co_await names.find(ask.path);
  const Inode& inode = *names.inode(id);
  bus::GetPolicy::Reply reply;
  reply.type = inode.type;
  const bool file = inode.type != FileType::directory;
  reply.effective = effective_policy(names, file ? names.directory_of(id) : id);
  const KeepRule keep = keep_rule(names, id);
  reply.keep_ms = keep.rule.age;
  reply.keep_bytes = keep.rule.bytes;
  if (keep.holder.value != 0) reply.keep_from = names.path_of(keep.holder);
  if (const InodeId holder = expiry_holder(state_, file ? names.directory_of(id) : id); holder.value != 0) {
    reply.expire_ms = state_.expiry().find(holder)->age;
    reply.expire_bytes = state_.expiry().find(holder)->bytes;
    reply.expire_from = names.path_of(holder);
  }
  auto otherwise = [](std::int64_t& rule, std::int64_t value) {
    if (rule == Policy::kInherit) rule = value;
  };
  if (file) {
    reply.effective.replicas = inode.replicas;
    reply.effective.ack = static_cast<std::int64_t>(inode.ack);
    reply.effective.quota_files = reply.effective.quota_bytes = Policy::kInherit;
    reply.files = 1;
    reply.begin = names.retention().begin(id);
    reply.expired_gaps = names.retention().expired_gaps(id);
    reply.bytes = names.whole(id).stored();
  } else {
    if (const Policy* own = names.policies().find(id)) reply.own = *own;
    if (const auto source = state_.work().sources().find(id); source != state_.work().sources().end()) {
      reply.expect_ms = source->second.every;
      reply.silent_ms = journal_.now() - source->second.written;
    }
    const Usage below = names.usage(id);
    reply.files = below.files;
    reply.directories = below.directories;
    reply.bytes = below.stored();
  }
  otherwise(reply.effective.replicas, defaults_.replicas);
  const bool three = reply.effective.replicas >= 3 && state_.servers().size() >= 3;
  otherwise(reply.effective.minimum_for_writing, three ? defaults_.minimum_for_writing : 1);
  otherwise(reply.effective.ack, static_cast<std::int64_t>(bus::AckMode::all));
  otherwise(reply.effective.trash_ms, defaults_.trash);
  if (defaults_.trash == 0) reply.effective.trash_ms = 0;  // no directory can turn the trash on
  co_return reply;
}

// A file with very many chunks is changed in steps. Only the last step has the request's id. A repeat of an interrupted
// request begins again, which has no effect on the finished steps.
Task<bus::FileInfo> PolicyService::set_replicas(bus::SetReplicas ask, bus::Caller caller) {
  if (ask.replicas == 0 || ask.replicas > kReplicasMax)
    co_await fail(Code::invalid_argument, "{} replicas: from 1 to {} are possible", ask.replicas, kReplicasMax);
  SetReplicasOp asked{ask.path, {}, ask.replicas, 0, kChunksPerOp};
  const std::uint32_t digest = digest_of(asked);
  for (int round = 0; round < kRoundsMax; ++round) {
    // If the path does not exist, the op decides so, and the decision is recorded.
    SetReplicasOp op = asked;
    if (Result<InodeId> inode = state_.names().find(ask.path)) op.inode = *inode;
    Result<Decision> set = co_await set_goals(std::move(op), digest, caller).outcome();
    if (!set && set.error().code == Code::conflict) continue;  // another file has the name by now
    Decision done = co_await std::move(set);
    if (replicas_changed_) replicas_changed_(done.info.inode);
    done.info.path = std::move(ask.path);
    co_return std::move(done.info);
  }
  co_return fail(Code::unavailable, "{}: other clients keep replacing this file", ask.path);
}

Task<Decision> PolicyService::set_goals(SetReplicasOp op, std::uint32_t digest, bus::Caller caller) {
  while (true) {
    const bool last = state_.repeated({caller.request, digest, 0}).has_value() ||
                      op.first + std::uint64_t{kChunksPerOp} >= state_.chunks().end(op.inode);
    SetReplicasOp step = op;
    Result<Decision> set = co_await journal_
                               .commit(std::move(step), last ? caller.request : RequestId{}, last ? digest : 0,
                                       last ? caller.index : nullptr)
                               .outcome();
    if (!set && op.first > 0 && set.error().code != Code::conflict)
      co_await fail(after_effects(std::move(set).error(), "its first chunks have the new number of replicas"));
    if (last || !set) co_return std::move(set);
    op.first += kChunksPerOp;
  }
}

}  // namespace gfs::master
