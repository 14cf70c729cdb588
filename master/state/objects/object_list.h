// Lists a tree in the order of S3 keys, in which a directory sorts as its name plus a slash: "a.txt", "a/b", "a0".
//
// Pure. The work for one page is bounded, and independent of the size of the tree.
#pragma once

#include "bus/messages/client/object.h"
#include "master/state/state.h"

namespace gfs::master {

// not_found: the path is missing, or is not a directory.
Result<InodeId> find_top(const Namespace& names, std::string_view path);
Result<bus::ListObjects::Reply> list_objects(const MasterState& state, const bus::ListObjects& ask);
// For a key that is limited to the directory `own`, which is below `ask.top`. not_allowed: it is not directly below it.
Result<bus::ListObjects::Reply> list_own_directory(const MasterState& state, bus::ListObjects ask,
                                                   std::string_view own);

}  // namespace gfs::master
