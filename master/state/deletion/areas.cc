#include "master/state/deletion/areas.h"

#include "master/state/expiry/expirable.h"
#include "master/state/namespace/path.h"

namespace gfs::master {

InodeId area_of(const MasterState& state, InodeId name) {
  const Namespace& names = state.names();
  InodeId at = names.inode(name)->type == FileType::directory ? name : names.inode(name)->parent;
  while (names.inode(at)->parent.value != 0 && names.inode(at)->parent != Namespace::kRoot &&
         names.policies().find(at) == nullptr && state.expiry().find(at) == nullptr)
    at = names.inode(at)->parent;
  return at;
}

InodeId area_of(const MasterState& state, std::string_view path) {
  const Result<std::vector<std::string_view>> components = split_path(path);
  return components ? area_of(state, state.names().nearest(*components).directory) : Namespace::kRoot;
}

Usage usage_of_area(const Namespace& names, InodeId area) {
  Usage usage = names.usage(area);
  if (area == Namespace::kRoot && names.snapshots().directory().value != 0)
    usage -= names.usage(names.snapshots().directory());
  return usage;
}

std::uint64_t turnover_around(const MasterState& state, const TrashItem& item) {
  const Namespace& names = state.names();
  const InodeId area = area_of(state, item.path);
  const bool is_file = names.inode(item.inode)->type != FileType::directory;
  if (area == Namespace::kRoot && (!is_file || item.path.rfind('/') != 0)) return 0;  // its area is gone
  const std::uint64_t bytes = names.whole(item.inode).bytes;
  const std::uint64_t turnover =
      state.deletions().turnover(names.path_of(area), usage_of_area(names, area).bytes, state.last_time());
  const ExpiryRule* rule = state.expiry().find(expiry_holder(state, area));
  if (is_file && rule != nullptr && rule->has_limit()) return std::max<std::uint64_t>(turnover, 1);
  return turnover >= bytes / 2 ? turnover : 0;
}

}  // namespace gfs::master
