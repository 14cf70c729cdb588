// Client -> master: requests about an open file, which is named by its inode because its path may have changed.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Like Stat. The reply has the current path, which is empty if the file is unfinished or in the trash.
struct StatInode {
  static constexpr std::string_view kind = "master.stat_inode";
  static constexpr Roles senders = kAnyClient;
  Places places() const { return {.inodes = {inode}}; }
  using Reply = FileInfo;
  InodeId inode;
  GFS_FIELDS(inode);
};

// Like Truncate. not_found: the file has no path, and `nameless` is not set.
//   conflict: `copy` lacks bytes that the truncation would remove, because the file was written after it was copied
struct TruncateInode {
  static constexpr std::string_view kind = "master.truncate_inode";
  static constexpr Roles senders = kWriters;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return {.inodes = {inode}}; }
  using Reply = FileInfo;
  InodeId inode;
  std::uint64_t size = 0;
  bool nameless = false;  // the file may be in the trash, or have a path that is too long for a request
  LockHolder holder = {};
  InodeId copy = {};     // 0, or a file that must still share the chunks from `size` on.
  bool gapless = false;  // as in Truncate
  std::size_t unused_fields() const { return gapless ? 0 : 1; }
  GFS_FIELDS(inode, size, nameless, holder, copy, gapless);
};

// Asks for one page of a file's gaps, from which a FileMap translates between offsets and addresses
// (bus/files/file_map.h).
struct ListGaps {
  static constexpr std::string_view kind = "master.list_gaps";
  static constexpr Roles senders = kAnyClient;
  static constexpr std::size_t kPageMax = 100'000;
  Places places() const { return {.inodes = {inode}}; }
  struct Reply {
    std::vector<std::uint64_t> gaps;  // the end of each sealed chunk that is not full, in order
    bool more = false;                // ask again from the chunk after the last gap
    std::uint64_t before = 0;         // the total size of the gaps before `from`
    std::uint64_t begin = 0;          // the address of the first byte that is kept
    std::uint64_t expired_gaps = 0;   // the total size of the gaps before `begin`
    GFS_FIELDS(gaps, more, before, begin, expired_gaps);
  };
  InodeId inode;
  std::uint64_t from = 0;  // an address
  GFS_FIELDS(inode, from);
};

// Copies a range of `source` to the same offset of `target` by sharing its chunks. The range begins at a chunk, and ends
// at one or with the source.
//   conflict: the caller must copy the bytes instead. The source takes appends, is packed or is being written, or the target
//     takes appends, is packed, or has a chunk at or after `offset`
//   quota_exceeded
struct ShareChunks {
  static constexpr std::string_view kind = "master.share_chunks";
  static constexpr Roles senders = kWriters;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return {.inodes = {source, target}}; }
  struct Reply {
    std::uint32_t index = 0;  // of the last chunk that the target has got
    ChunkHandle handle;       // of that chunk; 0: the range is a hole
    std::uint64_t epoch = 0;  // of the master's log
    GFS_FIELDS(index, handle, epoch);
  };
  InodeId source, target;
  std::uint64_t offset = 0, size = 0;
  LockHolder holder = {};
  GFS_FIELDS(source, target, offset, size, holder);
};

// Announces a writer before its bytes reach the chunkservers (docs/design/versions.md). A claim is not a lock, and lapses
// after kLastsMs unless it is repeated.
//   not_found: the file is gone, or is being opened and has no name
struct ClaimFile {
  static constexpr std::string_view kind = "master.claim_file";
  static constexpr Roles senders = kWriters;
  static constexpr std::int64_t kLastsMs = 300'000;
  Places places() const { return {.inodes = {inode}}; }
  using Reply = Done;
  InodeId inode;
  std::uint64_t writer = 0;         // random, never 0
  std::uint64_t from = UINT64_MAX;  // the writer changes no byte before this offset
  bool opening = false;
  bool closing = false;  // ends the claim
  GFS_FIELDS(inode, writer, from, opening, closing);
};

}  // namespace gfs::bus
