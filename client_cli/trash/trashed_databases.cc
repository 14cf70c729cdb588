#include "client_cli/trash/trashed_databases.h"

#include <cstdlib>
#include <map>

#include "bus/files/database_files.h"
#include "client_cli/mirror/copy/database_copy.h"

namespace gfs::client {

namespace {

// A program that has both files open may write to them after one command has removed them.
constexpr std::int64_t kOneCommandMs = 1000;

// By the suffix that a companion adds to the name of its database.
Task<std::map<std::string, std::vector<TrashItem>>> trashed_companions(Filesystem& filesystem, std::string database) {
  std::map<std::string, std::vector<TrashItem>> found;
  for (TrashItem after;;) {
    const bus::ListTrash::Reply page = co_await filesystem.trash_page(after, true);
    for (const TrashItem& item : page.items) {
      if (item.until_ms > page.now_ms && main_file_of(item.path) == database)
        found[item.path.substr(database.size())].push_back(item);
    }
    if (!page.more || page.items.empty()) co_return found;
    if (page.items.back().item == after.item) co_await fail(Code::malformed, "the master repeats a page of the trash");
    after = page.items.back();
  }
}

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

Task<std::vector<std::string>> restore_companions(Filesystem& filesystem, TrashItem database, std::string target) {
  std::vector<std::string> warnings;
  if (database.type != FileType::file) co_return warnings;
  const auto by_suffix = co_await trashed_companions(filesystem, database.path);
  if (by_suffix.empty() || !co_await is_database_file(filesystem, target)) co_return warnings;
  for (const auto& [suffix, candidates] : by_suffix) {
    const TrashItem* companion = companion_among(database, candidates);
    if (companion == nullptr) {
      warnings.push_back(
          fmt::format("{} stays in the trash, because it was not removed with its database", candidates.front().path));
      continue;
    }
    const Result<FileInfo> restored = co_await filesystem.restore_trash(companion->item, target + suffix).outcome();
    if (!restored) {
      co_await fail(restored.error().code, "the database {} was restored, but its journal @{:x} was not: {}", target,
                    companion->item.value, restored.error().message);
    }
  }
  co_return warnings;
}

}  // namespace gfs::client
