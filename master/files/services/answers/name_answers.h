// Answers to questions about names. They need only a state, so masters and shadows give the same ones. Pure.
#pragma once

#include "bus/messages/client/inode.h"
#include "bus/messages/client/master.h"
#include "bus/messages/client/trash.h"
#include "master/state/state.h"

namespace gfs::master {

Result<bus::FileInfo> answer(const MasterState& state, bus::Stat ask);
Result<bus::Exists::Reply> answer(const MasterState& state, const bus::Exists& ask);
Result<bus::List::Reply> answer(const MasterState& state, bus::List ask);
Result<bus::ListGaps::Reply> answer(const MasterState& state, const bus::ListGaps& ask);
bus::ListGaps::Reply gaps_of(const MasterState& state, InodeId inode, std::uint64_t from);
bus::ListTrash::Reply answer(const MasterState& state, const bus::ListTrash& ask, WallMs now);

}  // namespace gfs::master
