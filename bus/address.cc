#include "bus/address.h"

#include <arpa/inet.h>

#include <algorithm>

#include "base/secrets.h"
#include "base/text.h"

namespace gfs::bus {

namespace {

constexpr std::size_t kIpcPathMax = 107;     // sockaddr_un::sun_path, with its final zero
constexpr std::size_t kInprocNameMax = 255;  // our own limit
constexpr std::size_t kHostMax = 255;        // of a DNS name
constexpr std::string_view kTcp = "tcp://";

std::unexpected<Error> bad(const Address& address, std::string_view why) {
  return fail(Code::invalid_argument, "'{}' is not an address: {}", address.substr(0, 300), why);
}

std::string_view trimmed(std::string_view text) {
  constexpr std::string_view kAround = " \t\r\n\"'";
  text.remove_prefix(std::min(text.find_first_not_of(kAround), text.size()));
  return text.substr(0, text.find_last_not_of(kAround) + 1);
}

Result<> check_tcp(const Address& address, std::string_view rest, unsigned lowest_port) {
  std::size_t colon = rest.rfind(':');
  if (colon == std::string_view::npos) return bad(address, "no port (tcp://host:port)");
  std::string_view host = rest.substr(0, colon);
  if (host.empty() || host.size() > kHostMax) return bad(address, "no host (tcp://host:port)");
  if (host.find_first_of("/; \t") != std::string_view::npos) return bad(address, "the host has '/', ';' or a space");
  if (lowest_port > 0 && host == "*") return bad(address, "'*' is valid only for listening");
  const auto port = parse_integer<std::uint16_t>(rest.substr(colon + 1));
  if (!port || *port < lowest_port) return bad(address, "the port is not a number up to 65535");
  return {};
}

Result<Transport> check(const Address& address, unsigned lowest_port) {
  if (address.find('\0') != std::string::npos) return bad(address, "it has a zero byte");
  std::string rest = after_scheme(address);
  if (address.starts_with("tcp://")) {
    Result<> checked = check_tcp(address, rest, lowest_port);
    if (!checked) return fail(std::move(checked));
    return Transport::tcp;
  }
  if (address.starts_with("ipc://")) {
    if (rest.empty() || rest == "*") return bad(address, "no path (ipc://path)");
    if (rest.size() > kIpcPathMax) return bad(address, "the path of a socket has at most 107 bytes");
    return Transport::ipc;
  }
  if (address.starts_with("inproc://")) {
    if (rest.empty() || rest.size() > kInprocNameMax)
      return bad(address, "no name, or one over 255 bytes (inproc://name)");
    return Transport::inproc;
  }
  return bad(address, "it begins with none of tcp://, ipc:// and inproc://");
}

}  // namespace

Result<Transport> check_dial_address(const Address& address) { return check(address, 1); }

Result<Transport> check_listen_address(const Address& address) { return check(address, 0); }

Address complete_address(std::string_view typed, unsigned port) {
  typed = trimmed(typed);
  const bool bare = !typed.contains("://");
  if (typed.empty() || (!bare && !typed.starts_with(kTcp))) return Address(typed);
  std::string host(typed.substr(bare ? 0 : kTcp.size()));
  if (host.ends_with('/')) host.pop_back();
  if (bare && !host.starts_with('[') && std::ranges::count(host, ':') > 1) host = "[" + host + "]";  // IPv6
  const bool has_port = host.contains(':') && host.back() != ']';
  return has_port ? fmt::format("{}{}", kTcp, host) : fmt::format("{}{}:{}", kTcp, host, port);
}

Result<Address> master_address(std::string_view typed) {
  // A token would be sent to the name server.
  if (has_secret(typed))
    return with_advice("use a token with `gfs-cli join TOKEN`, and a key file with --key",
                       fail(Code::invalid_argument, "a token or key was given where an address is expected"));
  Address address = complete_address(typed, kMasterPort);
  Result<Transport> checked = check_dial_address(address);
  if (checked) return address;
  return fail(Code::invalid_argument, "'{}' is not an address: expected HOST, HOST:PORT or tcp://HOST:PORT",
              typed.substr(0, 300));
}

Result<std::vector<Address>> master_addresses(std::string_view typed) {
  std::vector<Address> all;
  while (!typed.empty()) {
    const std::size_t comma = std::min(typed.find(','), typed.size());
    Result<Address> address = master_address(typed.substr(0, comma));
    if (!address) return fail(std::move(address));
    all.push_back(std::move(*address));
    typed.remove_prefix(std::min(comma + 1, typed.size()));
  }
  return all;
}

std::string after_scheme(const Address& address) {
  std::size_t slashes = address.find("://");
  return slashes == std::string::npos ? address : address.substr(slashes + 3);
}

std::string host_name(const Address& address) {
  if (!address.starts_with("tcp://")) return {};
  const std::string rest = after_scheme(address);
  std::string host = rest.substr(0, rest.rfind(':'));
  in_addr number{};
  if (host == "*" || host.starts_with('[') || inet_pton(AF_INET, host.c_str(), &number) == 1) return {};
  return host;
}

}  // namespace gfs::bus
