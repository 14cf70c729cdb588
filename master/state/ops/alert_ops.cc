#include "master/state/ops/alert_ops.h"

#include "master/state/state_update.h"

namespace gfs::master {

Decision apply_op(StateUpdate& update, const NoteAlertOp& op) {
  const auto limits = update.rules().has_work_records ? Alerts::Limits::wide : Alerts::Limits::released;
  Result<> noted = update.tables.alerts.note(op, update.now, limits);
  if (noted && op.muted_until > 0) update.tables.deletions.dismiss(op.code);
  return noted ? Decision() : refusal(std::move(noted).error());
}

}  // namespace gfs::master
