// The texts of connection errors that several buses share, and functions that classify their causes.
#pragma once

#include <string_view>

#include "base/result.h"

namespace gfs::bus {

inline constexpr std::string_view kRefused = "connection refused";
inline constexpr std::string_view kClosedEarly = "closed during the handshake";
inline constexpr std::string_view kKeyRefused = "this key was refused";
inline constexpr std::string_view kNotLetIn = "authentication failed";

// Whether the call failed because the connection was refused. Only a refusal proves that no process is listening. An
// unknown name, a missing route or a timeout may also be a fault of this machine or the network.
inline bool is_refused(const Error& error) {
  return error.code == Code::unreachable && error.cause == Cause::connection_refused;
}

// Whether the call failed because the other end does not accept the key of this process.
inline bool is_key_refused(const Error& error) {
  return error.cause == Cause::key_refused || error.cause == Cause::key_revoked;
}

// Whether the handshake has failed for a reason that retries will not change.
inline bool is_rejection(Cause cause) {
  return cause == Cause::key_revoked || cause == Cause::other_keys || cause == Cause::key_required;
}

// Whether the call failed at the handshake, because either end does not accept the key of the other.
inline bool is_key_failure(const Error& error) {
  return is_rejection(error.cause) || error.cause == Cause::key_refused || error.cause == Cause::handshake_closed ||
         error.cause == Cause::handshake_slow;
}

}  // namespace gfs::bus
