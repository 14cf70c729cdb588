// Envelope: the first frame of every message. A msgpack map with short stable names; unknown keys are ignored.
#pragma once

#include <string>
#include <vector>

#include "base/id.h"
#include "bus/codec/fields.h"
#include "bus/messages/types.h"
#include "bus/protocol.h"

namespace gfs::bus {

enum class MessageType : std::uint8_t { request = 1, reply = 2, cast = 3, data = 4, event = 5 };

struct Envelope {
  std::uint32_t v = kProtocolVersion;
  ClusterId cluster;  // nil: not known yet (Hello only)
  MessageType type = MessageType::request;
  Roles role = kClient;           // of the sender
  std::string kind;               // empty on replies
  std::uint64_t id = 0;           // correlation id: a reply has that of its request
  RequestId request;              // nil client: none
  std::uint32_t deadline_ms = 0;  // requests: the time left when the message was sent
  std::uint16_t code = 0;         // replies: 0 is ok, else the code of an Error
  std::string text;               // replies: the sentence of the Error, cut to 1 KiB
  std::vector<std::string> why;   // replies: its failed steps as server, reason, server, reason ...; at most eight
  std::string trace;              // requests and data: the sender's span (base/trace/span.h); empty: none
  std::uint64_t index = 0;        // replies of a master: the log index of the state that the answer shows
  // Replies of a shadow: the highest age of its data. Below 0: the sender is no shadow, and the field is left out.
  std::int64_t behind_ms = -1;
  // Between servers: the one that the message is for; any other refuses it. Nil: not named, and the field is left out.
  ServerId to;
  // Requests: the sender goes to the leader of a group itself, and wants to hear where that is. Left out if not set.
  bool seeks = false;
  // Requests to a chunkserver: what a master allows the sender's key there (security/ticket.h). Left out if empty.
  std::string ticket;
  // Requests: a master without a leader may answer from its own log, as a shadow would. Left out if not set.
  bool stale_ok = false;
  // Requests: for up to this long, each InProgress starts `deadline_ms` again. Left out if 0.
  std::uint32_t longest_ms = 0;
  // Replies with an error, to gfs's own programs: its other fields (wire_reasons.h). Left out if they are all empty.
  std::uint8_t cause = 0;
  std::vector<std::uint32_t> why_fields;
  std::string advice;
  // The reply that refuses a request for its number, and repeats that in `v`: the sender's own number. Left out if 0.
  // Every protocol has this key.
  std::uint32_t speaks = 0;
  // Of a received envelope: it has `index`, which the public protocol has only in replies. Not a key itself.
  bool has_reply_keys = false;

  template <class Packer>
  void msgpack_pack(Packer& packer) const {
    const bool has_details = cause != 0 || !why_fields.empty() || !advice.empty();
    packer.pack_map(13u + (speaks == 0 ? 0u : 1u) + (has_details ? 3u : 0u) + (behind_ms < 0 ? 0u : 1u) +
                    (to.nil() ? 0u : 1u) + (seeks ? 1u : 0u) + (ticket.empty() ? 0u : 1u) + (stale_ok ? 1u : 0u) +
                    (longest_ms == 0 ? 0u : 1u));
    pack_fields(packer, "v", v, "cluster", cluster, "type", type, "role", role, "kind", kind, "id", id, "request",
                request, "deadline_ms", deadline_ms, "code", code, "text", text, "trace", trace, "index", index, "why",
                why);
    if (behind_ms >= 0) pack_fields(packer, "behind_ms", behind_ms);
    if (!to.nil()) pack_fields(packer, "to", to);
    if (seeks) pack_fields(packer, "seeks", seeks);
    if (!ticket.empty()) pack_fields(packer, "ticket", ticket);
    if (stale_ok) pack_fields(packer, "stale_ok", stale_ok);
    if (longest_ms != 0) pack_fields(packer, "longest_ms", longest_ms);
    if (speaks != 0) pack_fields(packer, "speaks", speaks);
    if (has_details) pack_fields(packer, "cause", cause, "why_fields", why_fields, "advice", advice);
  }
  bool unpack_fields(Unpacker& in) {
    constexpr std::uint64_t kAbsent = UINT64_MAX;
    index = kAbsent;
    const bool unpacked =
        named_fields<void>("v", v, "cluster", cluster, "type", type, "role", role, "kind", kind, "id", id, "request",
                           request, "deadline_ms", deadline_ms, "code", code, "text", text, "trace", trace, "index",
                           index, "why", why, "behind_ms", behind_ms, "to", to, "seeks", seeks, "ticket", ticket,
                           "stale_ok", stale_ok, "longest_ms", longest_ms, "cause", cause, "why_fields", why_fields,
                           "advice", advice, "speaks", speaks)
            .unpack(in);
    has_reply_keys = index != kAbsent;
    if (!has_reply_keys) index = 0;
    return unpacked;
  }

 private:
  template <class Packer>
  static void pack_fields(Packer&) {}
  template <class Packer, std::size_t size, class Value, class... Rest>
  static void pack_fields(Packer& packer, const char (&name)[size], const Value& value, const Rest&... rest) {
    pack_name(packer, name);
    packer.pack(value);
    pack_fields(packer, rest...);
  }
};

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::MessageType)
