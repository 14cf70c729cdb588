// Client -> chunkserver on the same machine: asks for Unix sockets, which need no encryption.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// One socket. The client sends the token as its PLAIN password, and then counts as the owner of the key that asked.
struct LocalSocket {
  static constexpr std::uint32_t kValidMs = 10'000;
  std::string address;  // ipc://
  std::string token;    // valid once, for kValidMs
  GFS_FIELDS(address, token);
};

//   refused: the server has no such sockets, or the connection has no key · overloaded: too many tokens are unused
struct GetLocalSockets {
  static constexpr std::string_view kind = "chunk.local_sockets";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return Places::none(); }
  struct Reply {
    LocalSocket control, data;
    GFS_FIELDS(control, data);
  };
  std::uint32_t reserved = 0;
  GFS_FIELDS(reserved);
};

}  // namespace gfs::bus
