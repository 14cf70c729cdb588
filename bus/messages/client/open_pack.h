// Open packs: a small file that arrives alone is added to a pack (pack.h) that still accepts files.
//
//   OpenPack    client -> master    which pack takes the files of this directory? The client reuses the reply
//   AddToPack   client -> primary   the bytes go to the end of the pack, and are synced on all members
//   StoreFile   client -> master    one log entry gives the file its name and its part of the pack
//
// Only StoreFile changes anything that a reader can see. After any failure before it, the client adds the bytes again,
// to another pack; bytes that no file refers to are unused space.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// Returns the open pack for a file at `path`, and opens one if necessary. Clients share it, except that a key that is
// limited to a directory has packs of its own. Its ticket allows adding bytes, but neither reading nor overwriting.
//   refused: there is no pack now; store the file in a chunk of its own
struct OpenPack {
  static constexpr std::uint64_t kFullAt = 16 << 20;  // bytes; the master then offers another pack
  static constexpr std::string_view kind = "master.open_pack";
  static constexpr Roles senders = kWriters;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return file.value == 0 ? Places{.below = {path}} : Places{.inodes = {file}}; }
  struct Reply {
    InodeId pack;
    ChunkLayout layout;
    GFS_FIELDS(pack, layout);
  };
  std::string path;
  std::uint32_t replicas = 0;  // as in CreateFile
  ClientId client;             // spreads the clients of a large cluster over several packs
  InodeId failed;              // AddToPack has failed in this pack (0: none): the master closes it
  ServerId unreachable;        // as in LocateForWrite
  InodeId file = {};           // an existing file, instead of `path` and `replicas`
  bool parents = false;        // the parent of `path` may be missing, as in CommitFile
  GFS_FIELDS(path, replicas, client, failed, unreachable, file, parents);
};

// Writes at most 1 MiB at the end of the chunk, and replies when the bytes are on the disks of all members. A repeat
// writes them again.
//   sealed: the chunk is full
//   not_primary, stale_version, lease_lost, replica_failed: as for WriteChunk
struct AddToPack {
  static constexpr std::string_view kind = "chunk.add_to_pack";
  static constexpr Roles senders = kWriters;
  static constexpr Duration longest = kLongestCall;
  Places places() const { return {.part = Places::Part{.handle = handle, .changes = true}}; }
  struct Reply {
    std::uint64_t offset = 0;  // of the first byte, in the chunk
    GFS_FIELDS(offset);
  };
  ChunkHandle handle;
  Version version;
  std::vector<std::uint32_t> crcs;  // of the payload's 64 KiB pieces
  Bytes payload;
  GFS_FIELDS(handle, version, crcs);
};

// Creates a file from bytes that AddToPack has acknowledged. The errors are those of CreateFile and FinishFile, and:
//   sealed: the pack no longer takes this file; add its bytes to another pack, and send a new request
struct StoreFile {
  static constexpr std::string_view kind = "master.store_file";
  static constexpr Roles senders = kWriters;
  Places places() const {
    return inode.value == 0 ? Places{.below = {path}} : Places{.below = {path}, .inodes = {inode}};
  }
  using Reply = FileInfo;
  std::string path;
  bool replace = false;  // as in FinishFile
  Attributes attributes;
  InodeId inode;  // a file from BeginFile that has no chunk; 0: a new file
  InodeId pack;
  std::uint64_t offset = 0, size = 0;  // in the pack; from 1 byte to 1 MiB
  GFS_FIELDS(path, replace, attributes, inode, pack, offset, size);
};

}  // namespace gfs::bus
