// LocalServers: moves the connections to chunkservers on this machine to their Unix sockets, in a cluster with keys.
//
// That happens in the background, once a server has been used a few times. After any failure, the encrypted connections
// are used. Owned by Context; one thread.
#pragma once

#include <map>

#include "bus/endpoint.h"

namespace gfs::client {

class LocalServers {
 public:
  explicit LocalServers(bus::Endpoint& endpoint) : endpoint_(endpoint) {}

  // Call it before bytes are read from a server or written to it.
  void note_use(const bus::Member& member);

 private:
  struct Server {
    unsigned uses = 0;
    Instant next_check{};
  };
  Task<> connect(bus::Member member);

  bus::Endpoint& endpoint_;
  std::map<ServerId, Server> servers_;
  TaskGroup group_;
};

}  // namespace gfs::client
