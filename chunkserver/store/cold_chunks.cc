#include "chunkserver/store/cold_chunks.h"

namespace gfs::chunkserver {

bool ColdChunks::add(const IndexedChunk& chunk) {
  const ChunkMeta& meta = chunk.meta;
  if (meta.version.value == 0 || meta.fence != meta.version || primaries_.size() > UINT16_MAX) return false;
  const auto [number, is_new] =
      numbers_.try_emplace({meta.primary, meta.fenced_primary}, static_cast<std::uint16_t>(primaries_.size()));
  if (is_new) primaries_.push_back(number->first);
  rows_[meta.handle] = {.version = meta.version,
                        .serial = meta.serial,
                        .lsn = meta.lsn,
                        .length = static_cast<std::uint32_t>(meta.length),
                        .primaries = number->second,
                        .damaged = meta.damaged,
                        .distrusted = meta.distrusted,
                        .sealed = meta.sealed,
                        .suspect = meta.suspect,
                        .appended = chunk.appended};
  return true;
}

std::optional<IndexedChunk> ColdChunks::find(ChunkHandle handle) const {
  const Row* row = rows_.find(handle);
  if (row == nullptr) return std::nullopt;
  return IndexedChunk{{.handle = handle,
                       .version = row->version,
                       .primary = primaries_[row->primaries].first,
                       .serial = row->serial,
                       .length = row->length,
                       .lsn = row->lsn,
                       .fence = row->version,
                       .fenced_primary = primaries_[row->primaries].second,
                       .damaged = row->damaged,
                       .distrusted = row->distrusted,
                       .sealed = row->sealed,
                       .suspect = row->suspect},
                      row->appended};
}

std::vector<ChunkHandle> ColdChunks::handles(ChunkHandle after, std::size_t limit) const {
  std::vector<ChunkHandle> found;
  rows_.walk(after, [&](ChunkHandle handle, const Row&) {
    if (found.size() < limit) found.push_back(handle);
    return found.size() < limit;
  });
  return found;
}

}  // namespace gfs::chunkserver
