// Master -> chunkserver: before it changes anything, a master checks whether another master has a newer log.
#pragma once

#include <string>

#include "bus/messages/log_position.h"
#include "bus/messages/types.h"

namespace gfs::bus {

// Returns the latest log position that the server has seen, and its current master. This is only a query, so a server
// also replies to masters that it is not registered with.
struct AskLogSeen {
  static constexpr std::string_view kind = "server.log_seen";
  static constexpr Roles senders = kMaster | kShadow;
  struct Reply {
    ServerId server;
    LogPosition seen;    // the furthest that it has ever seen
    std::string master;  // the address of the server's master if that is currently reachable; otherwise empty
    GFS_FIELDS(server, seen, master);
  };
  std::string program;  // of the sender
  std::string address;  // the sender's address, if any; a server tries it when its own master is unreachable
  GFS_FIELDS(program, address);
};

}  // namespace gfs::bus
