#include "master/state/namespace/undeletes.h"

#include <cstdlib>

#include "master/state/namespace/path.h"

namespace gfs::master {

void Undeletes::note(const Record& item, WallMs now) {
  std::string path =
      fmt::format("{}/{} {}{}", item.path, item.inode.value, item.returned, item.is_empty_directory ? "e" : "");
  if (!split_path(path)) return;  // it is too long for a row
  if (size() >= kRecordsMax) erase(first()->inode);
  add({item.id, std::move(path), item.removed, now + item.until - item.removed});
}

void Undeletes::drop_expired(WallMs now, std::uint64_t limit) {
  for (; limit > 0 && has_expired(now); --limit) erase(first()->inode);
}

void Undeletes::walk(WallMs until, InodeId after, const std::function<bool(const Record&)>& visit) const {
  DetachedRows::walk(until, after, [&](const Row& row) {
    const std::size_t slash = row.path.rfind('/');
    char* rest = nullptr;
    const InodeId inode{std::strtoull(row.path.c_str() + slash + 1, &rest, 10)};
    return visit({{inode, row.path.substr(0, slash), row.since, row.order},
                  row.inode,
                  std::strtoll(rest, nullptr, 10),
                  row.path.ends_with('e')});
  });
}

}  // namespace gfs::master
