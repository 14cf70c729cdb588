// Errors: Code, Error, Result<T>.
//
// Something that can happen is a Result<T> (std::expected); something that takes time is a Task<T>
// (base/runtime/task.h), a Result<T> that arrives later. Every Code says whether the work it answers may have happened:
// "unknown" is an outcome of its own and is never treated as "no".
//
// Values; usable on every thread.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gfs {

// The numbers are in messages and logs: never reuse or change one. did_not_happen, unless the comment says otherwise.
enum class Code : std::uint16_t {
  ok = 0,                   // only inside envelopes; an Error never carries it
  invalid_argument = 1,     // the request itself makes no sense; repeating it will not help
  not_found = 2,            // no such path, chunk or server
  already_exists = 3,       // the name is in use
  not_empty = 4,            // a directory that still has entries
  not_a_directory = 5,      // a component of the path is a file
  is_a_directory = 6,       // a file was asked for
  conflict = 7,             // a precondition (compare-and-swap) no longer holds
  not_allowed = 8,          // the sender's role may not send this
  wrong_cluster = 9,        // the peer belongs to another cluster
  not_formatted = 10,       // a data directory without an identity
  unreachable = 11,         // no connection could be made, or the peer has another protocol
  lost_link = 12,           // MAY HAVE HAPPENED: the connection went away with the request on it
  deadline = 13,            // MAY HAVE HAPPENED: no answer in time
  expired = 14,             // the deadline had passed before the work started
  overloaded = 15,          // a bounded queue or buffer is full
  too_large = 16,           // over a documented limit
  malformed = 17,           // a frame or record that does not decode
  unknown_kind = 18,        // a message kind this program does not serve
  wrong_version = 19,       // a format version that this program does not read
  not_primary = 20,         // this server is not the chunk's (active) primary
  stale_version = 21,       // the server has another version of the chunk than the one named
  out_of_order = 22,        // a serial that is not the expected one; nothing was written
  lease_lost = 23,          // the session with the master has ended; nothing was written
  missing_data = 24,        // pushed bytes have not arrived, or were refused
  no_space = 25,            // disk full
  read_only = 26,           // directory or disk cannot be written
  io_error = 27,            // MAY HAVE HAPPENED: the disk failed
  corrupt = 28,             // stored or received bytes do not match their checksum
  in_use = 29,              // port taken, directory locked by another process
  cancelled = 30,           // MAY HAVE HAPPENED: the caller ended
  not_enough_servers = 31,  // fewer servers up than the write needs
  unavailable = 32,         // not possible now; retry later
  shutting_down = 33,       // the server is stopping
  refused = 34,             // refused by a safety guard
  internal = 35,            // MAY HAVE HAPPENED: a bug; details in the server's log
  replica_failed = 36,      // MAY HAVE HAPPENED: a member of the chunk did not confirm a mutation
  sealed = 37,              // the chunk takes no more appends; they continue in the next chunk
  out_of_sequence = 38,     // an append whose writer's previous one has not been applied; nothing was written
  suspect = 39,             // the replica may have lost bytes in a power cut, and has not been resynced since
  record_expired = 40,      // MAY HAVE HAPPENED: its record has expired; it is never executed (again)
  quota_exceeded = 41,      // a directory would hold more than it may
  events_lapsed = 42,       // the events after a position are not kept any more
  not_kept = 43,            // the file has let go of these bytes (setpolicy --keep); the text says where it begins
  not_leader = 44,          // this master does not lead its group; `why` names the one that does
};

enum class Outcome : std::uint8_t { did_not_happen, may_have_happened };

Outcome outcome_of(Code code);

// "not_found", "lost_link", ...; "code 99" for an unknown number.
std::string name_of(Code code);

// Narrows down an error's code. Decisions depend on the code and the cause, and never on a text. The numbers travel
// between gfs's own programs, so a change of them needs a new protocol number.
enum class Cause : std::uint8_t {
  unknown,
  unknown_host,        // the peer's name does not resolve
  connection_refused,  // the other machine answered, and no process listens there
  handshake_closed,    // the peer closed the connection during the handshake
  handshake_slow,      // the handshake took so long that either end may have ended it for that reason
  key_refused,         // the peer does not accept this key; a new key may not have reached it yet
  key_revoked,         // the peer keeps refusing this key
  key_required,        // this process has no key, and the peer keeps closing its connections
  key_of_other_user,   // the key file belongs to another user
  other_keys,          // only one end uses keys, or the peer has none of the expected keys
  other_protocol,      // the peer runs a version of gfs with another protocol number
  leads_group,         // of a Reason: its server is the leader to which a follower refers
  no_quorum,           // too few masters answer to elect a leader
  needs_recovery,      // an operator must recover the group of masters
  source_stalled,      // the source of a replica's copy has not answered in time
  record_removed,      // a truncation or an overwrite has removed the record that is appended again
};

// The server of a Reason that concerns a local file or process.
inline constexpr std::string_view kThisMachine = "this machine";

// One failed step that led to an error.
struct Reason {
  std::string server;
  std::string reason;    // for a person
  Code code = Code::ok;  // ok: the step has no code of its own
  Cause cause = Cause::unknown;
  std::uint32_t times = 1;  // how often it has failed in this way; not sent to other nodes
  int system_error = 0;     // the errno of a step on this machine

  // "deadline: no answer within 900 ms (3 times)"
  std::string text() const;
  bool operator==(const Reason&) const = default;
};

// The step of a system call that has failed on this machine with the errno `number`.
Reason system_reason(int number);

struct Error {
  Code code = Code::internal;
  std::string message;      // one sentence for a person, with the names in it
  std::vector<Reason> why;  // oldest first; may be empty
  Cause cause = Cause::unknown;
  bool reported = false;            // it came in another node's reply
  Code last_step = Code::ok;        // the code that after_effects() has replaced; not sent to other nodes
  std::uint32_t peer_protocol = 0;  // with Cause::other_protocol, if the peer was called by this node
  std::string advice = {};          // what the user can do, if the code alone does not tell

  // This error as a failed step of a larger operation.
  Reason as_reason(std::string server) const;
  Outcome outcome() const { return outcome_of(code); }
  // "stale_version: chunk 7f3a version 4: held is 3 (cs1: timeout; cs2: refused)"
  std::string text() const;
};

template <class T = void>
using Result = std::expected<T, Error>;

namespace detail {
// Out of line: thousands of places fail, and none of them is fast.
[[gnu::cold]] std::unexpected<Error> formatted_error(Code code, fmt::string_view format, fmt::format_args args);
}  // namespace detail

// return fail(Code::not_found, "no file {}", path);
template <class... Args>
std::unexpected<Error> fail(Code code, fmt::format_string<Args...> format, Args&&... args) {
  return detail::formatted_error(code, format, fmt::make_format_args(args...));
}

inline std::unexpected<Error> fail(Error error) { return std::unexpected<Error>(std::move(error)); }

// return with_cause(Cause::no_quorum, fail(Code::unavailable, "..."));
[[gnu::cold]] std::unexpected<Error> with_cause(Cause cause, std::unexpected<Error> failure);
[[gnu::cold]] std::unexpected<Error> with_advice(std::string_view advice, std::unexpected<Error> failure);

// Passes the error of one Result on as that of another type.
template <class T>
std::unexpected<Error> fail(Result<T>&& failed) {
  return std::unexpected<Error>(std::move(failed).error());
}

}  // namespace gfs
