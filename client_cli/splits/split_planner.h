// Divides files into splits, and finds the servers that store each.
//
// The splits of a file cover it as it is during the call: an appended file with every acknowledged append, and another
// file up to its last sync. A split never spans two chunks, so each of its servers has the whole range.
//
// Used on the Filesystem's thread.
#pragma once

#include <vector>

#include "client_cli/client/filesystem.h"
#include "client_cli/splits/split.h"

namespace gfs::client {

inline constexpr std::size_t kSplitsMax = 1'000'000;

struct SplitOptions {
  SplitUnit unit = SplitUnit::bytes;
  std::uint64_t size = 0;    // the longest range; 0: a chunk
  std::uint64_t offset = 0;  // where the last split of an earlier plan ended; 0: the first retained byte
};

struct PlannedSplit {
  Split split;
  // The range as programs see it. That of lines ends before an unfinished last line.
  std::uint64_t offset = 0, length = 0;
  std::vector<bus::Member> members;  // none for a hole
};

// Divides a file, or the files below a directory in the order of Filesystem::tree_page(). There it leaves out links,
// special files, and all names that begin with "." or "_". unavailable: a file is being rewritten.
Task<std::vector<PlannedSplit>> plan_splits(Filesystem& filesystem, std::string path, SplitOptions options);

}  // namespace gfs::client
