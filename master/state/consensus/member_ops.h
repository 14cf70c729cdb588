// Ops on the members of the Raft group (op_traits.h).
#pragma once

#include "bus/messages/cluster/masters.h"
#include "master/state/op_traits.h"

namespace gfs::master {

// Sets the masters of the group (bus::MasterInfo). Voters come and go one at a time.
struct SetMastersOp {
  static constexpr OpTraits traits{"set_masters"};
  std::vector<bus::MasterInfo> masters;
  GFS_FIELDS(masters);
};
Decision apply_op(StateUpdate& update, const SetMastersOp& op);

}  // namespace gfs::master
