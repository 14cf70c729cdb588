// ZeroPadding: keeps zeros ahead of the end of a log file.
//
// The sync of a file that has grown also commits the file system's journal, which costs a second flush and three or more
// blocks. A record that replaces zeros needs neither. fallocate() is not enough: its blocks are still marked as unwritten.
//
// Readers take zeros at the end of the last file of a log for its end, and anywhere else for damage. So the owner must cut
// them off, durably, before it begins another file.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/disk/disk.h"

namespace gfs {

class ZeroPadding {
 public:
  // `file_max`: the size at which the log begins another file.
  ZeroPadding(Disk& disk, std::uint64_t file_max) : disk_(disk), step_(std::min(kStepMax, file_max / 4)) {}

  struct Write {
    std::uint64_t offset = 0, size = 0;
    std::uint64_t unsynced = 0;  // the bytes before it that will share its sync
  };
  // Call it before each write at the end of the log. It never fails: without zeros, the file simply grows.
  Task<> prepare(File& file, Write write);
  // Whether the file may be longer than this.
  bool extends_beyond(std::uint64_t end) const { return attempted_ > end; }
  // The file was cut at its last record, or another one was begun.
  void note_cut() { attempted_ = 0; }

 private:
  static constexpr std::uint64_t kStepMax = 256 << 10;

  Disk& disk_;
  const std::uint64_t step_;
  std::uint64_t attempted_ = 0;  // the end of the latest zeros, even if writing them failed
  std::uint64_t small_writes_ = 0;
  bool is_useless_ = false;
};

// Returns the size of `bytes` without the zeros at their end.
inline std::size_t unpadded_size(std::string_view bytes) { return bytes.find_last_not_of('\0') + 1; }

}  // namespace gfs
