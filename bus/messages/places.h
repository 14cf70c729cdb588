// Places: the paths, inodes and chunks that a request accesses. They are checked against the directory to which a key
// is limited. Such a key cannot send requests that have no member `Places places() const`.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "base/id.h"

namespace gfs::bus {

struct Places {
  std::vector<std::string_view> along = {};  // must be the directory, inside it, or one of its ancestors
  std::vector<std::string_view> at = {};     // must be the directory or inside it
  std::vector<std::string_view> below = {};  // must be strictly inside the directory
  std::vector<InodeId> inodes = {};          // must be files inside the directory
  InodeId pack = {};                         // likewise, but it may already hold packed files (FinishPack)
  // A byte range of a chunk, for which the sender needs a ticket.
  struct Part {
    ChunkHandle handle;
    std::uint64_t begin = 0, end = 0;
    bool changes = false;  // the request modifies the range
  };
  std::optional<Part> part = {};
  std::optional<std::string_view> snapshot = {};  // the name of a snapshot that is created or removed

  static Places none() { return {}; }
  static Places of_chunk(ChunkHandle handle) { return {.part = Part{.handle = handle}}; }
};

}  // namespace gfs::bus
