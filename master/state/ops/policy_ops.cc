#include "master/state/ops/policy_ops.h"

#include <set>

#include "master/state/event_builder.h"
#include "master/state/namespace/rules.h"
#include "master/state/state_update.h"

namespace gfs::master {

Result<> precheck(const MasterState& state, const SetPolicyOp& op) { return state.names().check_exists(op.path); }

Decision apply_op(StateUpdate& update, const SetPolicyOp& op) {
  Result<InodeId> file = update.names.find(op.path);
  if (!file) return refusal(std::move(file).error());
  Result<> there = update.state.check_changeable_file(*file);
  if (!there) return refusal(std::move(there).error());
  Inode* inode = update.names.change(*file);
  inode->ack = op.ack;
  inode->touch(update.shown);
  Decision decision;
  decision.info = update.state.info(*file, {});
  return decision;
}

void report(EventBuilder& events, const SetPolicyOp& op, const Decision& decision) {
  bus::Event& event = events.add("policy.changed");
  event.path = op.path;
  event.inode = decision.info.inode;
  event.reason = op.ack == bus::AckMode::primary ? "ack primary" : "ack all";
}

Result<> precheck(const MasterState& state, const SetDirectoryPolicyOp& op) {
  return state.names().check_exists(op.path);
}

Decision apply_op(StateUpdate& update, const SetDirectoryPolicyOp& op) {
  Result<InodeId> directory = update.names.find(op.path);
  if (!directory) return refusal(std::move(directory).error());
  // The directory of all snapshots may have quotas.
  if (*directory != update.names.snapshots().directory()) {
    Result<> changeable = update.names.check_changeable(*directory);
    if (!changeable) return refusal(std::move(changeable).error());
  }
  Result<> changed = change_policy(update.names, *directory, op.policy);
  if (!changed) return refusal(std::move(changed).error());
  return {};
}

void report(EventBuilder& events, const SetDirectoryPolicyOp& op, const Decision&) {
  bus::Event& event = events.add("policy.changed");
  event.path = op.path;
  event.inode = events.find(op.path);
}

Decision apply_op(StateUpdate& update, const SetReplicasOp& op) {
  Result<InodeId> file = update.names.find(op.path);
  if (!file) return refusal(std::move(file).error());
  Result<> there = update.state.check_changeable_file(*file);
  if (!there) return refusal(std::move(there).error());
  if (*file != op.inode)
    return refusal(Code::conflict, fmt::format("{} was replaced by another file meanwhile", op.path));
  update.names.change(op.inode)->replicas = static_cast<std::uint8_t>(op.replicas);
  for (ChunkHandle handle : update.chunks.range(op.inode, op.first, op.count)) {
    const Chunk chunk = *update.chunks.find(handle);
    // Other files that share it may still want more replicas. SharedGoals finds out.
    if (chunk.references == 1 || chunk.goal < op.replicas) update.chunks.set_goal(handle, op.replicas);
  }
  Decision decision;
  decision.info = update.state.info(op.inode, {});
  return decision;
}

void remember(EventBuilder& events, const SetReplicasOp& op) {
  const Inode* file = events.state().names().inode(op.inode);
  if (file != nullptr) events.earlier().value = file->replicas;
}

void report(EventBuilder& events, const SetReplicasOp& op, const Decision&) {
  if (events.earlier().value == op.replicas) return;  // a later step of the same change
  bus::Event& event = events.add("policy.changed");
  event.path = op.path;
  event.inode = op.inode;
  event.replicas = op.replicas;
}

Decision apply_op(StateUpdate& update, const SetSharedGoalsOp& op) {
  for (const auto& [handle, files] : op.chunks) {
    const std::optional<Chunk> chunk = update.chunks.find(handle);
    if (!chunk) continue;
    std::set<InodeId> sharers;
    std::uint32_t goal = 1;
    for (const InodeId file : files) {
      if (update.chunks.at(file, chunk->index) != handle) continue;
      sharers.insert(file);
      goal = std::max<std::uint32_t>(goal, update.names.inode(file)->replicas);
    }
    if (sharers.size() == chunk->references) update.chunks.set_goal(handle, goal);
  }
  return {};
}

}  // namespace gfs::master
