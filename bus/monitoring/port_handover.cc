#include "bus/monitoring/port_handover.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <ifaddrs.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>

#include "base/runtime/unique_fd.h"
#include "bus/monitoring/host_port.h"

namespace gfs::bus {

namespace {

constexpr int kReleaseTimeoutMs = 10'000;
constexpr int kClaimsBacklog = 8;
constexpr const char* kAnyHost = "*";

std::string address_text(int family, const void* address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  ::inet_ntop(family, address, text.data(), text.size());
  return text.data();
}

// One spelling for each address. Wildcards become kAnyHost, and so do interface names, whose address is not known here.
std::string canonical_host(const std::string& host) {
  for (const int family : {AF_INET, AF_INET6}) {
    in6_addr address{};
    if (::inet_pton(family, host.c_str(), &address) == 1 && !IN6_IS_ADDR_UNSPECIFIED(&address))
      return address_text(family, &address);
  }
  return kAnyHost;
}

// The canonical hosts that cannot use a port at the same time as `host`.
std::set<std::string> conflicting_hosts(const std::string& host) {
  std::set<std::string> hosts{host, kAnyHost};
  ifaddrs* interfaces = nullptr;
  if (host != kAnyHost || ::getifaddrs(&interfaces) != 0) return hosts;
  for (const ifaddrs* one = interfaces; one != nullptr; one = one->ifa_next) {
    const int family = one->ifa_addr == nullptr ? AF_UNSPEC : one->ifa_addr->sa_family;
    if (family == AF_INET) hosts.insert(address_text(family, &reinterpret_cast<sockaddr_in*>(one->ifa_addr)->sin_addr));
    if (family == AF_INET6)
      hosts.insert(address_text(family, &reinterpret_cast<sockaddr_in6*>(one->ifa_addr)->sin6_addr));
  }
  ::freeifaddrs(interfaces);
  return hosts;
}

// Daemons of different versions meet at these names, so they must not change.
std::string claim_name(const std::string& host, int port) { return fmt::format("gfs/port-claim/{}/{}", host, port); }
std::string offer_name(const std::string& host, int port) { return fmt::format("gfs/port-offer/{}/{}", host, port); }

// Returns a socket on which `attach` (bind or connect) has succeeded with this abstract name, or none.
UniqueFd abstract_socket(int type, const std::string& name, int (*attach)(int, const sockaddr*, socklen_t)) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  const std::size_t length = name.copy(address.sun_path + 1, sizeof address.sun_path - 1);
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + length);
  UniqueFd descriptor(::socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (descriptor && attach(descriptor.get(), reinterpret_cast<sockaddr*>(&address), size) != 0) descriptor.reset();
  return descriptor;
}

bool peer_is_trusted(int connection) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return ::getsockopt(connection, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
         (peer.uid == 0 || peer.uid == ::geteuid());
}

}  // namespace

PortClaim::PortClaim(const std::string& control) {
  const auto at = control.starts_with("tcp://") ? parse_host_port(control) : std::nullopt;
  if (!at || at->port == 0) return;
  const std::string own = canonical_host(at->host);
  socket_ = abstract_socket(SOCK_DGRAM, claim_name(own, at->port), ::bind);
  for (const std::string& host : conflicting_hosts(own)) {
    const UniqueFd connection = abstract_socket(SOCK_STREAM, offer_name(host, at->port), ::connect);
    pollfd offer{connection.get(), POLLIN, 0};
    if (connection) (void)::poll(&offer, 1, kReleaseTimeoutMs);  // the other daemon closes it after the port
  }
}

PortOffer::PortOffer(EventLoop& loop, const std::string& host, int port, std::function<void()> release)
    : loop_(loop),
      host_(canonical_host(host)),
      port_(port),
      release_(std::move(release)),
      socket_(abstract_socket(SOCK_STREAM, offer_name(host_, port_), ::bind)) {
  if (!socket_) return;
  (void)::listen(socket_.get(), kClaimsBacklog);
  // Edge-triggered, so that the loop does not spin if accept fails for lack of descriptors.
  watch_ = loop_.watch(socket_.get(), true, [this] { accept_claims(); });
}

PortOffer::~PortOffer() {
  if (socket_) loop_.unwatch(watch_);
}

bool PortOffer::claimed() const {
  return std::ranges::any_of(conflicting_hosts(host_), [this](const std::string& host) {
    return static_cast<bool>(abstract_socket(SOCK_DGRAM, claim_name(host, port_), ::connect));
  });
}

void PortOffer::accept_claims() {
  for (int connection; (connection = ::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC)) >= 0;
       ::close(connection)) {
    if (peer_is_trusted(connection)) release_();
  }
}

}  // namespace gfs::bus
