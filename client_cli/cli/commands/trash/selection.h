// Chooses the items that `trash restore -r` and `--since` bring back: at most one for each path.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "client_cli/cli/commands/trash/trash_items.h"

namespace gfs::cli {

// The value of --since: either an age or a time of the wall clock.
struct Since {
  std::int64_t ms = 0;
  bool is_age = false;
};

struct ChosenItem : TrashItem {
  std::int64_t left_ms = 0;                         // when it first left its path in the selected period
  std::int64_t returned_ms = 0;                     // when it was restored after that; 0: never
  bool is_undone = false;                           // it has been restored before
  bool fits = true;                                 // it can be the companion of the file that will be beside it
  const ChosenItem* tree = nullptr;                 // the chosen item that may have another version of its path
  std::shared_ptr<const TrashItem> successor = {};  // if it is undone: the next item, in case its path is missing again
  bool is_superseded = false;                       // by a later version, so it is restored only if its path is missing
  const ChosenItem* nearest_tree = nullptr;         // of the chosen trees above it
  InodeId later_tree = {};                          // with the path of this empty directory
  WallMs earlier_run_ms = 0;    // if an undelete went further back than --since: the wall-clock time of that removal
  bool is_left_behind = false;  // its database is back from an earlier run
  bool is_back = false;
  bool misfit = false;  // it stayed, because that file is a database
};
// Ordered by depth, so that a directory is restored before items that were removed from it earlier.
using ChosenItems = std::map<std::pair<std::ptrdiff_t, std::string>, ChosenItem>;

// Of several items with one path, this takes the latest, or with `since` the one that existed at that time.
Result<ChosenItems> select_items(Session& session, const std::string& root, std::optional<Since> since);
// Returns the chosen item to which an item with this path would be a companion, or null.
const ChosenItem* main_item_of(const ChosenItems& selection, const std::string& path);

}  // namespace gfs::cli
