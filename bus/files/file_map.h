// FileMap: translates between the offsets of a file and its addresses.
//
// A byte's offset is the number of bytes before it. Its address is `chunk index * chunk size + position in the chunk`.
// The two differ after a gap, which is the unused end of a sealed chunk. Users see only offsets.
//
//   addresses   |aaaaaa..|bbbbbbb.|ccc
//   offsets     |aaaaaa|bbbbbbb|ccc
//
// The gaps of expired chunks are known only as a sum, so positions before begin() have no exact translation.
//
// Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <span>
#include <vector>

namespace gfs::bus {

class FileMap {
 public:
  FileMap() = default;
  // The last three arguments are those of ListGaps::Reply.
  FileMap(std::uint64_t chunk_size, const std::vector<std::uint64_t>& gaps, std::uint64_t begin,
          std::uint64_t expired_gaps);

  // The address of a byte, and the number of bytes from there to the next gap.
  struct Run {
    std::uint64_t offset = 0, size = 0;
  };
  Run locate(std::uint64_t offset) const;
  // The address at which a file of this size ends.
  std::uint64_t stored_size(std::uint64_t size) const {
    return size == 0 ? 0 : std::max(size, locate(size - 1).offset + 1);  // the sum may wrap
  }
  // The number of bytes before an address, which is its offset.
  std::uint64_t shown_size(std::uint64_t address) const;
  std::uint64_t gaps_before(std::uint64_t address) const { return address - shown_size(address); }
  bool gap_ends_at(std::uint64_t address) const;
  // The address of the first byte that retention has kept.
  std::uint64_t begin() const { return begin_; }

  bool has_gaps() const { return !gaps_.empty(); }
  // The addresses at which the first `most` gaps at or after `from` begin.
  std::vector<std::uint64_t> gaps_from(std::uint64_t from, std::size_t most) const;
  // Replaces the gaps that begin in the addresses [from, to).
  void replace(std::uint64_t chunk_size, std::uint64_t from, std::uint64_t to, std::span<const std::uint64_t> gaps);

 private:
  struct Gap {
    std::uint64_t begin = 0, end = 0;  // addresses
    std::uint64_t offset = 0;
  };

  std::vector<Gap> gaps_;
  std::uint64_t begin_ = 0, expired_gaps_ = 0;
};

}  // namespace gfs::bus
