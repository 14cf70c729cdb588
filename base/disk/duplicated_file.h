// DuplicatedFile: a small file that cannot be rebuilt, and is therefore stored twice, as NAME and NAME.copy.
//
// Both end with a CRC32C. NAME is written first.
#pragma once

#include <string>

#include "base/disk/small_file.h"

namespace gfs {

struct DuplicatedFile {
  // Whether either copy exists.
  Task<bool> exists(Disk& disk) const;
  // Returns the first valid copy, or no bytes if neither exists. Changes nothing.
  Task<Bytes> load(Disk& disk) const;
  Task<> save(Disk& disk, std::string content) const;
  // Replaces a copy that is missing, damaged or outdated with the other one. The caller holds the directory's lock.
  // Never fails, but returns the I/O error that has prevented the repair, or an empty string.
  Task<std::string> repair(Disk& disk) const;

  const char* name;
  std::size_t size_max;
  // Validates the content, and returns a number that is higher for later contents. If both are equal, NAME counts.
  Result<std::uint64_t> (*rank)(const Bytes& content);
};

}  // namespace gfs
