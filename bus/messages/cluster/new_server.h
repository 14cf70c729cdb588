// Chunkserver -> master: checks whether an empty directory may be formatted as a new server.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Sent before formatting a directory that might be the mount point of a missing disk.
//   refused: the master knows a server at this address that was not drained. Its disk may be back soon
struct CheckNewServer {
  static constexpr std::string_view kind = "server.check_new";
  static constexpr Roles senders = kChunkserver;
  using Reply = Done;
  std::string control;  // the address that the new server would advertise
  GFS_FIELDS(control);
};

}  // namespace gfs::bus
