// Answers to questions about snapshots. They need only a state, so masters and shadows give the same ones. Pure.
#pragma once

#include "bus/handler.h"
#include "bus/messages/client/snapshot.h"
#include "master/state/state.h"

namespace gfs::master {

bus::ListSnapshots::Reply answer(const MasterState& state, const bus::ListSnapshots& ask,
                                 const bus::Caller& caller = {});
// Compares both trees in the order of their paths, up to kLookedAtMost names or chunks per call. A directory that
// exists on one side only, or is a file on the other side, is one difference, whatever it contains.
Result<bus::CompareTrees::Reply> answer(const MasterState& state, const bus::CompareTrees& ask);

}  // namespace gfs::master
