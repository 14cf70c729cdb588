#include "client_cli/cli/commands/trash/restore_many.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/database_files.h"
#include "base/units.h"
#include "client_cli/cli/commands/trash/trash_items.h"
#include "client_cli/cli/commands/trash/trashed_databases.h"
#include "client_cli/cli/session/time_option.h"
#include "client_cli/cli/transfer/shown_copy.h"
#include "client_cli/client/transfer/paths.h"

namespace gfs::cli {

namespace {

constexpr std::string_view kCommand = "trash restore";

// The value of --since: either an age or a time of the wall clock.
struct Since {
  std::int64_t ms = 0;
  bool is_age = false;
};

Result<Since> since_of(const std::string& text) {
  if (const Result<Duration> age = parse_duration(text)) return Since{to_ms(*age), true};
  const Result<std::int64_t> seconds = parse_time("since", text);
  if (!seconds) return fail(seconds.error().code, "{}, or is an age such as 2h", seconds.error().message);
  return Since{*seconds * 1000};
}

struct Chosen : TrashItem {
  bool is_undone = false;  // an earlier run has put an older item in its place
  bool fits = true;        // it can be the companion of the file that will be beside it
  bool restored = false;
  bool misfit = false;  // it stayed, because that file is a database
};
// Ordered by depth, so that a directory is restored before items that were removed from it earlier.
using Selection = std::map<std::pair<std::ptrdiff_t, std::string>, Chosen>;

// Whether a directory above the item was removed before it. The item then comes from a new directory with that path.
bool is_of_later_directory(const Selection& selection, const std::string& path, const Chosen& item) {
  for (std::string above = parent_of(path); above != "/"; above = parent_of(above)) {
    const auto found = selection.find({std::ranges::count(above, '/'), above});
    if (found != selection.end() && found->second.removed_ms < item.removed_ms) return true;
  }
  return false;
}

// Returns the chosen item to which an item with this path would be a companion, or null.
const Chosen* main_item_of(const Selection& selection, const std::string& path) {
  const auto found = selection.find({std::ranges::count(path, '/'), main_file_of(path).value_or("")});
  return found == selection.end() ? nullptr : &found->second;
}

// Of several items with one path, this takes the latest, or with `since` the one that existed at that time.
Result<Selection> select(Session& session, const std::string& root, std::optional<Since> since) {
  Selection selection;
  std::map<std::string, std::vector<TrashItem>> companions;
  Result<> walked = walk_trash(session, true, [&](const TrashItem& item, std::int64_t now_ms, std::int64_t ahead) {
    const std::int64_t from = !since ? 0 : since->is_age ? now_ms - since->ms : since->ms - ahead;
    if (item.until_ms <= now_ms || item.removed_ms < from || !is_at_or_below(item.path, root)) return true;
    if (main_file_of(item.path)) companions[item.path].push_back(item);
    const bool is_later = since && (item.type == FileType::directory || item.changed_ms >= from);
    const Chosen candidate{item, is_later && item.superseded, !item.outdated};
    Chosen& chosen = selection.try_emplace({std::ranges::count(item.path, '/'), item.path}, candidate).first->second;
    if (since ? item.removed_ms < chosen.removed_ms : is_better_to_restore(item, chosen)) chosen = candidate;
    return true;
  });
  if (!walked) return fail(std::move(walked));
  for (const auto& [path, candidates] : companions) {
    const Chosen* main = main_item_of(selection, path);
    if (main == nullptr) continue;
    Chosen& chosen = selection.at({std::ranges::count(path, '/'), path});
    const TrashItem* own = companion_among(*main, candidates);
    if (own != nullptr) static_cast<TrashItem&>(chosen) = *own;
    chosen.fits = own != nullptr;
  }
  if (since)
    std::erase_if(selection,
                  [&](const auto& one) { return is_of_later_directory(selection, one.first.second, one.second); });
  return selection;
}

Task<> replace_with_item(Filesystem& filesystem, InodeId item, std::string path, std::vector<std::string> in_the_way) {
  if ((co_await filesystem.policy(parent_of(path))).effective.trash_ms == 0)
    co_await fail(Code::refused, "{} was not replaced, because its directory has no trash", path);
  if (in_the_way.empty() || co_await filesystem.exists(path)) in_the_way.insert(in_the_way.begin(), path);
  std::map<std::string, InodeId> displaced;
  for (const std::string& one : in_the_way) displaced[one] = (co_await filesystem.remove(one, true)).item;
  const Result<FileInfo> restored = co_await filesystem.restore_trash(item, path, true).outcome();
  if (restored) co_return;
  for (const auto& [one, current] : displaced) {
    if (!co_await filesystem.restore_trash(current, one, true).outcome()) break;
  }
  co_await fail(restored.error());
}

// Counts as no file if the path exists and is not replaced.
Task<Moved> restore_one(Filesystem& filesystem, Chosen* chosen, bool replace) {
  if (chosen->is_undone) co_return Moved{.files = 0};
  const std::vector<std::string> journals = co_await later_companions(filesystem, *chosen, replace);
  Result<FileInfo> restored = fail(Code::already_exists, "a journal is in the way");
  if (journals.empty()) restored = co_await filesystem.restore_trash(chosen->item, chosen->path, true).outcome();
  if (!restored && !replace && restored.error().code == Code::not_a_directory) co_return Moved{.files = 0};
  if (restored || restored.error().code != Code::already_exists) {
    co_await std::move(restored);
  } else if (!replace ||
             (is_empty_directory(*chosen) && (co_await filesystem.stat(chosen->path)).type == chosen->type)) {
    co_return Moved{.files = 0};
  } else {
    co_await replace_with_item(filesystem, chosen->item, chosen->path, journals);
  }
  chosen->restored = true;
  co_return Moved{};
}

// `main` is null if no item with the path of its database was chosen.
Task<Moved> restore_companion(Filesystem& filesystem, Chosen* chosen, const Chosen* main, bool replace) {
  const std::string database = main_file_of(chosen->path).value_or("");
  if (!co_await filesystem.exists(database)) {
    if (main != nullptr) co_await fail(Code::refused, "{} stays in the trash with its database", chosen->path);
  } else if (!chosen->fits || (main != nullptr ? !main->restored : co_await filesystem.exists(chosen->path))) {
    chosen->misfit = co_await is_database_file(filesystem, database);
    if (chosen->misfit) co_return Moved{.files = 0};
  }
  co_return co_await restore_one(filesystem, chosen, replace);
}

Result<> restore_all(Session& session, Selection& selection, bool replace, JobsDone& done) {
  constexpr std::size_t kBatch = 4096;
  using Item = Selection::value_type*;
  // Items with others below them come by depth. The rest follows with the newest first, which a size limit prefers.
  std::set<std::string> parents;
  for (const auto& [place, chosen] : selection) {
    for (std::string above = parent_of(place.second); parents.insert(above).second;) above = parent_of(above);
  }
  constexpr std::ptrdiff_t kCompanions = PTRDIFF_MAX;
  const auto stage = [&](Item item) {
    const auto& [depth, path] = item->first;
    if (parents.contains(path)) return depth;
    return main_file_of(path) ? kCompanions : kCompanions - 1;
  };
  std::vector<Item> items;
  for (auto& item : selection) items.push_back(&item);
  std::ranges::sort(items, {}, [&](Item item) { return std::pair(stage(item), -1 - item->second.written_ms); });
  for (auto at = items.begin(); at != items.end() && !done.halted();) {
    std::vector<FileJob> jobs;
    for (const std::ptrdiff_t current = stage(*at); at != items.end() && stage(*at) == current && jobs.size() < kBatch;
         ++at) {
      auto restore = [&selection, item = &(*at)->second, replace, current](Filesystem& filesystem) {
        return current == kCompanions
                   ? restore_companion(filesystem, item, main_item_of(selection, item->path), replace)
                   : restore_one(filesystem, item, replace);
      };
      jobs.push_back({(*at)->first.second, 0, std::move(restore)});
    }
    if (Result<> ran = run_jobs(session, kCommand, std::move(jobs), done); !ran) return ran;
  }
  return {};
}

}  // namespace

Result<int> restore_many(Session& session, const Arguments& arguments) {
  if (arguments.count() > 1 || arguments.has("req") || arguments.has("show-req")) {
    return fail(Code::invalid_argument, "-r and --since take one path, and no request id");
  }
  const Result<std::string> root = session.path(arguments.count() > 0 ? arguments[0] : "/");
  if (!root) return fail(root.error());
  std::optional<Since> since;
  if (arguments.has("since")) {
    const Result<Since> given = since_of(arguments.value("since"));
    if (!given) return fail(given.error());
    since = *given;
  }
  Result<Selection> selection = select(session, *root, since);
  if (!selection) return fail(selection.error());
  if (selection->empty()) return fail(Code::not_found, "the trash has no such items at or below {}", *root);
  if (Result<> above = restore_parents(session, *root); !above) return fail(std::move(above));
  JobsDone done;
  if (Result<> ran = restore_all(session, *selection, arguments.has("force"), done); !ran) return fail(std::move(ran));
  if (const Chosen& top = selection->begin()->second; top.restored && top.path == *root) {
    if (Result<> whole = restore_companions(session, top, top.path); !whole) return fail(std::move(whole));
  }
  std::uint64_t misfits = 0;
  for (const auto& [place, chosen] : *selection) {
    if (!chosen.misfit) continue;
    ++misfits;
    session.warn(fmt::format("{} stays in the trash, because it does not belong to the present database", chosen.path));
  }
  const std::uint64_t skipped = done.halted() ? 0 : selection->size() - done.files - done.failed;
  if (session.out().json()) {
    session.out().object({{"path", *root}, {"restored", done.files}, {"skipped", skipped}});
  } else {
    session.out().note(fmt::format("{}: {} restored", kCommand, done.files));
    if (skipped > misfits)
      session.warn(fmt::format(
          "{} were skipped because {}", skipped - misfits,
          arguments.has("force") ? "their paths are already restored" : "their paths exist; -f replaces them"));
  }
  return exit_of(done);
}

}  // namespace gfs::cli
