// Ops on the cursors of event consumers (op_traits.h).
#pragma once

#include "bus/messages/events.h"
#include "master/state/op_traits.h"

namespace gfs::master {

// Sets the named position of an event consumer. `advance`: only forwards, and only if the cursor exists.
struct SetCursorOp {
  static constexpr OpTraits traits{"set_cursor", 1};
  std::string name;
  bus::EventPosition at;
  bool advance = false;
  GFS_FIELDS(name, at, advance);
};
Result<> precheck(const MasterState& state, const SetCursorOp& op);
Decision apply_op(StateUpdate& update, const SetCursorOp& op);

struct RemoveCursorOp {
  static constexpr OpTraits traits{"remove_cursor", 1};
  std::string name;
  GFS_FIELDS(name);
};
Result<> precheck(const MasterState& state, const RemoveCursorOp& op);
Decision apply_op(StateUpdate& update, const RemoveCursorOp& op);

}  // namespace gfs::master
