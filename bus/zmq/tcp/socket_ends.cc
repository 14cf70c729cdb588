#include "bus/zmq/tcp/socket_ends.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <array>
#include <cstring>

#include "bus/host_address.h"

namespace gfs::bus {

namespace {

std::string host_of(const sockaddr_storage& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (address.ss_family == AF_INET) {
    sockaddr_in four{};
    std::memcpy(&four, &address, sizeof four);
    return inet_ntop(AF_INET, &four.sin_addr, text.data(), text.size()) != nullptr ? text.data() : "";
  }
  if (address.ss_family != AF_INET6) return {};
  sockaddr_in6 six{};
  std::memcpy(&six, &address, sizeof six);
  // An IPv4 connection of an IPv6 socket.
  if (IN6_IS_ADDR_V4MAPPED(&six.sin6_addr))
    return inet_ntop(AF_INET, &six.sin6_addr.s6_addr[12], text.data(), text.size()) != nullptr ? text.data() : "";
  return inet_ntop(AF_INET6, &six.sin6_addr, text.data(), text.size()) != nullptr ? text.data() : "";
}

}  // namespace

Bus::Ends ends_of(const Bytes& connected) {
  // The event's number (16 bits), then the descriptor (32 bits), in the machine's byte order.
  std::int32_t descriptor = -1;
  if (connected.size() < sizeof(std::uint16_t) + sizeof descriptor) return {};
  std::memcpy(&descriptor, connected.data() + sizeof(std::uint16_t), sizeof descriptor);
  sockaddr_storage here{}, there{};
  socklen_t here_size = sizeof here, there_size = sizeof there;
  if (getsockname(descriptor, reinterpret_cast<sockaddr*>(&here), &here_size) != 0 ||
      getpeername(descriptor, reinterpret_cast<sockaddr*>(&there), &there_size) != 0) {
    return {};
  }
  Bus::Ends ends{host_of(here), host_of(there)};
  // Treat all loopback addresses as one host. The host name often maps to 127.0.1.1, which is reached from 127.0.0.1.
  if (is_loopback(ends.there)) ends.there = ends.here;
  return ends.here.empty() || ends.there.empty() ? Bus::Ends{} : ends;
}

std::string peer_of(int descriptor) {
  sockaddr_storage name{};
  socklen_t size = sizeof name;
  if (descriptor < 0 || ::getpeername(descriptor, reinterpret_cast<sockaddr*>(&name), &size) != 0) return {};
  // The peer of a Unix socket has no name, but the socket has an inode.
  if (struct stat status{}; name.ss_family == AF_UNIX && ::fstat(descriptor, &status) == 0)
    return std::to_string(status.st_ino);
  if (name.ss_family != AF_INET && name.ss_family != AF_INET6) return {};
  return {reinterpret_cast<const char*>(&name), size};
}

}  // namespace gfs::bus
