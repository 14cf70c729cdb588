#include "client_cli/cli/commands/trash/trash_items.h"

#include <optional>

#include "base/text.h"
#include "client_cli/trash/trashed_databases.h"

namespace gfs::cli {

namespace {

std::optional<InodeId> parse_item(std::string_view text) {
  const auto number = text.starts_with('@') ? parse_integer<std::uint64_t>(text.substr(1), 16) : std::nullopt;
  return number ? std::optional(InodeId{*number}) : std::nullopt;
}

}  // namespace

Result<> walk_trash(Session& session, bool for_change, const VisitTrash& visit, bool undeleted) {
  TrashItem after;
  while (true) {
    auto ask = [=](Filesystem& filesystem) { return filesystem.trash_page(after, for_change, undeleted); };
    Result<bus::ListTrash::Reply> page = session.run<bus::ListTrash::Reply>(ask);
    if (!page) return fail(std::move(page));
    for (const TrashItem& item : page->items) {
      const bool forward =
          item.until_ms > after.until_ms || (item.until_ms == after.until_ms && item.item > after.item);
      if (!forward) return fail(Code::malformed, "the trash: the master's pages are not in order at {}", item.path);
      if (!visit(item, page->now_ms, page->wall_ms == 0 ? 0 : page->wall_ms - page->now_ms)) return {};
      after = item;
    }
    if (!page->more || page->items.empty()) return {};
  }
}

std::string item_text(InodeId item) { return fmt::format("@{:x}", item.value); }

Result<TrashItem> find_in_trash(Session& session, const std::string& text, bool to_restore) {
  std::optional<InodeId> id = parse_item(text);
  std::string path;
  if (!id) {
    Result<std::string> full = session.path(text);
    if (!full) return fail(std::move(full));
    path = *std::move(full);
  }
  std::optional<TrashItem> found;
  Result<> walked = walk_trash(session, true, [&](const TrashItem& item, std::int64_t now_ms, std::int64_t) {
    if (item.until_ms <= now_ms || (id ? item.item != *id : item.path != path)) return true;
    if (!found || (to_restore ? is_better_to_restore(item, *found) : item.removed_ms >= found->removed_ms))
      found = item;
    return !id;
  });
  if (!walked) return fail(std::move(walked));
  if (!found) {
    return fail(Code::not_found, "{} is not in the trash", id ? "item " + item_text(*id) : path);
  }
  return *std::move(found);
}

Result<> warn_of_enclosing_tree(Session& session, const std::string& path) {
  TrashItem latest{.path = path};
  Result<> walked = walk_trash(session, true, [&](const TrashItem& item, std::int64_t now_ms, std::int64_t) {
    const bool encloses = item.type == FileType::directory && item.files > 0 && is_at_or_below(path, item.path);
    if (item.until_ms > now_ms && item.removed_ms >= latest.removed_ms && (encloses || is_at_or_below(item.path, path)))
      latest = item;
    return true;
  });
  if (!walked || is_at_or_below(latest.path, path)) return walked;
  session.warn(
      fmt::format("the last version of {} may be inside the removed directory {}; run `trash restore {} TARGET`", path,
                  latest.path, item_text(latest.item)));
  return {};
}

Result<> restore_parents(Session& session, const std::string& path) {
  return session.run<void>([&](Filesystem& filesystem) { return client::restore_parents(filesystem, path); });
}

Result<> restore_companions(Session& session, const TrashItem& database, const std::string& target) {
  const auto warnings = session.run<std::vector<std::string>>(
      [&](Filesystem& filesystem) { return client::restore_companions(filesystem, database, target); });
  if (!warnings) return fail(warnings.error());
  for (const std::string& warning : *warnings) session.warn(warning);
  return {};
}

bool is_at_or_below(std::string_view path, std::string_view root) {
  if (root == "/" || path == root) return true;
  return path.starts_with(root) && path[root.size()] == '/';
}

}  // namespace gfs::cli
