#include "client_cli/client/io/read_result.h"

#include "base/mutant.h"

namespace gfs::client {

// A sealed replica may be shorter than its layout because of a truncation, which only the master can rule out.
std::uint64_t required_length(const bus::ChunkLayout& layout, bool replica_is_sealed) {
  if (MUTANT("short_chunk_is_complete")) return 0;
  return layout.packed || (layout.sealed && !replica_is_sealed) ? layout.length : layout.min_length;
}

ReadResult::Kind classify_read(const bus::ChunkLayout& layout, std::uint64_t offset, std::uint64_t size,
                               const ReadResult& got) {
  using enum ReadResult::Kind;
  if (layout.handle.value == 0) return offset + size <= layout.length ? hole : data;
  if (got.bytes.size() == size) return data;
  if (offset + got.bytes.size() < required_length(layout, got.sealed)) return lost;
  return got.sealed ? gap : data;
}

}  // namespace gfs::client
