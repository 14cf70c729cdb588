#include "client_cli/cli/commands/trash/trashed_databases.h"

#include <cstdlib>
#include <map>

#include "base/database_files.h"
#include "client_cli/client/mirror/copy/database_copy.h"

namespace gfs::cli {

namespace {

// A program that has both files open may write to them after one command has removed them.
constexpr std::int64_t kOneCommandMs = 1000;

}  // namespace

Task<bool> is_database_file(Filesystem& filesystem, std::string path) {
  path = co_await filesystem.real_path(std::move(path), true);
  const std::unique_ptr<transfer::ClusterFile> file = co_await transfer::ClusterFile::open(filesystem, path);
  if (!file) co_return false;
  co_return co_await mirror::has_database_header(*file);
}

Task<std::vector<std::string>> later_companions(Filesystem& filesystem, TrashItem item, bool may_replace) {
  std::vector<std::string> paths;
  if (!item.outdated || main_file_of(item.path)) co_return paths;
  bool has_journal = false;
  for (const std::string& path : companions_of(item.path)) {
    if (!co_await filesystem.exists(path)) continue;
    paths.push_back(path);
    has_journal = has_journal || co_await is_database_file(filesystem, path);
  }
  if (!has_journal && !co_await is_database_file(filesystem, item.path)) paths.clear();
  if (!paths.empty() && !may_replace && !co_await filesystem.exists(item.path)) {
    co_await fail(Code::refused,
                  "{} was written after its database was removed; move it away, or restore to another name",
                  paths.front());
  }
  co_return paths;
}

const TrashItem* companion_among(const TrashItem& database, std::span<const TrashItem> candidates) {
  const auto distance = [&](const TrashItem& one) { return std::abs(one.removed_ms - database.removed_ms); };
  const TrashItem* nearest = nullptr;
  for (const TrashItem& one : candidates) {
    if (one.path.ends_with("-journal") && one.removed_ms < database.removed_ms) continue;  // that was a commit
    const bool neither_changed_alone =
        database.changed_ms != 0 && database.changed_ms <= one.removed_ms && one.changed_ms <= database.removed_ms;
    if (!neither_changed_alone && distance(one) > kOneCommandMs) continue;
    if (nearest == nullptr || distance(one) < distance(*nearest)) nearest = &one;
  }
  return nearest;
}

Result<> restore_companions(Session& session, const TrashItem& database, const std::string& target) {
  if (database.type != FileType::file) return {};
  std::map<std::string, std::vector<TrashItem>> by_target;
  Result<> walked = walk_trash(session, true, [&](const TrashItem& item, std::int64_t now_ms, std::int64_t) {
    if (item.until_ms > now_ms && main_file_of(item.path) == database.path)
      by_target[target + item.path.substr(database.path.size())].push_back(item);
    return true;
  });
  if (!walked || by_target.empty()) return walked;
  const Result<bool> is_database =
      session.run<bool>([&](Filesystem& filesystem) { return is_database_file(filesystem, target); });
  if (!is_database) return fail(is_database.error());
  if (!*is_database) return {};
  for (const auto& [path, candidates] : by_target) {
    const TrashItem* companion = companion_among(database, candidates);
    if (companion == nullptr) {
      session.warn(
          fmt::format("{} stays in the trash, because it was not removed with its database", candidates.front().path));
      continue;
    }
    const Result<FileInfo> restored = session.run<FileInfo>(
        [&](Filesystem& filesystem) { return filesystem.restore_trash(companion->item, path, false); });
    if (!restored) {
      return fail(restored.error().code, "the database {} was restored, but its journal {} was not: {}", target,
                  item_text(companion->item), restored.error().message);
    }
  }
  return {};
}

}  // namespace gfs::cli
