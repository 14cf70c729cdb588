// Ops on alerts (op_traits.h).
#pragma once

#include "master/state/op_traits.h"

namespace gfs::master {

// Notes that an operator was told of a health code, or has muted it. Both are the master's time; 0: not any more.
struct NoteAlertOp {
  static constexpr OpTraits traits{"note_alert"};
  std::string code;
  WallMs told = -1, muted_until = -1;  // -1: as before
  GFS_FIELDS(code, told, muted_until);
};
Decision apply_op(StateUpdate& update, const NoteAlertOp& op);

}  // namespace gfs::master
