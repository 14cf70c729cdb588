#include "base/monitoring/http_socket.h"

#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <memory>

namespace gfs {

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

}  // namespace gfs
