// Splits a TCP address into its host and port. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/text.h"

namespace gfs::bus {

struct ListenPort {
  std::string host;
  int port = 0;
};

// Accepts "tcp://HOST:PORT" and "HOST:PORT". HOST may be in brackets, and "*" becomes "0.0.0.0".
inline std::optional<ListenPort> parse_host_port(std::string_view address) {
  if (address.starts_with("tcp://")) address.remove_prefix(6);
  const std::size_t colon = address.rfind(':');
  if (colon == address.npos || colon == 0) return std::nullopt;
  std::string host(address.substr(0, colon));
  const auto port = parse_integer<int>(address.substr(colon + 1));
  if (!port || *port < 0 || *port > 65535) return std::nullopt;
  if (host == "*") host = "0.0.0.0";
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return ListenPort{std::move(host), *port};
}

}  // namespace gfs::bus
