#include "bus/protocol.h"

#include "bus/envelope.h"

namespace gfs::bus {

// gfs's own clients had the public number until 0.7.0. One that is already running sends no further Hello, so its
// envelope must show it: it seeks the leader, and has the keys of a reply in every request.
bool is_of_public_client(const Envelope& header, Roles role) {
  const bool is_node = (role & (kMaster | kChunkserver | kShadow)) != 0;
  return header.v == kPublicProtocol && !is_node && !(header.seeks && header.has_reply_keys);
}

bool is_own_client(std::string_view program) {
  return program.starts_with("gfs-client ") || program.starts_with("gfs-cli ");
}

Error refusal_of_protocol(std::string_view program, std::uint32_t own, std::uint32_t theirs) {
  const bool is_older = theirs < own;
  return {.code = Code::unreachable,
          .message = fmt::format("{} refuses this {} version of gfs (protocol {}, not {}); upgrade gfs on {} machine",
                                 program, is_older ? "older" : "newer", theirs, own, is_older ? "this" : "that"),
          .cause = Cause::other_protocol};
}

Error peer_has_protocol(std::uint32_t own, std::uint32_t theirs) {
  const bool is_older = theirs < own;
  return {.code = Code::unreachable,
          .message = fmt::format("it runs {} version of gfs (protocol {}, not {}); upgrade gfs on {} machine",
                                 is_older ? "an older" : "a newer", theirs, own, is_older ? "that" : "this"),
          .cause = Cause::other_protocol,
          .peer_protocol = theirs};
}

}  // namespace gfs::bus
