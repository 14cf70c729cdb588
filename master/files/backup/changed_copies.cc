#include "master/files/backup/changed_copies.h"

#include <algorithm>
#include <set>

namespace gfs::master {

namespace {

// Packs are left out, because they never change in place.
std::map<ChunkHandle, std::set<InodeId>> files_of(const MasterState& state,
                                                  const std::map<ChunkHandle, std::uint64_t>& chunks) {
  std::map<ChunkHandle, std::set<InodeId>> files;
  if (chunks.empty()) return files;
  state.chunks().walk_borrowed([&](InodeId file, std::uint32_t index, ChunkHandle handle) {
    if (!chunks.contains(handle) || (index == 0 && state.chunks().part(file))) return true;
    files[handle].insert(file);
    if (const InodeId owner = state.chunks().find(handle)->inode; owner.value != 0) files[handle].insert(owner);
    return true;
  });
  return files;
}

bool has_later_stamp(const MasterState& state, InodeId file, const std::map<ChunkHandle, std::int64_t>& stamps) {
  return std::ranges::any_of(state.chunks().range(file, 0, kChunksMax), [&](ChunkHandle handle) {
    const auto stamp = stamps.find(handle);
    return stamp != stamps.end() && stamp->second >= state.names().inode(file)->ctime_ns;
  });
}

}  // namespace

std::map<InodeId, bool> find_changed_copies(const MasterState& state,
                                            const std::map<ChunkHandle, std::uint64_t>& renewed,
                                            const std::map<ChunkHandle, std::int64_t>& stamps) {
  std::map<InodeId, bool> found, stamped;
  for (const auto& [handle, files] : files_of(state, renewed)) {
    const std::uint64_t end = state.chunks().find(handle)->index * state.chunk_size() + renewed.at(handle);
    for (const InodeId writer : files) {
      if (!state.names().check_changeable(writer)) continue;
      if (!stamped.contains(writer)) stamped[writer] = has_later_stamp(state, writer, stamps);
      for (const InodeId file : files) {
        const bool has_evidence = stamped[writer] || end > state.names().inode(file)->size;
        if (file != writer && (has_evidence || !state.pack_holds().backup_has(writer))) found[file] |= has_evidence;
      }
    }
  }
  return found;
}

}  // namespace gfs::master
