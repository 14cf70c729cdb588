// Reads trees in the cluster.
#pragma once

#include "client_cli/client/transfer/host.h"
#include "client_cli/client/transfer/tree_cursor.h"

namespace gfs::transfer {

// Opens the tree at `top`. The cursor fails if the master returns a name that would lead out of the tree. `for_get`: the
// attributes are those that this process can set on local files.
Result<Tree> remote_tree(Host& host, const FileInfo& top, bool for_get = false);
// Returns the empty tree of a path that does not exist.
Tree missing_remote_tree(Host& host, std::string top);

}  // namespace gfs::transfer
