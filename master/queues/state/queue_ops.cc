#include "master/queues/state/queue_ops.h"

#include "master/state/state_update.h"

namespace gfs::master {

std::uint32_t needed_level(const TakeRecordsOp& op) { return !op.settled.empty() || op.tries > 1 ? 2 : 1; }

Result<> precheck(const MasterState& state, const TakeRecordsOp& op) {
  Result<> named = ConsumerGroups::check(op.group, op.range);
  return named ? state.check_file(op.inode) : std::move(named);
}

Decision apply_op(StateUpdate& update, const TakeRecordsOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  update.tables.groups.settle(op.inode, op.group, op.member, op.done);
  update.tables.groups.settle(op.inode, op.group, {op.settled, op.member, op.until}, update.now);
  Result<> taken;
  if (op.range.from == op.range.to) {
    taken = update.tables.groups.make(op.inode, op.group, update.state.index(),
                                      [&](InodeId inode) { return update.state.check_file(inode).has_value(); });
  } else {
    taken = update.tables.groups.take(op.inode, op.group, {op.range, op.member, op.until, op.tries}, op.generation,
                                      update.now);
  }
  return taken ? Decision() : refusal(std::move(taken).error());
}

Result<> precheck(const MasterState& state, const RemoveGroupOp& op) {
  if (state.groups().find(op.inode, op.group) != nullptr) return {};
  return fail(Code::not_found, "file {} has no group {}", op.inode, op.group);
}

Decision apply_op(StateUpdate& update, const RemoveGroupOp& op) {
  Result<> there = precheck(update.state, op);
  if (!there) return refusal(std::move(there).error());
  update.tables.groups.remove(op.inode, op.group);
  return {};
}

}  // namespace gfs::master
