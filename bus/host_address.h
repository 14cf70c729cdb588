// Functions for the host part of an address. A node that listens on a wildcard must advertise a specific host. Pure.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"
#include "bus/messages/types.h"

namespace gfs::bus {

// Whether the address is tcp://*:P, tcp://0.0.0.0:P or tcp://[::]:P, which other machines cannot connect to.
bool is_wildcard(const Address& address);

// Fails with invalid_argument for a wildcard, which cannot be advertised. The error explains the alternative.
Result<> check_advertised(const Address& address);

// Whether the host, such as "127.0.0.1" or "::1", is reachable only from the same machine.
bool is_loopback(const std::string& host);

// "tcp://pi1.lan:7500" -> "pi1.lan". Empty if it is not a TCP address.
std::string_view host_of(const Address& address);

// The same port on another host: "tcp://pi1.lan:7500", "fe80::1%eth0" -> "tcp://[fe80::1%eth0]:7500".
Address with_host(const Address& address, const std::string& host);

// Returns the address to advertise for a node that listens at `address`. A wildcard is replaced with `host`, such as
// "10.0.0.5" or "fd00::5", or with loopback if `host` is empty. Any other address is returned unchanged.
Address advertised(const Address& address, const std::string& host);

}  // namespace gfs::bus
