// The protocol numbers, and the errors with which programs of different numbers refuse each other.
//
// gfs's own programs talk only to peers with their own number. Third-party clients have the public number, whose
// messages docs/reference/protocol.md describes. Both kinds of refusal look like an outage, so that a service waits until
// the other side is upgraded.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "bus/messages/types.h"

namespace gfs::bus {

// Raise it with every change that a program of the previous release could misunderstand.
inline constexpr std::uint32_t kProtocolVersion = 2;
inline constexpr std::uint32_t kPublicProtocol = 1;

struct Envelope;
struct Identity;

// The sender of a message that was refused for its protocol number.
struct OtherProtocol {
  Role role = kClient;
  std::uint32_t protocol = 0;
  std::string host;                  // empty: not known
  const Identity* sender = nullptr;  // null: the cluster has no keys
};

// Whether the envelope is that of a third-party client. `role` is the sender's proven role.
bool is_of_public_client(const Envelope& header, Roles role);
// Whether `program`, as Hello names it, is one of gfs's own clients.
bool is_own_client(std::string_view program);

// For a sender with another number. `program` is the receiver.
Error refusal_of_protocol(std::string_view program, std::uint32_t own, std::uint32_t theirs);
// The error of a call to a peer with another number.
Error peer_has_protocol(std::uint32_t own, std::uint32_t theirs);
// Of such an error: whether this machine needs the upgrade, rather than the peer.
inline bool peer_is_newer(const Error& error) { return error.peer_protocol > kProtocolVersion; }

}  // namespace gfs::bus
