// Finds the local and remote hosts of a connection from its ZeroMQ monitor event.
#pragma once

#include "base/bytes.h"
#include "bus/bus.h"

namespace gfs::bus {

// `connected`: the first frame of a ZMQ_EVENT_CONNECTED. Empty if the connection has gone since, or is not over IP.
Bus::Ends ends_of(const Bytes& connected);

// Identifies the peer of a socket, or returns an empty string. Callers use it to detect a reused descriptor.
std::string peer_of(int descriptor);

}  // namespace gfs::bus
