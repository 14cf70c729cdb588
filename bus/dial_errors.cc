#include "bus/dial_errors.h"

#include <utility>

namespace gfs::bus {

Cause dial_cause(const Error& error) {
  if (error.cause != Cause::unknown && error.cause != Cause::reported) return error.cause;
  static constexpr std::pair<std::string_view, Cause> kTexts[] = {
      {kKeyRevoked, Cause::key_revoked},       {kKeyRefused, Cause::key_refused},
      {kNotLetIn, Cause::other_keys},          {kClosedEarly, Cause::handshake_closed},
      {kHandshakeSlow, Cause::handshake_slow}, {kRefused, Cause::connection_refused}};
  for (const auto& [text, cause] : kTexts) {
    if (error.message.contains(text)) return cause;
  }
  return Cause::unknown;
}

}  // namespace gfs::bus
