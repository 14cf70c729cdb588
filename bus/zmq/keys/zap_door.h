// ZapDoor: decides for ZeroMQ which keys may connect to a listening socket.
//
// ZeroMQ sends the authentication (ZAP) requests of a process to one inproc address. If no handler is bound there,
// CURVE accepts every key. The first ZapDoor therefore starts a handler thread for all sockets, before its socket is
// bound.
//
// Owned by ZmqBus. Once it is destroyed, all further handshakes on its socket are rejected.
#pragma once

#include <string>

#include "bus/security/keyring.h"

namespace gfs::bus {

class ZapDoor {
 public:
  // `listens`: as in Keyring::lets_in().
  ZapDoor(const Keyring& keys, bool listens);
  ZapDoor(const ZapDoor&) = delete;
  ZapDoor& operator=(const ZapDoor&) = delete;
  ~ZapDoor();

  // The ZAP domain to set in SocketOptions.
  const std::string& domain() const { return domain_; }

  // Returns a password that admits one PLAIN connection as the owner of this key, if the key is still authorized then.
  // overloaded: the key has too many unused tokens.
  Result<std::string> issue_token(const PublicKey& key, Duration valid);

  // How many connections this process has refused for their key.
  static std::uint64_t refused();

 private:
  const std::string domain_;
};

}  // namespace gfs::bus
