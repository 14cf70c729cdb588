// Records on the chunkservers that the content of a file changes.
//
// A restored master has the times and descriptions of its backup, but the chunks have their newest bytes. A change stamp is a
// ctime, and tells it that a file with no later ctime is out of date (master/files/backup/restored_objects.h and
// restored_overwrites.h). An object needs only one stamp, because its first change drops its description.
#pragma once

#include "master/cluster/layout/layout.h"

namespace gfs::master {

// Stamps the chunk at `index`, or a neighbour if the object has none there. Does nothing unless needs_change_stamp().
// The arguments outlive the task.
Task<> stamp_change(const MasterState& state, const ServerTable& servers, Layout& layout, bus::Endpoint& endpoint,
                    InodeId file, std::uint32_t index);

// Whether an overwrite changes the chunks that the file has. Logs are compared by their content anyway.
bool is_overwritten_in_place(const MasterState& state, InodeId file);
// Stamps a chunk of such a file. The chunk also gets a new version, so that a restored master need not read all stamps.
Task<> stamp_overwrite(const MasterState& state, const ServerTable& servers, Layout& layout, bus::Endpoint& endpoint,
                       InodeId file, std::int64_t ctime_ns);

}  // namespace gfs::master
