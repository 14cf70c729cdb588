// The kinds of events that are derived from the master's log, for validating filters. docs/guide/events.md describes
// them. Live events and notices have additional kinds.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace gfs::bus {

inline constexpr std::array<std::string_view, 35> kEventKinds{
    "chunk.created",  "chunk.replica_added", "chunk.replica_lost", "chunk.sealed",     "chunk.version",
    "cursor.removed", "dir.attributes",      "dir.created",        "dir.removed",      "dir.renamed",
    "dir.restored",   "epoch.began",         "file.attributes",    "file.changed",     "file.complete",
    "file.created",   "file.grown",          "file.let_go",        "file.removed",     "file.renamed",
    "file.restored",  "file.truncated",      "group.removed",      "lease.granted",    "policy.changed",
    "quota.exceeded", "server.back",         "server.forgotten",   "server.joined",    "server.left",
    "server.lost",    "server.marked",       "snapshot.created",   "snapshot.removed", "trash.purged",
};

// The kinds that exist only as live events.
inline constexpr std::array<std::string_view, 6> kLiveEventKinds{
    "chunk.replica_corrupt", "chunk.under_replicated", "chunk.whole",
    "health.changed",        "leader.changed",         "server.suspect",
};

// Whether the filter `kind` selects the kind `one`.
constexpr bool selects_kind(std::string_view kind, std::string_view one) {
  return one == kind || (kind.size() > 1 && kind.ends_with('.') && one.starts_with(kind));
}

// Whether `kind` is valid in EventFilter::kinds: a full name such as "chunk.sealed", or a prefix such as "chunk.".
constexpr bool is_event_kind(std::string_view kind) {
  return std::ranges::any_of(kEventKinds, [kind](std::string_view one) { return selects_kind(kind, one); });
}

// Whether `kind` is valid only in a filter for live events.
constexpr bool is_live_only_kind(std::string_view kind) {
  return !is_event_kind(kind) &&
         std::ranges::any_of(kLiveEventKinds, [kind](std::string_view one) { return selects_kind(kind, one); });
}

}  // namespace gfs::bus
