// What the errors of a call say when no connection could be made. Code::unreachable stands for all of these reasons.
#pragma once

#include <string_view>

#include "base/result.h"

namespace gfs::bus {

// The other machine answered, and no process listens there.
inline constexpr std::string_view kRefused = "connection refused";

// The peer closed the connection before the handshake was over, or said that it does not let this key in. A new key may
// not have reached it yet.
inline constexpr std::string_view kClosedEarly = "closed during the handshake";
inline constexpr std::string_view kKeyRefused = "its key was refused";
inline constexpr std::string_view kKeyRevoked = "this key was revoked, or its time is over";  // again and again

// The handshake took so long that one end may have ended it for that reason.
inline constexpr std::string_view kHandshakeSlow = "the handshake did not finish";

// The other end wants a key that this process lacks, or has none itself. Code::not_allowed stands for this one.
inline constexpr std::string_view kNotLetIn = "not let in";

// Whether the call failed because the connection was refused. This alone proves that there is no process: an unknown
// name, a missing route or silence may as well be a fault of this machine or of the network.
inline bool is_refused(const Error& error) {
  return error.code == Code::unreachable && error.message.find(kRefused) != std::string::npos;
}

// Whether the call failed because the other end does not accept the key of this process.
inline bool is_key_refused(const Error& error) {
  return error.message.contains(kKeyRefused) || error.message.contains(kKeyRevoked);
}

// Whether the call failed at the handshake, because either end does not accept the key of the other.
inline bool is_key_failure(const Error& error) {
  return is_key_refused(error) || error.message.contains(kNotLetIn) || error.message.contains(kClosedEarly) ||
         error.message.contains(kHandshakeSlow);
}

}  // namespace gfs::bus
