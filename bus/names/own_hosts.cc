#include "bus/names/own_hosts.h"

#include <ifaddrs.h>
#include <netdb.h>

#include <array>

namespace gfs::bus {

bool OwnHosts::contains(std::string_view number, Instant now) {
  if (now >= outdated_at_) {
    read();
    outdated_at_ = now + 1min;
  }
  if (number.starts_with('[') && number.ends_with(']')) number = number.substr(1, number.size() - 2);
  return numbers_.contains(number);
}

void OwnHosts::read() {
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return;
  numbers_.clear();
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next) {
    const int family = one->ifa_addr != nullptr ? one->ifa_addr->sa_family : AF_UNSPEC;
    if (family != AF_INET && family != AF_INET6) continue;
    const socklen_t size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    std::array<char, NI_MAXHOST> text{};
    if (getnameinfo(one->ifa_addr, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST) == 0)
      numbers_.emplace(text.data());
  }
  freeifaddrs(all);
}

}  // namespace gfs::bus
