#include "master/state/ops/cursor_ops.h"

#include <algorithm>

#include "master/state/event_builder.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

void apply_report(CursorStatus& status, const SetCursorOp::Report& report, const StateUpdate& update) {
  const bool watched = status.due > 0;
  if (report.due >= 0) status.due = report.due;
  // A consumer that restarts sets its due time again, which must not hide that it is behind.
  if (report.caught_up || (status.due > 0 && !watched)) status.caught_up = update.now;
  if (report.allow) status.allowed = std::max(update.shown, status.allowed + 1);
  if (report.has_note) status.note = report.note;
}

}  // namespace

Result<> precheck(const MasterState& state, const SetCursorOp& op) {
  Result<> possible = state.cursors().check(op.name, op.advance);
  if (possible) possible = state.cursors().check_scope(op.name, op.report.scope);
  return possible ? state.cursors().check_path(op.name, op.path) : std::move(possible);
}

Decision apply_op(StateUpdate& update, const SetCursorOp& op) {
  Result<> possible = precheck(update.state, op);
  if (!possible) return refusal(std::move(possible).error());
  const Cursor* before = update.tables.cursors.find(op.name);
  Cursor cursor{op.at, update.shown, before != nullptr ? before->status : CursorStatus{.scope = op.report.scope}};
  cursor.path = op.path.empty() && op.advance && before != nullptr ? before->path : op.path;
  apply_report(cursor.status, op.report, update);
  Result<> set = update.tables.cursors.set(op.name, std::move(cursor), op.advance);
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
  update.tables.work.forget(WorkSubject::cursor(op.name));
  return {};
}

void report(EventBuilder& events, const RemoveCursorOp& op, const Decision&) {
  events.add_for_audit("cursor.removed", {}, op.name);
}

}  // namespace gfs::master
