// Asks a master whether an empty directory may become a new server.
//
// The directory may be the mount point of a missing disk. A new server there would fill the parent file system, and the
// old server would count as lost although its disk only needs to be mounted.
#pragma once

#include <string>
#include <vector>

#include "bus/endpoint.h"

namespace gfs::chunkserver {

// Waits until a master allows it. Fails with refused if an undrained server is registered at `address`
// (for a wildcard, at this machine's address).
Task<> check_new_server(bus::Endpoint& endpoint, std::vector<bus::Address> masters, bus::Address address,
                        std::string directory);

}  // namespace gfs::chunkserver
