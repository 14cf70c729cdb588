// SocketFiles: the paths of a server's local sockets. The files are removed with this object.
//
// A client authenticates the server only by these paths, which it gets over an encrypted connection. So they are random,
// and in a directory below /run that no other user can write. In /tmp, a server and its client may see different files.
#pragma once

#include <string>
#include <vector>

#include "bus/bus.h"

namespace gfs::bus {

class SocketFiles {
 public:
  SocketFiles() = default;
  SocketFiles(const SocketFiles&) = delete;
  SocketFiles& operator=(const SocketFiles&) = delete;
  ~SocketFiles();

  // Returns an unused ipc address. refused: this user has no suitable directory.
  Result<Address> add();
  // Lets all users connect to the sockets that have been bound.
  void open_to_all() const;

  // Whether add() could have returned this address. A server must not lead its clients to other programs' sockets.
  static bool is_valid(const Address& address);

 private:
  std::vector<std::string> paths_;
};

}  // namespace gfs::bus
