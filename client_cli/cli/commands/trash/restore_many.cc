#include "client_cli/cli/commands/trash/restore_many.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "base/units.h"
#include "bus/files/database_files.h"
#include "client_cli/cli/commands/trash/selection.h"
#include "client_cli/cli/session/time_option.h"
#include "client_cli/cli/transfer/shown_copy.h"
#include "client_cli/client/filesystem_parts.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/trash/trashed_databases.h"

namespace gfs::cli {

namespace {

constexpr std::string_view kCommand = "trash restore";

Result<Since> since_of(Session& session, const std::string& text) {
  if (const Result<Duration> age = parse_duration(text)) return Since{to_ms(*age), true};
  const Result<std::int64_t> seconds = parse_time(session, "since", text);
  if (!seconds) return fail(seconds.error().code, "{}, or is an age such as 2h", seconds.error().message);
  return Since{*seconds * 1000};
}

// The master displaces the entry and its journals in the same step, so an interruption never leaves the path empty.
Task<> replace_with_item(Filesystem& filesystem, ChosenItem* chosen, std::vector<std::string> in_the_way) {
  const std::string path = chosen->path;
  if ((co_await filesystem.policy(parent_of(path))).effective.trash_ms == 0)
    co_await fail(Code::refused, "{} was not replaced, because its directory has no trash", path);
  in_the_way.insert(in_the_way.begin(), path);
  client::Context& context = filesystem.parts().context;
  const bus::RestoreTrash ask{.item = chosen->item, .path = path, .displaces = std::move(in_the_way)};
  (void)co_await context.master.change(ask, "restore " + path, context.deadline());
}

// Counts as no file if the path exists and is not replaced.
Task<Moved> restore_one(Filesystem& filesystem, ChosenItem* chosen, bool replace) {
  if (chosen->is_undone) {
    if (!chosen->successor || co_await filesystem.exists(chosen->path)) co_return Moved{.files = 0};
    static_cast<TrashItem&>(*chosen) = *chosen->successor;
  }
  const ChosenItem* tree = chosen->tree;
  const bool is_later = tree != nullptr && chosen->removed_ms > tree->removed_ms;
  // A tree that it belongs in would displace it when it comes back.
  for (const ChosenItem* outer = chosen->nearest_tree; outer != nullptr; outer = outer->nearest_tree) {
    if (chosen->removed_ms <= outer->removed_ms && !outer->is_back && !outer->is_superseded)
      co_return Moved{.files = 0};
  }
  if (is_later && tree->is_back && chosen->type == FileType::file) {
    const Result<FileInfo> there = co_await filesystem.stat_at_master(chosen->path).outcome();
    replace = replace || (there && there->type == FileType::file);
    chosen->outdated = true;  // the journals there are those of the tree
  }
  replace = replace && !chosen->is_superseded;
  const std::vector<std::string> journals = co_await client::later_companions(filesystem, *chosen, replace);
  Result<FileInfo> restored = fail(Code::already_exists, "a journal is in the way");
  if (journals.empty()) restored = co_await filesystem.restore_trash(chosen->item, chosen->path, true).outcome();
  if (!restored && !replace && restored.error().code == Code::not_a_directory) co_return Moved{.files = 0};
  if (restored || restored.error().code != Code::already_exists) {
    co_await std::move(restored);
  } else if (!replace ||
             (is_empty_directory(*chosen) && (co_await filesystem.stat(chosen->path)).type == chosen->type)) {
    co_return Moved{.files = 0};
  } else {
    co_await replace_with_item(filesystem, chosen, journals);
  }
  chosen->is_back = true;
  co_return Moved{};
}

// `main` is null if no item with the path of its database was chosen.
Task<Moved> restore_companion(Filesystem& filesystem, ChosenItem* chosen, const ChosenItem* main, bool replace) {
  if (chosen->is_undone) co_return Moved{.files = 0};
  if (chosen->is_left_behind) main = nullptr;
  const std::string database = main_file_of(chosen->path).value_or("");
  if (!co_await filesystem.exists(database)) {
    if (main != nullptr) co_await fail(Code::refused, "{} stays in the trash with its database", chosen->path);
  } else if (!chosen->fits || (main != nullptr ? !main->is_back : co_await filesystem.exists(chosen->path))) {
    chosen->misfit = co_await client::is_database_file(filesystem, database);
    if (chosen->misfit) co_return Moved{.files = 0};
  }
  co_return co_await restore_one(filesystem, chosen, replace);
}

Result<> restore_all(Session& session, ChosenItems& selection, bool replace, JobsDone& done) {
  constexpr std::size_t kBatch = 4096;
  using Item = ChosenItems::value_type*;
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

// Returns the number of journals that stayed in the trash.
std::uint64_t warn_of_items(Session& session, const ChosenItems& selection, bool replace) {
  std::uint64_t misfits = 0;
  for (const auto& [place, chosen] : selection) {
    if (chosen.is_undone && !chosen.is_back && chosen.returned_ms == 0)
      session.warn(fmt::format("{} was left as it is, because its item was restored under another name", chosen.path));
    if (chosen.type == FileType::directory && chosen.files > 0 && !chosen.is_back && !chosen.is_superseded && !replace)
      session.warn(
          fmt::format("-f would move the whole present {} to the trash; to keep both, run `trash restore {} TARGET`",
                      chosen.path, item_text(chosen.item)));
    if (chosen.later_tree.value != 0)
      session.warn(fmt::format("a later directory {} stays in the trash; to get it, run `trash restore {} TARGET`",
                               chosen.path, item_text(chosen.later_tree)));
    if (!chosen.misfit) continue;
    ++misfits;
    session.warn(fmt::format("{} stays in the trash, because it does not belong to the present database", chosen.path));
  }
  return misfits;
}

void warn_of_earlier_run(Session& session, const ChosenItems& selection, Since since) {
  WallMs earliest = INT64_MAX;
  for (const auto& [place, chosen] : selection) {
    if (chosen.earlier_run_ms != 0 && (since.is_age || chosen.is_back))
      earliest = std::min(earliest, chosen.earlier_run_ms);
  }
  if (earliest == INT64_MAX) return;
  session.warn(fmt::format("{} an earlier undelete; if you meant to repeat it, run this again with --since {}",
                           since.is_age ? "only a UTC time, and not an age, reverts" : "this has reverted",
                           format_wall(earliest)));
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
    const Result<Since> given = since_of(session, arguments.value("since"));
    if (!given) return fail(given.error());
    since = *given;
  }
  Result<ChosenItems> selection = select_items(session, *root, since);
  if (!selection) return fail(selection.error());
  if (Result<> checked = warn_of_enclosing_tree(session, *root); !checked) return fail(std::move(checked));
  if (selection->empty()) return fail(Code::not_found, "the trash has no such items at or below {}", *root);
  if (Result<> above = restore_parents(session, *root); !above) return fail(std::move(above));
  JobsDone done;
  Result<> ran = restore_all(session, *selection, arguments.has("force"), done);
  if (!ran) return fail(std::move(ran));
  if (const ChosenItem& top = selection->begin()->second; top.is_back && top.path == *root) {
    if (Result<> whole = restore_companions(session, top, top.path); !whole) return fail(std::move(whole));
  }
  const std::uint64_t misfits = warn_of_items(session, *selection, arguments.has("force"));
  if (since) warn_of_earlier_run(session, *selection, *since);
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
