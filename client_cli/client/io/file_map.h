// FileMap: translates between gapless offsets, which skip the gaps after sealed chunks, and those of the cluster.
//
//   cluster   |aaaaaa..|bbbbbbb.|ccc
//   gapless   |aaaaaa|bbbbbbb|ccc
//
// Pure.
#pragma once

#include <cstdint>
#include <vector>

namespace gfs::client {

class FileMap {
 public:
  FileMap() = default;
  // The last three arguments are those of bus::MountLook::Reply.
  FileMap(std::uint64_t chunk_size, const std::vector<std::uint64_t>& gaps, std::uint64_t begin,
          std::uint64_t expired_gaps);

  // The cluster's offset of a byte, and the number of bytes from there to the next gap.
  struct Run {
    std::uint64_t offset = 0, size = 0;
  };
  Run locate(std::uint64_t offset) const;
  // The cluster's size of a file that has this gapless size; and the reverse.
  std::uint64_t stored_size(std::uint64_t size) const { return size == 0 ? 0 : locate(size - 1).offset + 1; }
  std::uint64_t shown_size(std::uint64_t stored) const;
  // Whether a gap ends at this offset of the cluster.
  bool gap_ends_at(std::uint64_t stored) const;
  // The cluster's offset of the first byte that retention has kept.
  std::uint64_t begin() const { return begin_; }

 private:
  struct Gap {
    std::uint64_t begin = 0, end = 0;  // in the cluster
    std::uint64_t shown = 0;           // gapless
  };

  std::vector<Gap> gaps_;
  std::uint64_t begin_ = 0, expired_gaps_ = 0;
};

}  // namespace gfs::client
