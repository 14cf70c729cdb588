// The host in an address, for nodes that listen on a wildcard: others need the address of a machine. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "bus/messages/types.h"

namespace gfs::bus {

// tcp://*:P, tcp://0.0.0.0:P, tcp://[::]:P: it can be listened on, but leads from each machine to that machine itself.
bool is_wildcard(const Address& address);

// invalid_argument: a wildcard cannot be advertised. Says what to do instead.
Result<> check_advertised(const Address& address);

// "127.0.0.1", "::1": only processes of the same machine reach it.
bool is_loopback(const std::string& host);

// "tcp://pi1.lan:7500" -> "pi1.lan". Empty if it is no tcp address.
std::string_view host_of(const Address& address);

// The same port on another host: "tcp://pi1.lan:7500", "fe80::1%eth0" -> "tcp://[fe80::1%eth0]:7500".
Address with_host(const Address& address, const std::string& host);

// What to advertise for a node that listens at `address`, on a machine that others reach at `host` ("10.0.0.5",
// "fd00::5"; empty: only its own processes do). An address with a host of its own stays as it is.
Address advertised(const Address& address, const std::string& host);

}  // namespace gfs::bus
