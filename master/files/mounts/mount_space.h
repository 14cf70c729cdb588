// Computes what `df` shows for a directory of a mount.
//
// Pure.
#pragma once

#include <cstdint>

#include "bus/messages/client/mount.h"
#include "master/cluster/servers/server_table.h"
#include "master/cluster/space/space_outlook.h"
#include "master/state/state.h"

namespace gfs::master {

// `replicas`: the cluster's default.
bus::MountLook::Space space_for(const MasterState& state, SpaceOutlook& outlook, InodeId directory,
                                std::uint32_t replicas, Instant now);

// Sets `room` in the record of a file. It is 0 while too few servers have space for a new chunk.
void add_room(bus::InodeRecord& record, const MasterState& state, const ServerTable& servers, Instant now);

}  // namespace gfs::master
