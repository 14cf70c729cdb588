// The name by which operators know a master. Pure.
#pragma once

#include <string>

#include "master/state/state.h"

namespace gfs::master {

// The first of these that exists: the name of its key NAME-master, without the suffix; the name of a chunkserver on the
// same host; the name that an operator gave its key; its host; on loopback, the name of the only chunkserver
// without a master, or else its host and port; its id.
std::string machine_name(const MasterState& state, const bus::MasterInfo& master);

}  // namespace gfs::master
