// The masters of the group as the algorithm needs them (master/state/consensus/members.h). Pure.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "bus/messages/cluster/masters.h"
#include "master/state/consensus/members.h"

namespace gfs::master {

raft::Members members_of(const std::vector<bus::MasterInfo>& masters);
// Returns nullopt if the entry is not a SetMastersOp. May fail with malformed.
Result<std::optional<raft::Members>> members_set_by(std::string_view entry);

}  // namespace gfs::master
