// Extent: a range of a file with known contents, and the operations that store and verify it.
//
// Contents are slices of one block of random bytes, so they cost no time to generate, and simulated disks share most of
// their pages. Wrong contents give the error `corrupt`.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client_cli/client/filesystem.h"

namespace gfs::sim {

struct Extent {
  static constexpr std::uint64_t kSliceMax = 4 << 20;

  std::string path;
  std::uint64_t offset = 0, size = 0;
  std::uint64_t pattern = 0;  // selects the contents

  // Returns up to `length` bytes, starting at `from` within the extent. `length` is at most kSliceMax.
  Bytes contents(std::uint64_t from = 0, std::uint64_t length = kSliceMax) const;
};

// In these three, the extent is the whole file. upload_file() and download_file() work as `put` and `get` do.
Task<> upload_file(client::Filesystem& filesystem, Extent file);
Task<> download_file(client::Filesystem& filesystem, Extent file);
struct WritePattern {
  std::uint64_t piece = 1 << 20;
  std::uint64_t pieces_per_sync = 4;
  std::uint32_t replicas = 0;
};
// Creates the file, and fills it with one positional write at a time.
Task<> write_in_pieces(client::Filesystem& filesystem, Extent file, WritePattern how);

Task<> verify_extents(client::Filesystem& filesystem, std::vector<Extent> extents);

}  // namespace gfs::sim
