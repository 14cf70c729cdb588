// Shared by the trash commands: finding items in the trash.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client_cli/cli/session/session.h"
#include "client_cli/trash/trashed_parents.h"

namespace gfs::cli {

using TrashItem = bus::ListTrash::Item;

// Visits the items in the order in which they will be purged, until `visit` returns false. `now_ms`: the master's time,
// as that of the items; `ahead`: what to add to both for people.
// `for_change`: the caller will change the trash, so only the master is asked. `undeleted`: as in bus::ListTrash.
using VisitTrash = std::function<bool(const TrashItem& item, std::int64_t now_ms, std::int64_t ahead)>;
Result<> walk_trash(Session& session, bool for_change, const VisitTrash& visit, bool undeleted = false);

using client::is_empty_directory;
// Of two items with one path, the later one is restored, unless it is an empty directory that would hide data.
inline bool is_better_to_restore(const TrashItem& one, const TrashItem& other) {
  return std::pair(!is_empty_directory(one), one.removed_ms) >= std::pair(!is_empty_directory(other), other.removed_ms);
}

// "@1f3"
std::string item_text(InodeId item);
// Finds an item by id ("@1f3"), or the latest one that was removed from a path. Error: not_found.
Result<TrashItem> find_in_trash(Session& session, const std::string& text, bool to_restore = false);
// Warns if a directory above the path was removed after the last item at or below it.
Result<> warn_of_enclosing_tree(Session& session, const std::string& path);
Result<> restore_parents(Session& session, const std::string& path);
// Runs client::restore_companions(), and prints its warnings.
Result<> restore_companions(Session& session, const TrashItem& database, const std::string& target);

// Whether `path` is `root` or below it.
bool is_at_or_below(std::string_view path, std::string_view root);

}  // namespace gfs::cli
