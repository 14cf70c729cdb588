// Groups packed files into ranges of their packs, each of which takes one read. Pure.
#pragma once

#include "bus/messages/client/pack.h"
#include "master/state/state.h"

namespace gfs::master {

struct PackRange {
  ChunkHandle pack;
  std::uint64_t begin = 0, end = 0;
  std::vector<bus::LocatePacked::File> files;
};

// Whether a range may include a few bytes of other files. A key that is limited to a directory must not read those.
enum class PackGaps : std::uint8_t { excluded, bridged };

// Keeps the limits of bus::LocatePacked, and leaves out the paths that name no packed file.
std::vector<PackRange> pack_ranges(const MasterState& state, const std::vector<std::string>& paths, PackGaps gaps);

}  // namespace gfs::master
