#include "master/state/ops/cursor_ops.h"

#include "master/state/state_update.h"

namespace gfs::master {

Result<> precheck(const MasterState& state, const SetCursorOp& op) {
  return state.cursors().check(op.name, op.advance);
}

Decision apply_op(StateUpdate& update, const SetCursorOp& op) {
  Result<> set = update.tables.cursors.set(op.name, {op.at, update.shown}, op.advance);
  return set ? Decision() : refusal(std::move(set).error());
}

Result<> precheck(const MasterState& state, const RemoveCursorOp& op) {
  if (state.cursors().find(op.name) != nullptr) return {};
  return fail(Code::not_found, "there is no cursor {}", op.name);
}

Decision apply_op(StateUpdate& update, const RemoveCursorOp& op) {
  Result<> there = precheck(update.state, op);
  if (!there) return refusal(std::move(there).error());
  update.tables.cursors.remove(op.name);
  return {};
}

}  // namespace gfs::master
