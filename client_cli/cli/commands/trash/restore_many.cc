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

struct Chosen {
  InodeId item;
  std::int64_t removed_ms = 0;
  std::int64_t written_ms = 0;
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

// Of several items with one path, this takes the latest, or with `since` the one that existed at that time.
Result<Selection> select(Session& session, const std::string& root, std::optional<Since> since) {
  Selection selection;
  Result<> walked = walk_trash(session, true, [&](const TrashItem& item, std::int64_t now_ms, std::int64_t ahead) {
    const std::int64_t from = !since ? 0 : since->is_age ? now_ms - since->ms : since->ms - ahead;
    if (item.until_ms <= now_ms || item.removed_ms < from || !is_at_or_below(item.path, root)) return true;
    const Chosen candidate{item.item, item.removed_ms, item.written_ms};
    Chosen& chosen = selection.try_emplace({std::ranges::count(item.path, '/'), item.path}, candidate).first->second;
    if (since ? item.removed_ms < chosen.removed_ms : item.removed_ms >= chosen.removed_ms) chosen = candidate;
    return true;
  });
  if (!walked) return fail(std::move(walked));
  if (since)
    std::erase_if(selection,
                  [&](const auto& one) { return is_of_later_directory(selection, one.first.second, one.second); });
  return selection;
}

// Counts as no file if the path exists and is not replaced.
Task<Moved> restore_one(Filesystem& filesystem, InodeId item, std::string path, bool replace) {
  Result<FileInfo> restored = co_await filesystem.restore_trash(item, path, true).outcome();
  if (!restored && !replace && restored.error().code == Code::not_a_directory) co_return Moved{.files = 0};
  if (!restored && restored.error().code == Code::already_exists) {
    if (!replace) co_return Moved{.files = 0};
    if ((co_await filesystem.policy(parent_of(path))).effective.trash_ms == 0) {
      co_await fail(Code::refused, "{} was not replaced, because its directory has no trash", path);
    }
    const bus::Remove::Reply current = co_await filesystem.remove(path, true);
    restored = co_await filesystem.restore_trash(item, path, true).outcome();
    if (!restored) (void)co_await filesystem.restore_trash(current.item, path, true).outcome();
  }
  co_await std::move(restored);
  co_return Moved{};
}

Task<Moved> restore_companion(Filesystem& filesystem, InodeId item, std::string path, bool replace) {
  if (!co_await filesystem.exists(main_file_of(path).value_or(path)))
    co_await fail(Code::refused, "{} stays in the trash with its database", path);
  co_return co_await restore_one(filesystem, item, path, replace);
}

Result<> restore_all(Session& session, const Selection& selection, bool replace, JobsDone& done) {
  constexpr std::size_t kBatch = 4096;
  using Item = const Selection::value_type*;
  // Items with others below them come by depth. The rest follows with the newest first, which a size limit prefers.
  std::set<std::string> parents;
  for (const auto& [place, chosen] : selection) {
    for (std::string above = parent_of(place.second); parents.insert(above).second;) above = parent_of(above);
  }
  constexpr std::ptrdiff_t kCompanions = PTRDIFF_MAX;
  const auto stage = [&](Item item) {
    const auto& [depth, path] = item->first;
    if (parents.contains(path)) return depth;
    return selection.contains({depth, main_file_of(path).value_or("")}) ? kCompanions : kCompanions - 1;
  };
  std::vector<Item> items;
  for (const auto& item : selection) items.push_back(&item);
  std::ranges::sort(items, {}, [&](Item item) { return std::pair(stage(item), -1 - item->second.written_ms); });
  for (auto at = items.begin(); at != items.end() && !done.halted();) {
    std::vector<FileJob> jobs;
    for (const std::ptrdiff_t current = stage(*at); at != items.end() && stage(*at) == current && jobs.size() < kBatch;
         ++at) {
      auto restore = [item = *at, replace, current](Filesystem& filesystem) {
        return (current == kCompanions ? restore_companion : restore_one)(filesystem, item->second.item,
                                                                          item->first.second, replace);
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
  const Result<Selection> selection = select(session, *root, since);
  if (!selection) return fail(selection.error());
  if (selection->empty()) return fail(Code::not_found, "the trash has no such items at or below {}", *root);
  JobsDone done;
  if (Result<> ran = restore_all(session, *selection, arguments.has("force"), done); !ran) return fail(std::move(ran));
  const std::uint64_t skipped = done.halted() ? 0 : selection->size() - done.files - done.failed;
  if (session.out().json()) {
    session.out().object({{"path", *root}, {"restored", done.files}, {"skipped", skipped}});
  } else {
    session.out().note(fmt::format("{}: {} restored", kCommand, done.files));
    if (skipped > 0) session.warn(fmt::format("{} were skipped because their paths exist; -f replaces them", skipped));
  }
  return exit_of(done);
}

}  // namespace gfs::cli
