// DirectWriter: writes a new local file from start to end, bypassing the page cache.
//
// A download is synced before it gets its name, so the page cache saves no time. Filling it is the largest part of the
// client's CPU time, and evicts the data of other programs. The writer gathers bytes in an aligned buffer, and falls
// back to buffered writes for the last part of the file and whenever the file system refuses a direct one.
//
// Blocks the calling thread.
#pragma once

#include <array>
#include <cstddef>
#include <memory>
#include <string_view>

#include "base/disk/disk.h"

namespace gfs::transfer {

class DirectWriter {
 public:
  // For an empty file; the caller keeps it open. Null unless it is on a block device: over a network, direct writes
  // would each wait for a round trip.
  static std::unique_ptr<DirectWriter> open(int descriptor);
  explicit DirectWriter(int descriptor);

  // Both return 0 or the errno. The file is complete only after finish().
  int write(std::string_view bytes);
  int finish();

 private:
  struct alignas(kDirectUnit) Buffer {
    std::array<char, std::size_t{2} << 20> bytes;
  };

  int flush();

  const int descriptor_;
  const std::unique_ptr<Buffer> buffer_;
  std::size_t gathered_ = 0;
};

}  // namespace gfs::transfer
