// The texts of connection errors, and functions that classify their causes.
#pragma once

#include <string_view>

#include "base/result.h"

namespace gfs::bus {

// Parts of the texts. Other nodes pass them on without their Cause, and released versions decide on them, so they must
// not change.
inline constexpr std::string_view kRefused = "connection refused";
inline constexpr std::string_view kClosedEarly = "closed during the handshake";
inline constexpr std::string_view kKeyRefused = "its key was refused";
inline constexpr std::string_view kKeyRevoked = "this key was revoked, or its time is over";
inline constexpr std::string_view kHandshakeSlow = "the handshake did not finish";
inline constexpr std::string_view kNotLetIn = "not let in";

// Parts of a follower's not_leader error, which clients recognize.
inline constexpr std::string_view kLeadsGroup = "leads the group";
inline constexpr std::string_view kNoQuorum = "the masters have lost their quorum";

// Returns the error's cause. An error that was passed on as text has none, and is recognized by the parts above.
Cause dial_cause(const Error& error);

// Whether the call failed because the connection was refused. Only a refusal proves that no process is listening. An
// unknown name, a missing route or a timeout may also be a fault of this machine or the network.
inline bool is_refused(const Error& error) {
  return error.code == Code::unreachable && dial_cause(error) == Cause::connection_refused;
}

// Whether the call failed because the other end does not accept the key of this process.
inline bool is_key_refused(const Error& error) {
  const Cause cause = dial_cause(error);
  return cause == Cause::key_refused || cause == Cause::key_revoked;
}

// Whether the call failed at the handshake, because either end does not accept the key of the other.
inline bool is_key_failure(const Error& error) {
  const Cause cause = dial_cause(error);
  return is_key_refused(error) || cause == Cause::other_keys || cause == Cause::handshake_closed ||
         cause == Cause::handshake_slow;
}

}  // namespace gfs::bus
