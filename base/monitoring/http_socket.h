// The listening socket and the TLS versions of all HTTP servers.
#pragma once

#include <string>

#include "base/result.h"

namespace gfs {

inline constexpr const char* kTlsVersions = "NORMAL:-VERS-TLS1.1:-VERS-TLS1.0";  // RFC 8996

// Creates the socket, because libmicrohttpd does not report why it cannot listen. in_use, invalid_argument.
Result<int> listen_on(const std::string& host, int port, unsigned backlog);
int bound_port(int socket);

}  // namespace gfs
