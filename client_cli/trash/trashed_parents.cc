#include "client_cli/trash/trashed_parents.h"

#include <map>

namespace gfs::client {

Task<> restore_parents(Filesystem& filesystem, std::string path) {
  std::map<std::string, bus::ListTrash::Item> parents;
  for (bus::ListTrash::Item after;;) {
    const bus::ListTrash::Reply page = co_await filesystem.trash_page(after, true);
    for (const bus::ListTrash::Item& item : page.items) {
      if (item.until_ms <= page.now_ms || !is_empty_directory(item) || !path.starts_with(item.path + "/")) continue;
      if (bus::ListTrash::Item& latest = parents[item.path]; item.removed_ms >= latest.removed_ms) latest = item;
    }
    if (!page.more || page.items.empty()) break;
    if (page.items.back().item == after.item) co_await fail(Code::malformed, "the master repeats a page of the trash");
    after = page.items.back();
  }
  for (const auto& parent : parents) {
    Result<FileInfo> restored = co_await filesystem.restore_trash(parent.second.item, parent.first, true).outcome();
    if (!restored && restored.error().code != Code::already_exists) co_await fail(std::move(restored));
  }
}

}  // namespace gfs::client
