#include "bus/names/resolve_listen.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>

#include "base/runtime/event_loop.h"
#include "base/runtime/service_manager.h"
#include "bus/address.h"
#include "bus/host_address.h"
#include "bus/monitoring/host_port.h"

namespace gfs::bus {

namespace {

constexpr Duration kTime = 10s;

// Tests whether the IP address is local by binding a socket to it. Nothing is sent.
bool is_local_ip(const std::string& number) {
  addrinfo hints{};
  hints.ai_flags = AI_NUMERICHOST;
  hints.ai_socktype = SOCK_DGRAM;
  addrinfo* address = nullptr;
  if (getaddrinfo(number.c_str(), nullptr, &hints, &address) != 0) return false;
  const int descriptor = socket(address->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  const bool bound = descriptor >= 0 && bind(descriptor, address->ai_addr, address->ai_addrlen) == 0;
  if (descriptor >= 0) close(descriptor);
  freeaddrinfo(address);
  return bound;
}

// ZeroMQ binds an interface to its IPv4 address.
bool interface_has_address(const std::string& name) {
  ifaddrs* all = nullptr;
  if (getifaddrs(&all) != 0) return true;
  bool found = false;
  for (const ifaddrs* one = all; one != nullptr; one = one->ifa_next)
    found = found || (one->ifa_name == name && one->ifa_addr != nullptr && one->ifa_addr->sa_family == AF_INET);
  freeifaddrs(all);
  return found;
}

Result<HostNumbers> resolve_ips(const std::string& host, NameService& names) {
  EventLoop loop;
  Result<HostNumbers> numbers = fail(Code::unreachable, "unknown host {}: no name server answers", host);
  const NameService::QueryId query = names.ask(host, loop, [&](const Result<HostNumbers>& answer) {
    numbers = answer;
    loop.stop();
  });
  loop.after(kTime, [&loop] { loop.stop(); });
  loop.run();
  names.forget(query);
  return numbers;
}

}  // namespace

Result<> resolve_listen(Address& listen, NameService& names) {
  const std::string host = host_name(listen);
  if (host.empty() || if_nametoindex(host.c_str()) != 0) return {};
  Result<HostNumbers> numbers = resolve_ips(host, names);
  if (!numbers) return fail(numbers.error().code, "--listen {}: {}", listen, numbers.error().message);
  const auto own = std::ranges::find_if(*numbers, is_local_ip);
  if (own == numbers->end()) {
    return fail(Code::invalid_argument, "--listen {}: {} is {}, which is no address of this machine", listen, host,
                numbers->front());
  }
  listen = with_host(listen, *own);
  return {};
}

Result<> check_own_address(const Address& address, NameService& names) {
  const std::optional<ListenPort> at = parse_host_port(address);
  if (!at || (address.contains("://") && !address.starts_with("tcp://"))) return {};
  const std::string& host = at->host;
  if (if_nametoindex(host.c_str()) != 0) {
    if (interface_has_address(host)) return {};
    return fail(Code::unavailable, "the network interface {} has no address", host);
  }
  const bool is_name = !host_name(with_host("tcp://host:1", host)).empty();
  Result<HostNumbers> numbers = is_name ? resolve_ips(host, names) : HostNumbers{host};
  if (!numbers) return fail(std::move(numbers));
  if (std::ranges::any_of(*numbers, is_local_ip)) return {};
  return fail(Code::unavailable, "this machine does not have the address {}{}", numbers->front(),
              is_name ? " of " + host : "");
}

void wait_for_addresses(const std::vector<Address>& addresses) {
  for (const Address& one : addresses) wait_at_start("waits_for_address", [&] { return check_own_address(one); });
}

std::vector<Address> listen_names(const Address& address, NameService& names) {
  std::vector<Address> all{address};
  const std::string host = host_name(address);
  if (host.empty()) return all;
  const Result<HostNumbers> numbers = resolve_ips(host, names);
  if (!numbers) return all;
  for (const std::string& number : *numbers) all.push_back(with_host(address, number));
  return all;
}

}  // namespace gfs::bus
