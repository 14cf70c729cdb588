// Gets the FileMap of a file from the master.
#pragma once

#include <string>

#include "base/runtime/task.h"
#include "bus/files/file_map.h"
#include "bus/messages/client/mount.h"

namespace gfs::client {

using bus::FileMap;
struct Context;

// A shadow may answer. `path` is for error texts.
Task<FileMap> load_map(Context* context, InodeId inode, std::string path);

// Adds the gaps that did not fit into the reply to a request with kGaps.
Task<> complete_gaps(Context* context, bus::MountLook::Reply* reply);
inline FileMap map_of(std::uint64_t chunk_size, const bus::MountLook::Reply& reply) {
  return {chunk_size, reply.gaps, reply.begin, reply.expired_gaps};
}

}  // namespace gfs::client
