// Events: what happens in the cluster, for clients that ask for it or subscribe. docs/guide/events.md lists all kinds.
//
// An event from the master's log has a position. Every client sees these events once and in the same order, and a
// client that keeps the last position it has seen misses nothing (ReadEvents). The same events are also published as
// notices, which may be lost and are only a hint to ask. Notices without a position (index 0) are for what is not in
// the log: facts that are derived, or that only a chunkserver knows. A client can also ask for those as live events.
#pragma once

#include <fmt/format.h>

#include <algorithm>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "bus/messages/types.h"

namespace gfs::bus {

// The position of an event: log epoch, log entry, and number of the event in the entry, from 0. Positions are ordered,
// also over epochs.
struct EventPosition {
  static constexpr std::uint32_t kWhole = 0xffffffff;  // as `sub`: after all events of the entry
  std::uint64_t epoch = 0, index = 0;
  std::uint32_t sub = 0;
  GFS_FIELDS(epoch, index, sub);
  auto operator<=>(const EventPosition&) const = default;
  // "1:905:0"; "1:905" for the whole entry.
  std::string text() const {
    return sub == kWhole ? fmt::format("{}:{}", epoch, index) : fmt::format("{}:{}:{}", epoch, index, sub);
  }
};
// The inverse of text(); invalid_argument.
Result<EventPosition> parse_event_position(std::string_view text);

// One event. On the wire it is one map with its position and kind; other fields are left out if they are empty.
struct Event {
  std::uint64_t epoch = 0, index = 0;
  std::uint32_t sub = 0;
  std::string kind;          // "chunk.sealed"
  std::int64_t time_ms = 0;  // the master's
  std::string path;          // at the time of the event; empty: it has none (any more)
  std::string target;        // the new path, of a rename or copy
  InodeId inode;
  std::uint64_t size = 0;  // of the file, in bytes
  ChunkHandle handle;
  std::uint32_t chunk = 0;  // its number in the file
  Version version;
  std::uint64_t length = 0;  // of the chunk, as far as it is committed
  bool sealed = false;
  std::vector<ServerId> members;
  ServerId primary;
  ServerId server;  // the one that the event is about
  std::string address, rack;
  std::uint32_t replicas = 0;
  std::string reason;
  std::string by;  // the name of the key that made the change; empty: a master, or a cluster without keys
  InodeId parent, target_parent;  // the directories of `path` and `target`, if a name comes or goes there
  std::uint64_t mount = 0;        // the session that made the change
  std::string machine;            // the name of the machine of `server`, or of a new leader
  std::string id;                 // of a live event, which has no position: no other event has the same
  // On the wire, `size` is an address, and so is the `length` of file.let_go. These are the gaps that they count there.
  std::uint64_t gaps = 0, expired_gaps = 0;

  template <class Visit>
  void fields(Visit&& visit) const {
    each(*this, visit);
  }
  template <class Packer>
  void msgpack_pack(Packer& packer) const {
    if (gaps == 0) return pack_fields(packer);
    Event wire = *this;
    wire.size += gaps;
    wire.length += expired_gaps;
    wire.pack_fields(packer);
  }
  template <typename Later = Unpacker>
  bool unpack_fields(Later& in) {
    const bool unpacked =
        named_fields<Later>("epoch", epoch, "index", index, "sub", sub, "kind", kind, "time_ms", time_ms, "path", path,
                            "target", target, "inode", inode, "size", size, "handle", handle, "chunk", chunk, "version",
                            version, "length", length, "sealed", sealed, "members", members, "primary", primary,
                            "server", server, "address", address, "rack", rack, "replicas", replicas, "reason", reason,
                            "by", by, "parent", parent, "target_parent", target_parent, "mount", mount, "machine",
                            machine, "id", id, "gaps", gaps, "expired_gaps", expired_gaps)
            .unpack(in);
    size -= std::min(size, gaps);
    length -= std::min(length, expired_gaps);
    return unpacked;
  }
  EventPosition position() const { return {epoch, index, sub}; }
  bool is_live() const { return index == 0; }
  // The text that identifies the event: its position, or the id of a live event.
  std::string identity() const { return id.empty() ? position().text() : id; }
  bool operator==(const Event&) const = default;

 private:
  template <class Packer>
  void pack_fields(Packer& packer) const {
    const auto wire_fields = [this](auto visit) {
      each(*this, visit);
      visit("gaps", gaps);
      visit("expired_gaps", expired_gaps);
    };
    std::uint32_t count = 0;
    wire_fields([&](std::string_view name, const auto& value) { count += told(name, value) ? 1 : 0; });
    packer.pack_map(count);
    wire_fields([&](std::string_view name, const auto& value) {
      if (!told(name, value)) return;
      const auto name_size = static_cast<std::uint32_t>(name.size());
      packer.pack_str(name_size).pack_str_body(name.data(), name_size);
      packer.pack(value);
    });
  }
  // In the order of unpack_fields().
  template <class Self, class Visit>
  static void each(Self& self, Visit& visit) {
    visit("epoch", self.epoch);
    visit("index", self.index);
    visit("sub", self.sub);
    visit("kind", self.kind);
    visit("time_ms", self.time_ms);
    visit("path", self.path);
    visit("target", self.target);
    visit("inode", self.inode);
    visit("size", self.size);
    visit("handle", self.handle);
    visit("chunk", self.chunk);
    visit("version", self.version);
    visit("length", self.length);
    visit("sealed", self.sealed);
    visit("members", self.members);
    visit("primary", self.primary);
    visit("server", self.server);
    visit("address", self.address);
    visit("rack", self.rack);
    visit("replicas", self.replicas);
    visit("reason", self.reason);
    visit("by", self.by);
    visit("parent", self.parent);
    visit("target_parent", self.target_parent);
    visit("mount", self.mount);
    visit("machine", self.machine);
    visit("id", self.id);
  }
  template <class T>
  static bool told(std::string_view name, const T& value) {
    return value != T{} || name == "epoch" || name == "index" || name == "sub" || name == "kind";
  }
};

struct EventList {
  std::vector<Event> events;
  GFS_FIELDS(events);
};

// Selects the events that match all of these fields.
struct EventFilter {
  // A path and everything below it, and renames, removals and restores of the directories above it. Empty or "/": all
  // events, also those without a path.
  std::string path;
  std::vector<std::string> kinds;  // "chunk.sealed", or "chunk." for all of those; empty: all. At most 64
  ChunkHandle handle;              // 0: any
  InodeId inode;                   // 0: any
  ServerId server;                 // the event is about it, or about a chunk of which it is a member. Nil: any
  std::uint64_t except_mount = 0;  // leaves out the changes of this session
  GFS_FIELDS(path, kinds, handle, inode, server, except_mount);
  bool operator==(const EventFilter&) const = default;
};

enum class ReadFrom : std::uint8_t {
  position = 0,   // after the position `after`
  now = 1,        // only new events
  beginning = 2,  // from the oldest that is kept
  cursor = 3,     // after the cursor `name`
};

// Asks for the events after a position, in order and without gaps. If there is none the master waits for the next one.
// An answer without events after a wait means that nothing happened.
//
// `next` is the position to ask from again, whether or not an event matched. A subscriber that keeps it loses nothing
// through a lost connection, a restart of the master, or a pause of a day. There is no other flow control: a subscriber
// that does not ask costs nothing.
//
// With `live`, the reply also has live events, after the logged ones. They can be merged or lost, except for the last
// size of a file.
//   events_lapsed: the events after that position are not kept any more (the message names the oldest one); events are
//   never left out silently
//   not_found: no such cursor
//   overloaded: too many requests wait, or read old events, at the moment
struct ReadEvents {
  static constexpr std::string_view kind = "events.read";
  static constexpr Roles senders = kAnyClient;
  static constexpr std::string_view kLiveFromNow = "now";
  Places places() const { return {.at = {filter.path}}; }
  struct Reply {
    EventPosition next;    // all events up to here were checked
    EventPosition oldest;  // events after this position are kept; 0:0:0: all events ever
    EventPosition last;    // of the log
    std::uint32_t count = 0;
    std::uint32_t unpacked = 0;      // the payload is an LZ4 block with this size unpacked; 0: it is not packed
    Bytes payload;                   // an EventList; empty if there are none
    std::string live = {};           // for the next request
    std::uint32_t late_servers = 0;  // always 0
    GFS_FIELDS(next, oldest, last, count, unpacked, live, late_servers);
  };
  ReadFrom from = ReadFrom::position;
  EventPosition after;
  std::string name;  // of a cursor
  EventFilter filter;
  std::uint32_t bytes = 1 << 20;  // of events; at most 1 MiB, but always room for one event
  std::uint32_t wait_ms = 5000;   // for the first event; at most 30 s. 0: no wait
  bool lz4 = false;               // the answer may be packed, which is done if many subscribers want the same
  std::string live = {};          // kLiveFromNow, or `live` of the previous reply. Empty: only logged events
  GFS_FIELDS(from, after, name, filter, bytes, wait_ms, lz4, live);
};

// Stores a position under a name at the master, durably, for a consumer that returns later. The master keeps the events
// after the slowest cursor, up to a limit.
//
// A key that is limited to a directory can see and change only the cursors that were created by keys for that directory
// or for directories in it.
//
// A cursor belongs to the first `path` that it is set with, because acknowledging the events of another path would skip
// its own. A request that has neither `path` nor `advance` and sets the position releases the cursor from its path.
//   not_found: `advance` of a cursor that does not exist
//   already_exists: the cursor is outside the scope of the caller's key, or belongs to another path
//   events_lapsed
//   too_large: there are already 1000 cursors, or 100 for the caller's directory
struct SetCursor {
  static constexpr std::string_view kind = "cursor.set";
  static constexpr Roles senders = kWriters;
  static constexpr std::int64_t kKeep = -1;
  Places places() const { return Places::none(); }
  struct Reply {
    EventPosition at;             // the position of the cursor now
    std::int64_t allowed_ms = 0;  // as in ListCursors
    GFS_FIELDS(at, allowed_ms);
  };
  std::string name;                    // 1 to 255 bytes, without control characters
  ReadFrom from = ReadFrom::position;  // cursor: the position does not change, even if it has lapsed
  EventPosition at;                    // the last event that was processed
  bool advance = false;  // to acknowledge: moves an existing cursor, only forwards, so a late copy does no harm
  // The cluster reports GFS_MIRROR_BEHIND if the consumer has not sent `caught_up` for this long. 0: never.
  std::int64_t due_ms = kKeep;
  bool caught_up = false;   // the consumer has no work left
  bool has_note = false;    // `note` replaces the stored note
  std::string note = {};    // the consumer's status, at most 1024 bytes; the master does not interpret it
  bool allow = false;       // an operator confirms the work that the consumer is holding back
  std::uint64_t epoch = 0;  // as in SetSize, for the consumer's results
  std::string path = {};    // the path that the consumer watches, "/" for all events
  GFS_FIELDS(name, from, at, advance, due_ms, caught_up, has_note, note, allow, epoch, path);
};

// Deletes a cursor. not_found.
struct RemoveCursor {
  static constexpr std::string_view kind = "cursor.remove";
  static constexpr Roles senders = kWriters;
  Places places() const { return Places::none(); }
  using Reply = Done;
  std::string name;
  GFS_FIELDS(name);
};

// Asks for all cursors.
struct ListCursors {
  static constexpr std::string_view kind = "cursor.list";
  static constexpr Roles senders = kAnyClient;
  static constexpr std::int64_t kWaitingMax = 10'000;
  Places places() const { return Places::none(); }
  struct Cursor {
    std::string name;
    EventPosition at;
    std::int64_t moved_ms = 0;    // when it was last set (the master's time)
    bool lapsed = false;          // the events after it are not kept any more
    std::string scope = {};       // the directory of the limited key that created it; empty: the key had no limit
    std::int64_t due_ms = 0;      // as in SetCursor
    std::int64_t behind_ms = 0;   // with `due_ms`: the time since the last `caught_up`, or since `due_ms` was first set
    std::string note = {};        // as in SetCursor
    std::int64_t allowed_ms = 0;  // when `allow` was last sent; it increases each time. 0: never
    std::string path = {};        // as in SetCursor; empty: the cursor belongs to no path yet
    std::uint64_t missed_files = 0;  // of a mirror: recently removed by expiry or by workers before it had caught up
    std::int64_t waiting = -1;       // its own events after `at`, counted up to kWaitingMax; -1: not known
    std::int64_t oldest_ms = 0;      // the age of the first of them
    std::int64_t watch_due_ms = 0;   // as in ReportWatcher
    bool failing = false, overdue = false;  // the reasons for which it raises GFS_WATCHER_BEHIND
    std::size_t unused_fields() const {
      return waiting >= 0 || watch_due_ms > 0 || failing ? 0 : missed_files == 0 ? 6 : 5;
    }
    GFS_FIELDS(name, at, moved_ms, lapsed, scope, due_ms, behind_ms, note, allowed_ms, path, missed_files, waiting,
               oldest_ms, watch_due_ms, failing, overdue);
  };
  struct Reply {
    std::vector<Cursor> cursors;     // by name
    EventPosition oldest, last;      // as in ReadEvents
    std::uint64_t bytes = 0;         // of events that are kept
    EventPosition restored_to = {};  // the last entry that the latest restore has kept; epoch 0: none is recorded
    std::int64_t restored_ms = 0;    // files that were written after it have at least this FileInfo::written_ms
    bool restoring = false;          // the master does not know yet which files were written after its backup
    std::size_t unused_fields() const { return restored_ms == 0 ? 3 : 0; }
    GFS_FIELDS(cursors, oldest, last, bytes, restored_to, restored_ms, restoring);
  };
  std::uint32_t reserved = 0;
  bool with_lags = false;  // sets `waiting` and the fields after it, for which the master searches its events
  GFS_FIELDS(reserved, with_lags);
};

// A restored master adds this to the mtime of a file that was overwritten after its backup. The result differs even for tools
// that compare whole seconds, and usually still precedes the mtime of a mirror's later copy.
inline constexpr std::int64_t kLostOverwriteMs = 1000;

// An event as published (Endpoint::publish). SUB matches a prefix of the topic:
//   the event's path             for a rename or copy also `target`
//   @cluster/<kind>              events without a path
//   @chunk/<16 hex digits>       from a chunk's primary, by handle
//   @head                        every second, with the position of the last log entry: the publisher is
//                                alive, and a gap shows that a notice was missed
struct Notice {
  static constexpr std::string_view kind = "event";
  static constexpr Roles senders = kMaster | kChunkserver;
  Event event;

  template <class Packer>
  void msgpack_pack(Packer& packer) const {
    event.msgpack_pack(packer);
  }
  template <typename Later = Unpacker>
  bool unpack_fields(Later& in) {
    return event.unpack_fields(in);
  }
};

}  // namespace gfs::bus

MSGPACK_ADD_ENUM(gfs::bus::ReadFrom)
