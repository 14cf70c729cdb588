#include "client_cli/cli/commands/delivery/receiver_address.h"

#include <algorithm>
#include <array>

#include "base/encoding/percent.h"
#include "base/text.h"

namespace gfs::cli {

namespace {

struct Scheme {
  std::string_view name;
  std::uint16_t port;
};
constexpr std::array<Scheme, 4> kSchemes{{{"http", 80}, {"https", 443}, {"mqtt", 1883}, {"mqtts", 8883}}};

Result<> decode_part(std::string_view text, std::string& decoded) {
  std::optional<std::string> bytes = percent_decode(text);
  if (!bytes || bytes->contains('\0'))
    return fail(Code::invalid_argument, "the URL has an invalid escape sequence; write % as %25");
  decoded = *std::move(bytes);
  return {};
}

Result<> parse_login(std::string_view login, ReceiverAddress& address) {
  const std::size_t colon = login.find(':');
  if (Result<> valid = decode_part(login.substr(0, colon), address.user); !valid) return valid;
  if (address.user.empty()) return fail(Code::invalid_argument, "the URL has no user name before its @");
  return colon == login.npos ? Result<>() : decode_part(login.substr(colon + 1), address.password);
}

Result<> parse_host_and_port(std::string_view text, ReceiverAddress& address) {
  if (const std::size_t colon = text.rfind(':'); colon != text.npos && !text.ends_with(']')) {
    address.port = parse_integer<std::uint16_t>(text.substr(colon + 1)).value_or(0);
    if (address.port == 0)
      return fail(Code::invalid_argument, "the port must be from 1 to 65535; in a password, write / as %2F");
    text = text.substr(0, colon);
  }
  const bool is_ipv6 = text.starts_with('[') && text.ends_with(']');
  address.host = is_ipv6 ? text.substr(1, text.size() - 2) : text;
  if (address.host.empty() || address.host.find_first_of(is_ipv6 ? "[]" : "[]:") != std::string::npos)
    return fail(Code::invalid_argument, "the URL has no valid host");
  return {};
}

Result<> parse_topic_prefix(std::string_view path, ReceiverAddress& address) {
  if (path.find_first_of("?#") != path.npos) return fail(Code::invalid_argument, "an MQTT URL must not contain ? or #");
  if (path.starts_with('/')) path.remove_prefix(1);
  if (path.ends_with('/')) path.remove_suffix(1);
  if (path.empty()) return fail(Code::invalid_argument, "the URL needs a prefix for the topics, as in mqtt://HOST/gfs");
  return decode_part(path, address.path);
}

}  // namespace

Result<ReceiverAddress> ReceiverAddress::parse(std::string_view url) {
  const std::size_t separator = url.find("://");
  const auto* const scheme = std::ranges::find(kSchemes, url.substr(0, separator), &Scheme::name);
  if (separator == url.npos || scheme == kSchemes.end())
    return fail(Code::invalid_argument, "the URL must begin with http://, https://, mqtt:// or mqtts://");
  if (std::ranges::any_of(url, [](unsigned char one) { return one <= ' ' || one == 127; }))
    return fail(Code::invalid_argument, "the URL contains a space or a control character");
  ReceiverAddress address;
  address.scheme = scheme->name;
  address.port = scheme->port;
  url.remove_prefix(separator + 3);
  std::string_view authority = url.substr(0, url.find_first_of("/?#"));
  const std::string_view path = url.substr(authority.size());
  if (const std::size_t at = authority.rfind('@'); at != authority.npos) {
    if (Result<> valid = parse_login(authority.substr(0, at), address); !valid) return fail(std::move(valid));
    authority.remove_prefix(at + 1);
  }
  if (Result<> valid = parse_host_and_port(authority, address); !valid) return fail(std::move(valid));
  if (!address.is_mqtt()) {
    address.path = path;
  } else if (Result<> valid = parse_topic_prefix(path, address); !valid) {
    return fail(std::move(valid));
  }
  return address;
}

std::string ReceiverAddress::origin() const {
  return fmt::format("{}://{}:{}", scheme, host.contains(':') ? "[" + host + "]" : host, port);
}

}  // namespace gfs::cli
