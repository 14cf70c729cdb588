// Small files in the root of a data directory, which are read and replaced as a whole.
#pragma once

#include <string>

#include "base/disk/disk.h"

namespace gfs {

// Whether reading a file failed because of the file itself: it is missing, unreadable, or has wrong bytes.
inline bool is_damage(const Error& error) {
  return error.code == Code::corrupt || error.code == Code::io_error || error.code == Code::not_found;
}

// `stored` bypasses the page cache.
enum class SmallRead : std::uint8_t { cached, stored };

// Reads at most `size_max` + 1 bytes. Returns no bytes for a missing file, and fails with corrupt for an empty file.
Task<Bytes> read_small(Disk& disk, std::string path, std::size_t size_max, SmallRead from = SmallRead::cached);
// Atomic, and durable when it returns. Calls that may run at the same time need different suffixes.
Task<> replace_small(Disk& disk, std::string path, std::string content, std::string suffix = ".tmp");

}  // namespace gfs
