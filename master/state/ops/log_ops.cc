#include "master/state/ops/log_ops.h"

#include <algorithm>

#include "master/state/state_update.h"

namespace gfs::master {

Result<> precheck(const MasterState&, const SetLevelOp& op) {
  if (is_known_level(op.level)) return {};
  return fail(Code::invalid_argument, "level {} is unknown: this program writes up to {}", op.level, kLevel);
}

Decision apply_op(StateUpdate& update, const SetLevelOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  update.tables.level = std::max(update.tables.level, op.level);
  return {};
}

std::optional<Decision> already_done(const MasterState& state, const CloseClientOp& op) {
  return state.sessions().knows(op.client) ? std::nullopt : std::optional(Decision());
}

Decision apply_op(StateUpdate& update, const CloseClientOp& op) {
  update.tables.sessions.close(op.client);
  return {};
}

}  // namespace gfs::master
