// Places: what a request is about. A key that is limited to a directory is held to it by this; a request whose kind has no
// member `Places places() const` is refused to it.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "base/id.h"

namespace gfs::bus {

struct Places {
  std::vector<std::string_view> along = {};  // paths in the directory, the directory itself, or those above it
  std::vector<std::string_view> at = {};     // paths in the directory, or the directory itself
  std::vector<std::string_view> below = {};  // paths in it
  std::vector<InodeId> inodes = {};          // of files in it
  InodeId pack = {};                         // the same, of a file that may have parts already (FinishPack)
  // Of a chunk, which the sender needs a ticket for.
  struct Part {
    ChunkHandle handle;
    std::uint64_t begin = 0, end = 0;
    bool changes = false;  // the bytes there
  };
  std::optional<Part> part = {};
  std::optional<std::string_view> snapshot = {};  // the name of a snapshot that is created or removed

  static Places none() { return {}; }
  static Places of_chunk(ChunkHandle handle) { return {.part = Part{.handle = handle}}; }
};

}  // namespace gfs::bus
