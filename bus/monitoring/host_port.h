// Splits a TCP address into its host and port. Pure.
#pragma once

#include <charconv>
#include <optional>
#include <string>
#include <string_view>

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
  const std::string_view port = address.substr(colon + 1);
  int number = 0;
  const auto [end, wrong] = std::from_chars(port.data(), port.data() + port.size(), number);
  if (wrong != std::errc() || end != port.data() + port.size() || number < 0 || number > 65535) return std::nullopt;
  if (host == "*") host = "0.0.0.0";
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return ListenPort{std::move(host), number};
}

}  // namespace gfs::bus
