// Resolves host names in a --listen address, because ZeroMQ cannot bind to a host name.
#pragma once

#include <vector>

#include "bus/bus.h"
#include "bus/names/name_service.h"

namespace gfs::bus {

// Replaces a host name with its first address that belongs to this machine: "tcp://localhost:7500" becomes
// "tcp://127.0.0.1:7500". IP addresses, "*", interfaces ("eth0") and other transports are unchanged.
//
// Blocks for up to 10 s, so call it from main() before the loop runs. Fails with unreachable for an unknown host, and
// with invalid_argument if the host is another machine.
Result<> resolve_listen(Address& listen, NameService& names = NameService::system());

// Whether this machine has the host of `address` ("tcp://HOST:PORT" or "HOST:PORT") at the moment: the number, an address
// of the name, or an address on the interface. Anything that is no TCP address passes. Waits as above.
Result<> check_own_address(const Address& address, NameService& names = NameService::system());

// Blocks until this machine has the hosts of all `addresses`, which after a power failure may be long after the boot.
void wait_for_addresses(const std::vector<Address>& addresses);

// Returns the aliases of a listen address: the address itself, and one for each IP address of its host. Blocks as
// above.
std::vector<Address> listen_names(const Address& address, NameService& names = NameService::system());

}  // namespace gfs::bus
