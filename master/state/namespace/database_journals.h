// Finds the journals beside a database.
//
// Pure.
#pragma once

#include <map>

#include "master/state/namespace/namespace.h"

namespace gfs::master {

// Returns them by their position in companions_of().
std::map<std::uint32_t, InodeId> journals_of(const Namespace& names, InodeId database);

}  // namespace gfs::master
