// The addresses of servers that run in the same process as their master (client_cli/embedded/). Pure.
#pragma once

#include <string_view>

#include "bus/address.h"

namespace gfs::bus {

// Ends the control address of an embedded server that other processes can reach.
inline constexpr std::string_view kEmbeddedSuffix = ".embedded";

// Such a server starts and stops with its master, so a master never looks for it at its last address. In a copy of a
// cluster's directory, that address belongs to the original.
inline bool is_embedded(const Address& control) {
  return control.starts_with("inproc://") || (control.starts_with("ipc://") && control.ends_with(kEmbeddedSuffix));
}

// A node that listens on an ipc address may also bind this name. Connections from its own process then bypass the socket.
inline Address inproc_shortcut(const Address& ipc) { return "inproc://" + after_scheme(ipc); }

}  // namespace gfs::bus
