// The listening socket and the TLS versions of all HTTP servers.
#pragma once

#include <string>

#include "base/result.h"

struct MHD_Connection;

namespace gfs {

inline constexpr const char* kTlsVersions = "NORMAL:-VERS-TLS1.1:-VERS-TLS1.0";  // RFC 8996

// Creates the socket, because libmicrohttpd does not report why it cannot listen. in_use, invalid_argument.
Result<int> listen_on(const std::string& host, int port, unsigned backlog);
int bound_port(int socket);
// For a new connection to an HTTPS port. If it begins with a plain HTTP request, it gets a redirect.
void redirect_plain_http(MHD_Connection* connection);

}  // namespace gfs
