// DirtyRanges: the bytes that were written to a file and have not been sent yet.
//
// Ranges never overlap, and never cross a multiple of kBlock. Adjacent ones in the same block are merged. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"

namespace gfs::mount {

// Bytes at an offset of a file.
struct Patch {
  std::uint64_t offset = 0;
  Bytes bytes;
  std::uint64_t end() const { return offset + bytes.size(); }
};

// Copies the parts of the patches that lie in `buffer`, which begins at `offset`. Later patches win.
void apply_patches(const std::vector<Patch>& patches, std::uint64_t offset, std::string& buffer);

class DirtyRanges {
 public:
  static constexpr std::uint64_t kBlock = 1 << 20;
  struct Range {
    std::uint64_t offset = 0, size = 0;
  };

  void write(std::uint64_t offset, std::string bytes);
  // Adds copies of the dirty bytes in a range.
  void collect(Range range, std::vector<Patch>& patches) const;
  // The first range that ends after `offset`.
  std::optional<Range> next(std::uint64_t offset) const;
  // Removes and returns the range that begins there.
  Patch take(std::uint64_t offset);
  void clear() { *this = {}; }

  bool empty() const { return ranges_.empty(); }
  std::uint64_t end() const { return empty() ? 0 : ranges_.rbegin()->first + ranges_.rbegin()->second.size(); }
  // The memory that they take, roughly.
  std::uint64_t cost() const { return bytes_ + kRangeCost * ranges_.size(); }

 private:
  static constexpr std::uint64_t kRangeCost = 96;

  void write_in_block(std::uint64_t offset, std::string bytes);

  std::map<std::uint64_t, std::string> ranges_;
  std::uint64_t bytes_ = 0;
};

}  // namespace gfs::mount
