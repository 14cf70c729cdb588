// ColdChunks: the chunks that nobody uses, in 40 bytes each. Their state is that of their metadata files.
//
// Pure. Owned by ChunkRegistry.
#pragma once

#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "base/sorted_map.h"
#include "chunkserver/journal/index_page.h"

namespace gfs::chunkserver {

class ColdChunks {
 public:
  // False: a version was promised that the chunk does not have yet, or there are too many primaries.
  bool add(const IndexedChunk& chunk);
  std::optional<IndexedChunk> find(ChunkHandle handle) const;
  bool contains(ChunkHandle handle) const { return rows_.contains(handle); }
  void erase(ChunkHandle handle) { rows_.erase(handle); }
  std::size_t size() const { return rows_.size(); }
  // Ascending, beginning after `after`.
  std::vector<ChunkHandle> handles(ChunkHandle after, std::size_t limit) const;

 private:
  using Primaries = std::pair<ServerId, ServerId>;  // of the version, and of the fence
  struct Row {
    Version version;
    Serial serial;
    Lsn lsn = 0;
    std::uint32_t length = 0;
    std::uint16_t primaries = 0;
    bool damaged : 1 = false, distrusted : 1 = false, sealed : 1 = false, suspect : 1 = false, appended : 1 = false;
  };
  static_assert(sizeof(Row) == 32 && kChunkSize <= UINT32_MAX);

  SortedMap<ChunkHandle, Row> rows_;
  std::vector<Primaries> primaries_;
  std::map<Primaries, std::uint16_t> numbers_;  // their positions
};

}  // namespace gfs::chunkserver
