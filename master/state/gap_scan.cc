#include "master/state/gap_scan.h"

#include <vector>

namespace gfs::master {

void scan_gaps(Namespace& names, const ChunkTable& chunks, std::uint64_t chunk_size, InodeId file, std::uint32_t first,
               std::uint32_t end) {
  const Inode* inode = names.inode(file);
  if (inode == nullptr || !inode->appends) return;
  std::vector<std::uint64_t> gaps;
  chunks.walk_file(file, first, [&](std::uint32_t index, ChunkHandle handle) {
    if (index >= end) return false;
    const Chunk chunk = *chunks.find(handle);
    if (chunk.configuration.unwritten) return true;  // readers and copies take it for a hole
    if (chunk.sealed && chunk.sealed_length < chunk_size && (index > 0 || !chunks.part(file)))
      gaps.push_back(index * chunk_size + chunk.sealed_length);
    return true;
  });
  const std::uint64_t before = names.whole(file).bytes;
  names.gaps().replace(file, chunk_size, first * chunk_size, end * chunk_size, gaps);
  names.recount(file, before);
}

}  // namespace gfs::master
