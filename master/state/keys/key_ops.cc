#include "master/state/keys/key_ops.h"

#include "master/state/state_update.h"

namespace gfs::master {

Decision apply_op(StateUpdate& update, const ChangeKeysOp& op) {
  Result<> changed = KeyTable::check(op);
  if (changed) changed = update.tables.keys.change(op, update.state.index());
  return changed ? Decision() : refusal(std::move(changed).error());
}

Decision apply_op(StateUpdate& update, const ChangeLimitedKeysOp& op) { return apply_op(update, op.change); }

}  // namespace gfs::master
