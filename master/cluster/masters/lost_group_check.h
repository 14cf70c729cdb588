// The check that --recover-alone makes before it changes anything: is the group really lost?
#pragma once

#include "master/log/consensus/group_survey.h"

namespace gfs::master {

// Returns the log epoch to begin. `keys` may be null.
// refused: the group is still working, or could, or the cluster has continued without this master.
Task<std::uint64_t> check_group_is_lost(bus::Endpoint& endpoint, const MasterState& state, MasterId self,
                                        GroupSurvey::Keys* keys);

}  // namespace gfs::master
