#include "client_cli/s3/page/history.h"

#include <algorithm>

#include "bus/dial_errors.h"
#include "client_cli/transfer/paths.h"
#include "client_cli/trash/trashed_databases.h"
#include "client_cli/trash/trashed_parents.h"

namespace gfs::s3::page {

namespace {

using client::TrashItem;
using Snapshot = bus::ListSnapshots::Snapshot;

constexpr int kTrashPagesMax = 10;
constexpr WallMs kClockToleranceMs = 1000;
constexpr std::size_t kTrashRowsMax = 200, kVersionsMax = 200;

Task<> require_unrestricted_key(Visit& visit) {
  if (co_await is_restricted_key(visit))
    co_await reject(kRestrictedKey, "the trash and snapshots need an access key for the whole cluster");
}

Result<TrashItem> item_in(const Call& call) {
  const Result<std::uint64_t> item = call.number("item", 0), until = call.number("until", 0);
  if (!item || !until) return fail(item ? until.error() : item.error());
  return TrashItem{.item = InodeId{*item}, .until_ms = static_cast<std::int64_t>(*until)};
}

Json position_json(const TrashItem& item) {
  return {{"item", std::to_string(item.item.value)}, {"until", item.until_ms}};
}

Json item_json(const TrashItem& item, WallMs ahead) {
  Json json = position_json(item);
  json.update({{"path", encoded(item.path)},
               {"is_directory", item.type == bus::FileType::directory},
               {"files", item.files},
               {"size", item.bytes},
               {"removed_ms", item.removed_ms + ahead},
               {"until_ms", item.until_ms + ahead}});
  return json;
}

bool contains_path(std::string_view top, std::string_view path) {
  return path == top || path.starts_with(without_slash(top) + "/");
}

// The trash is ordered by expiry, which can be postponed, so the position in the request is only where to start.
Task<TrashItem> find_item(Visit& visit) {
  const TrashItem wanted = co_await item_in(visit.call);
  TrashItem after{.item = InodeId{wanted.item.value - 1}, .until_ms = wanted.until_ms};
  for (int pages = 0; pages < kTrashPagesMax; ++pages) {
    const bus::ListTrash::Reply page = co_await visit.call.filesystem->trash_page(after, true);
    const auto found = std::ranges::find(page.items, wanted.item, &TrashItem::item);
    if (found != page.items.end() && found->until_ms > page.now_ms && visit.shows(found->path)) co_return *found;
    if (found != page.items.end() || !page.more || page.items.empty()) break;
    after = page.items.back();
  }
  co_return co_await Result<TrashItem>(reject(kMissing, "this item was not found in the trash"));
}

// The empty page after the last item, which tells the master's time.
Task<bus::ListTrash::Reply> end_of_trash(Visit& visit) {
  const TrashItem last{.item = InodeId{UINT64_MAX}, .until_ms = INT64_MAX};
  co_return co_await visit.call.filesystem->trash_page(last, true);
}

WallMs wall_clock_offset(const bus::ListTrash::Reply& page) {
  return page.wall_ms == 0 ? 0 : page.wall_ms - page.now_ms;
}

// Creates the parents that are missing. The master follows no symbolic link for a restore.
Task<std::vector<std::string>> restore_to(client::Filesystem& filesystem, TrashItem item, std::string path) {
  if (path == item.path) (void)co_await client::later_companions(filesystem, item, false);
  if (!co_await filesystem.exists(transfer::parent_of(path))) co_await client::restore_parents(filesystem, path);
  (void)co_await filesystem.restore_trash(item.item, path, true);
  // The item has left the trash, so an error would invite a second attempt that cannot succeed.
  auto warnings = co_await client::restore_companions(filesystem, std::move(item), std::move(path)).outcome();
  co_return warnings ? *std::move(warnings) : std::vector{warnings.error().message};
}

}  // namespace

Task<bool> is_restricted_key(Visit& visit) {
  Result<bus::ListTrash::Reply> page = co_await end_of_trash(visit).outcome();
  if (!page && (page.error().code != Code::not_allowed || bus::is_key_refused(page.error())))
    co_await fail(std::move(page));
  co_return !page;
}

Task<Json> position_in_trash(Visit& visit, bus::Remove::Reply removed) {
  const Result<bus::ListTrash::Reply> page = co_await end_of_trash(visit).outcome();
  if (!page) co_return Json::object();
  // A removal reports its expiry by the wall clock, and the trash is ordered by the master's time.
  const WallMs until = removed.until_ms - wall_clock_offset(*page) - kClockToleranceMs;
  co_return position_json({.item = removed.item, .until_ms = std::max<WallMs>(until, 0)});
}

Task<HttpResponse> list_trash(Visit& visit) {
  const std::string path = co_await visit.path();
  co_await require_unrestricted_key(visit);
  TrashItem after = co_await item_in(visit.call);
  std::vector<TrashItem> latest;
  std::uint64_t count = 0;
  bus::ListTrash::Reply page{.more = true};
  for (int pages = 0; page.more && pages < kTrashPagesMax; ++pages) {
    page = co_await visit.call.filesystem->trash_page(after, true);
    if (page.items.empty()) page.more = false;
    for (const TrashItem& item : page.items) {
      after = item;
      if (item.until_ms <= page.now_ms || !contains_path(path, item.path) || !visit.shows(item.path)) continue;
      if (!item.path.contains(visit.call.parameter("containing"))) continue;
      ++count;
      latest.push_back(item);
    }
    std::ranges::sort(latest, std::greater(), &TrashItem::removed_ms);
    latest.resize(std::min(latest.size(), kTrashRowsMax));
  }
  Json items = Json::array();
  for (const TrashItem& item : latest) items.push_back(item_json(item, wall_clock_offset(page)));
  co_return json_response(
      {{"items", std::move(items)}, {"count", count}, {"next", page.more ? position_json(after) : Json()}});
}

Task<HttpResponse> restore_item(Visit& visit) {
  const std::string path = co_await visit.entry_path();
  co_await require_unrestricted_key(visit);
  const TrashItem item = co_await find_item(visit);
  const std::vector<std::string> warnings = co_await restore_to(*visit.call.filesystem, item, path);
  co_return json_response({{"warnings", warnings}});
}

Task<HttpResponse> list_versions(Visit& visit) {
  const std::string path = co_await visit.entry_path();
  co_await require_unrestricted_key(visit);
  std::vector<Snapshot> snapshots = co_await visit.call.filesystem->snapshots();
  std::erase_if(snapshots, [&](const Snapshot& one) { return !contains_path(one.source, path); });
  std::ranges::sort(snapshots, std::greater(), &Snapshot::time_ms);
  const std::size_t older = snapshots.size() - std::min(snapshots.size(), kVersionsMax);
  snapshots.resize(snapshots.size() - older);
  Json versions = Json::array();
  for (const Snapshot& one : snapshots) {
    const std::string there = transfer::join("/.snapshots/" + one.name, transfer::below(one.source, path));
    const Object found = co_await visit.call.objects.look(there);
    if (found.kind != Object::Kind::file) continue;
    versions.push_back({{"snapshot", encoded(one.name)},
                        {"time_ms", one.time_ms},
                        {"mtime_ms", found.mtime_ms},
                        {"size", found.size},
                        {"link", visit.view_link(there)}});
  }
  co_return json_response({{"versions", std::move(versions)}, {"older_snapshots", older}});
}

}  // namespace gfs::s3::page
