// EmbeddedSockets: finds the servers of an embedded cluster whose directory has another path in this process.
//
// The servers advertise the paths that their host sees, which mean nothing outside its container. All their sockets are
// in one directory, so a bus looks for them in the directory in which it first found the master's socket.
//
// Owned by ZmqBus.
#pragma once

#include <string>

#include "bus/address.h"

namespace gfs::bus {

// Names in that directory. The lock tells it from the directory of a daemon's socket.
inline constexpr const char* kEmbeddedMaster = "master";
inline constexpr const char* kEmbeddedHostLock = "host.lock";

class EmbeddedSockets {
 public:
  // Returns the address to dial. Addresses of other servers are unchanged.
  Address locate(const Address& advertised);

 private:
  std::string directory_;  // ends with a slash; empty: not known yet
};

}  // namespace gfs::bus
