// The kinds of events that are derived from the master's log, for validating filters. docs/guide/events.md describes
// them. Notices have additional kinds (events.h).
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

// Whether `kind` is valid in EventFilter::kinds: a full name such as "chunk.sealed", or a prefix such as "chunk.".
constexpr bool is_event_kind(std::string_view kind) {
  return std::ranges::any_of(kEventKinds, [kind](std::string_view one) {
    return one == kind || (kind.size() > 1 && kind.ends_with('.') && one.starts_with(kind));
  });
}

}  // namespace gfs::bus
