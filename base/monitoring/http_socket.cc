#include "base/monitoring/http_socket.h"

#include <gnutls/gnutls.h>
#include <microhttpd.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>
#include <memory>

#include "base/monitoring/https_redirect.h"

namespace gfs {

namespace {

constexpr std::size_t kPlainRequestMax = 64 << 10;

// Reads for GnuTLS, which begins with the five bytes of a record's header. If those are the start of a plain HTTP
// request, this answers the request and lets the handshake fail.
ssize_t read_tls(gnutls_transport_ptr_t transport, void* data, std::size_t size) {
  const auto socket = static_cast<int>(reinterpret_cast<std::intptr_t>(transport));
  const ssize_t count = ::recv(socket, data, size, 0);
  if (count <= 0) return count;
  const std::string_view start(static_cast<const char*>(data), static_cast<std::size_t>(count));
  if (start != "GET /" && start != "HEAD " && start != "POST ") return count;
  std::string request(start);
  std::array<char, 4096> piece{};
  for (ssize_t more = 0;
       request.size() < kPlainRequestMax && (more = ::recv(socket, piece.data(), piece.size(), MSG_DONTWAIT)) > 0;)
    request.append(piece.data(), static_cast<std::size_t>(more));
  const std::string response = https_redirect(request);
  (void)::send(socket, response.data(), response.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  (void)::shutdown(socket, SHUT_WR);
  errno = ECONNRESET;
  return -1;
}

}  // namespace

namespace {

struct FreeAddresses {
  void operator()(addrinfo* all) const { ::freeaddrinfo(all); }
};

}  // namespace

Result<int> listen_on(const std::string& host, int port, unsigned backlog) {
  addrinfo wanted{};
  wanted.ai_socktype = SOCK_STREAM;
  wanted.ai_flags = AI_NUMERICSERV;
  addrinfo* found = nullptr;
  const int unknown = ::getaddrinfo(host.c_str(), std::to_string(port).c_str(), &wanted, &found);
  if (unknown != 0) return fail(Code::invalid_argument, "cannot listen on {}: {}", host, ::gai_strerror(unknown));
  const std::unique_ptr<addrinfo, FreeAddresses> address(found);
  // A name may also have addresses that this machine lacks.
  int why = EADDRNOTAVAIL;
  for (const addrinfo* at = found; at != nullptr && (why == EADDRNOTAVAIL || why == EAFNOSUPPORT); at = at->ai_next) {
    const int one = ::socket(at->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    const int yes = 1;
    if (one >= 0 && ::setsockopt(one, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes) == 0 &&
        ::bind(one, at->ai_addr, at->ai_addrlen) == 0 && ::listen(one, static_cast<int>(backlog)) == 0)
      return one;
    why = errno;
    if (one >= 0) ::close(one);
  }
  return fail(why == EADDRINUSE ? Code::in_use : Code::invalid_argument, "cannot listen on {}:{}: {}", host, port,
              std::strerror(why));
}

int bound_port(int socket) {
  sockaddr_storage bound{};
  socklen_t size = sizeof bound;
  (void)::getsockname(socket, reinterpret_cast<sockaddr*>(&bound), &size);
  return ntohs(bound.ss_family == AF_INET6 ? reinterpret_cast<sockaddr_in6&>(bound).sin6_port
                                           : reinterpret_cast<sockaddr_in&>(bound).sin_port);
}

void redirect_plain_http(MHD_Connection* connection) {
  const MHD_ConnectionInfo* info = MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION);
  if (info != nullptr) gnutls_transport_set_pull_function(static_cast<gnutls_session_t>(info->tls_session), &read_tls);
}

}  // namespace gfs
