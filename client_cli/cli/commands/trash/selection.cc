#include "client_cli/cli/commands/trash/selection.h"

#include <algorithm>
#include <set>

#include "bus/files/database_files.h"
#include "client_cli/cli/transfer/shown_copy.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/trash/trashed_databases.h"

namespace gfs::cli {

namespace {

bool was_undeleted(const TrashItem& item) { return item.restored.value != 0; }

// Whether the item left the path while the undeleted one was in the trash, or to make way for it.
bool has_overruled(const TrashItem& undelete, const TrashItem& item) {
  return undelete.removed_ms < item.removed_ms && item.removed_ms <= undelete.changed_ms;
}

// Whether a directory above the item was in the trash when the item was removed. The item then comes from a new directory
// with that path.
bool is_of_later_directory(const ChosenItems& selection, const TrashItem& item) {
  for (std::string above = parent_of(item.path); above != "/"; above = parent_of(above)) {
    const auto found = selection.find({std::ranges::count(above, '/'), above});
    if (found == selection.end() || is_empty_directory(found->second) || found->second.left_ms >= item.removed_ms)
      continue;
    const ChosenItem& directory = found->second;
    if (directory.is_undone && directory.returned_ms == 0) continue;  // it may have been moved back
    const bool had_returned = directory.returned_ms != 0 && directory.returned_ms <= item.removed_ms;
    if (!had_returned || (!directory.is_undone && directory.removed_ms < item.removed_ms)) return true;
  }
  return false;
}

// `items` are those of one path, in the order of their removal.
ChosenItem choose_earliest(const std::vector<TrashItem>& items) {
  const TrashItem& first = items.front();
  if (!was_undeleted(first)) {
    ChosenItem chosen{first, first.removed_ms, 0, false, !first.outdated};
    for (const TrashItem& one : items) {
      if (is_empty_directory(first) && one.type == FileType::directory && one.files > 0) chosen.later_tree = one.item;
    }
    return chosen;
  }
  const auto is_removed_again = [&](const TrashItem& one) { return !was_undeleted(one) && one.item == first.restored; };
  if (const auto again = std::ranges::find_if(items, is_removed_again); again != items.end())
    return {*again, first.removed_ms, first.changed_ms, false, !again->outdated};
  ChosenItem undone{first, first.removed_ms, first.changed_ms, true};
  if (const auto next = std::ranges::find_if_not(items, was_undeleted); next != items.end())
    undone.successor = std::make_shared<TrashItem>(*next);
  return undone;
}

ChosenItem choose_latest(const std::vector<TrashItem>& items) {
  const TrashItem* best = &items.front();
  for (const TrashItem& item : items) best = is_better_to_restore(item, *best) ? &item : best;
  return {*best, best->removed_ms, 0, false, !best->outdated};
}

void pair_with_database(ChosenItem& chosen, const ChosenItem& database, std::vector<TrashItem> items) {
  std::erase_if(items, was_undeleted);
  const TrashItem* own = client::companion_among(database, items);
  if (own != nullptr) static_cast<TrashItem&>(chosen) = *own;
  chosen.fits = own != nullptr;
  chosen.is_undone = chosen.is_undone && !chosen.fits;
}

// `database` is the record of an undelete that may have been interrupted before the journals.
void pair_with_returned(ChosenItem& chosen, const TrashItem& database, std::vector<TrashItem> items) {
  if (database.outdated || chosen.is_undone || chosen.is_superseded) return;
  std::erase_if(items,
                [&](const TrashItem& one) { return was_undeleted(one) || one.changed_ms > database.removed_ms; });
  const TrashItem* own = client::companion_among(database, items);
  if (own == nullptr) return;
  static_cast<TrashItem&>(chosen) = *own;
  chosen.fits = chosen.is_left_behind = true;
}

// A removed tree may hold another version of each item below it.
void relate_to_trees(ChosenItems& selection, bool latest_wins) {
  std::set<ChosenItems::key_type> in_the_way;
  for (auto& [place, chosen] : selection) {
    for (std::string above = parent_of(chosen.path); above != "/"; above = parent_of(above)) {
      const auto found = selection.find({std::ranges::count(above, '/'), above});
      if (found == selection.end() || is_empty_directory(found->second) || found->second.is_undone) continue;
      const ChosenItem& outer = found->second;
      if (outer.type == FileType::directory && chosen.nearest_tree == nullptr) chosen.nearest_tree = &outer;
      if (outer.type != FileType::directory) {
        if (latest_wins && outer.removed_ms < chosen.removed_ms) in_the_way.insert(found->first);
      } else if (chosen.tree == nullptr || outer.removed_ms > chosen.tree->removed_ms) {
        chosen.tree = &outer;
        chosen.is_superseded = chosen.is_superseded || (latest_wins && outer.removed_ms >= chosen.removed_ms);
      }
    }
  }
  for (const auto& place : in_the_way) selection.erase(place);
}

}  // namespace

Result<ChosenItems> select_items(Session& session, const std::string& root, std::optional<Since> since) {
  std::map<ChosenItems::key_type, std::vector<TrashItem>> by_path;
  std::map<std::string, std::int64_t> returns;      // without `since`: when an item last came back to each path
  std::map<std::string, TrashItem> last_undeletes;  // to their own paths
  std::int64_t wall_ahead = 0;
  // In this order, an item that is restored meanwhile is not missed.
  for (const bool undeleted : {false, true}) {
    const auto collect = [&](const TrashItem& item, std::int64_t now_ms, std::int64_t ahead) {
      const std::int64_t from = !since ? 0 : since->is_age ? now_ms - since->ms : since->ms - ahead;
      const bool matters =
          is_at_or_below(item.path, root) || (undeleted && item.changed_ms != 0 && is_at_or_below(root, item.path));
      wall_ahead = ahead;
      if (matters && undeleted && item.changed_ms > from && item.changed_ms >= last_undeletes[item.path].changed_ms)
        last_undeletes[item.path] = item;
      if (!matters || item.until_ms <= now_ms || item.removed_ms < from) return true;
      if (undeleted && !since) {
        if (!is_empty_directory(item))
          returns[item.path] = std::max({returns[item.path], item.removed_ms, item.changed_ms});
      } else {
        by_path[{std::ranges::count(item.path, '/'), item.path}].push_back(item);
      }
      return true;
    };
    if (Result<> walked = walk_trash(session, true, collect, undeleted); !walked) return fail(std::move(walked));
  }
  ChosenItems selection;
  // Directories come before their entries, and databases before their companions.
  for (; !by_path.empty(); by_path.erase(by_path.begin())) {
    auto& [place, items] = *by_path.begin();
    if (since) std::erase_if(items, [&](const TrashItem& item) { return is_of_later_directory(selection, item); });
    if (items.empty()) continue;
    std::ranges::sort(items, {}, [](const TrashItem& item) { return std::pair(item.removed_ms, item.item); });
    const auto undelete = last_undeletes.find(place.second);
    const bool is_overruled =
        since && undelete != last_undeletes.end() && has_overruled(undelete->second, items.front());
    // An age means a later time in each run, so only a fixed time can ask to revert an undelete.
    if (is_overruled && since->is_age) items.insert(items.begin(), undelete->second);
    ChosenItem& chosen = selection[place] = since ? choose_earliest(items) : choose_latest(items);
    if (is_overruled) chosen.earlier_run_ms = undelete->second.removed_ms + wall_ahead;
    for (std::string at = chosen.path; at != "/" && !chosen.is_superseded; at = parent_of(at))
      chosen.is_superseded = returns.contains(at) && returns[at] >= chosen.removed_ms;
    const ChosenItem* database = main_item_of(selection, chosen.path);
    if (database != nullptr && !database->is_undone) pair_with_database(chosen, *database, items);
    if (const auto back = last_undeletes.find(main_file_of(chosen.path).value_or(""));
        back != last_undeletes.end() && (database == nullptr || database->is_undone || database->is_superseded))
      pair_with_returned(chosen, back->second, std::move(items));
  }
  std::erase_if(selection, [&](const auto& one) { return !is_at_or_below(one.second.path, root); });
  relate_to_trees(selection, !since);
  return selection;
}

const ChosenItem* main_item_of(const ChosenItems& selection, const std::string& path) {
  const auto found = selection.find({std::ranges::count(path, '/'), main_file_of(path).value_or("")});
  return found == selection.end() ? nullptr : &found->second;
}

}  // namespace gfs::cli
