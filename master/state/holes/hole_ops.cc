#include "master/state/holes/hole_ops.h"

#include "master/state/state_update.h"

namespace gfs::master {

Decision apply_op(StateUpdate& update, const NoteHolesOp& op) {
  for (const auto& [handle, stored] : op.chunks)
    update.chunks.set_stored(handle, stored < update.state.chunk_size() ? std::optional(stored) : std::nullopt);
  for (const InodeId file : op.files) update.recount_holes(file);
  return {};
}

void count_all_holes(StateUpdate& update) {
  const Namespace& names = update.names;
  names.entries().walk_all([&](InodeId /*directory*/, std::string_view /*name*/, InodeId id) {
    update.recount_holes(id);
    return true;
  });
  const auto count = [&](const auto& item) {
    update.recount_holes(item.inode);
    return true;
  };
  names.trash().walk(0, {}, count);
  names.unfinished().walk(0, {}, count);
}

}  // namespace gfs::master
