// Computes what `df` shows for a directory of a mount.
//
// Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "bus/messages/client/mount.h"
#include "master/servers/server_table.h"
#include "master/state/state.h"

namespace gfs::master {

// The bytes of files that fit into these amounts of free space, if each byte needs `replicas` different servers. With fewer
// servers than that, each byte goes to all of them.
std::uint64_t replicated_room(const std::vector<std::uint64_t>& rooms, std::uint64_t replicas);

// `replicas`: the cluster's default.
bus::MountLook::Space space_for(const MasterState& state, const ServerTable& servers, InodeId directory,
                                std::uint32_t replicas, Instant now);

// Sets `room` in the record of a file. It is 0 while too few servers have space for a new chunk.
void add_room(bus::InodeRecord& record, const MasterState& state, const ServerTable& servers, Instant now);

}  // namespace gfs::master
