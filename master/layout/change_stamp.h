// Records on the chunkservers that the content of an object is about to change.
//
// A restored master has the descriptions of its backup, but the chunks have their newest bytes. The stamp tells it which
// descriptions to drop (master/backup/restored_objects.h). An object needs only one stamp, because its first change
// drops its description.
#pragma once

#include "master/layout/layout.h"

namespace gfs::master {

// Stamps the chunk at `index`, or a neighbour if the object has none there. Does nothing unless needs_change_stamp().
// The arguments outlive the task.
Task<> stamp_change(const MasterState& state, const ServerTable& servers, Layout& layout, bus::Endpoint& endpoint,
                    InodeId file, std::uint32_t index);

}  // namespace gfs::master
