// The log epoch is part of these numbers, so that no number of a lost future is ever given again.
//
//   log                 every segment and record carries its epoch; it only rises, at a segment's border
//   chunk handles       epoch << 48 and above
//   inode numbers       (epoch - 1) << 32 and above, except in the first epoch
//   versions of chunks  chunks of older epochs: above (epoch - 1) << 32 from their first change on
//   orders to cut       (epoch - 1) << 48 and above
//
// A new epoch begins when an operator adopts a restored directory, or a log that was cut
// (docs/operations/master_directory.md).
#pragma once

#include <algorithm>
#include <cstdint>

#include "base/id.h"

namespace gfs::master {

// The highest epoch that fits into the inode numbers (InodeTable).
inline constexpr std::uint64_t kEpochMax = 1024;

constexpr ChunkHandle handles_of(std::uint64_t epoch) { return {epoch << 48}; }
constexpr InodeId inodes_of(std::uint64_t epoch) { return {(epoch - 1) << 32}; }
constexpr Version versions_of(std::uint64_t epoch) { return {(epoch - 1) << 32}; }
constexpr std::uint64_t cuts_of(std::uint64_t epoch) { return (epoch - 1) << 48; }

// The epoch for a restore. A cluster that has created billions of files has used the inode numbers of later epochs, so
// these are skipped, with a margin for the files of the lost part of the log.
constexpr std::uint64_t epoch_after(std::uint64_t epoch, InodeId last) {
  constexpr std::uint64_t kMargin = 1ull << 31;
  return std::max(epoch + 1, ((last.value + kMargin) >> 32) + 2);
}

// True if the chunk was made in an earlier epoch: perhaps in the part of the log that was lost.
constexpr bool is_of_earlier_epoch(std::uint64_t epoch, ChunkHandle handle) {
  return epoch > 1 && handle <= handles_of(epoch);
}

// True if the chunk was made or changed in this epoch: no server can hold a newer version than the log knows. Otherwise
// servers may hold versions of a lost future.
constexpr bool is_of_epoch(std::uint64_t epoch, ChunkHandle handle, Version version) {
  return epoch == 1 || handle > handles_of(epoch) || version > versions_of(epoch);
}

}  // namespace gfs::master
