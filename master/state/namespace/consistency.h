// Checks a namespace that was loaded from a checkpoint, and describes a namespace as text.
//
// Pure.
#pragma once

#include <string>

#include "master/state/namespace/namespace.h"

namespace gfs::master {

// Checks that the loaded tables fit together, as they come from a disk and are not trusted. Derives the parents of inodes
// and the usage of directories. malformed.
Result<> check_loaded(Namespace& names);

// The whole tree, one entry per line. Equal trees give equal text.
std::string dump_names(const Namespace& names);

}  // namespace gfs::master
