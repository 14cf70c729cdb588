// Reads whole trees from the master, page by page.
//
// See Filesystem::tree_page() and Filesystem::usage().
#pragma once

#include <string>
#include <vector>

#include "bus/messages/client/tree.h"
#include "client_cli/client/cluster/context.h"

namespace gfs::client {

Task<bus::ListTree::Reply> tree_page(Context& context, std::string path, std::string after);
Task<std::vector<bus::ListUsage::Directory>> tree_usage(Context& context, std::string path, bool below);

}  // namespace gfs::client
