// Finds the snapshots and copies of a restored state that may contain later writes to their originals.
//
// The state says that they share a chunk. If they were removed in the lost log, the last file may have changed that
// chunk in place, unless a pin protected it (pack_holds.h). Such a chunk has a newer version, but so has one that was
// only repaired or copied, so a file that is found can be intact.
//
// Pure.
#pragma once

#include <map>

#include "master/state/state.h"

namespace gfs::master {

// Returns whether there is evidence for each such file: the chunk has grown, or another of its files was overwritten in
// any chunk. Files without evidence are returned only if such an overwrite would have left no stamp.
//
// `renewed` has the lengths of the shared chunks with newer versions, and `stamps` those of change_stamp.h. Files must
// have adopted their own copies of chunks before.
std::map<InodeId, bool> find_changed_copies(const MasterState& state,
                                            const std::map<ChunkHandle, std::uint64_t>& renewed,
                                            const std::map<ChunkHandle, std::int64_t>& stamps);

}  // namespace gfs::master
