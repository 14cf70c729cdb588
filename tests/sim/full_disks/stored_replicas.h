// The checker `replicas`: a power cut takes no synced replica from a server, even while it moves between the disks.
//
// It reads the disks directly, because the other replicas and repair would hide the loss from a client.
#pragma once

#include <string>

#include "tests/sim/full_disks/chunk_watch.h"
#include "tests/sim/full_disks/live_files.h"

namespace gfs::sim::full_disks {

// Call it once the server has replayed its journals, and before repair can begin. Returns the violation, or an
// empty string.
std::string check_stored_replicas(Daemon& server, const ChunkWatch& watch, const LiveFiles& files);

}  // namespace gfs::sim::full_disks
