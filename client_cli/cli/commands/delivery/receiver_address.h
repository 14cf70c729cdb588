// ReceiverAddress: the parts of the URL of `--to`. Pure.
//
// The password and the path of a URL can both be secrets, so messages may contain only origin().
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace gfs::cli {

struct ReceiverAddress {
  // invalid_argument; the error does not quote the URL.
  static Result<ReceiverAddress> parse(std::string_view url);

  bool is_mqtt() const { return scheme.starts_with("mqtt"); }
  bool uses_tls() const { return scheme.ends_with('s'); }
  std::string origin() const;  // "https://example.org:443"

  std::string scheme;
  std::string user, password;  // decoded
  std::string host;            // an IPv6 address has no brackets
  std::uint16_t port = 0;
  std::string path;  // HTTP: the path and the query, as they were given. MQTT: the decoded prefix of the topics
};

}  // namespace gfs::cli
