// Operator requests to back up the master's state, and to handle the chunks that are orphaned by a restore.
#pragma once

#include <string>
#include <vector>

#include "bus/messages/types.h"

namespace gfs::bus {

// Starts a backup, or polls whether it is ready. The backup includes every change that was acknowledged before the
// first request. The master discards it after its reader has been idle for a minute.
//   overloaded: too many backups are being read · no_space, io_error
//   not_found: the backup has expired, or the leader has changed
struct BeginBackup {
  static constexpr std::string_view kind = "backup.begin";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::uint64_t backup = 0;
    bool ready = false;  // if true, the following fields are set
    ClusterId cluster;
    std::uint64_t epoch = 0;   // of the log
    std::uint64_t index = 0;   // the last log entry in it
    std::uint64_t size = 0;    // of the checkpoint
    std::int64_t time_ms = 0;  // the master's wall clock
    std::string key;           // the master's key file, including the secret; empty: the cluster has no keys
    std::string program;
    std::vector<std::string> endorsements = {};  // let clients with older key files trust the restored master
    GFS_FIELDS(backup, ready, cluster, epoch, index, size, time_ms, key, program, endorsements);
  };
  std::uint64_t backup = 0;  // 0 starts a new backup
  GFS_FIELDS(backup);
};

// Asks for a piece of the checkpoint in a backup, with its checksums as on the master's disk.
struct ReadBackup {
  static constexpr std::string_view kind = "backup.read";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::uint32_t crc = 0;  // CRC32C of the payload
    Bytes payload;
    GFS_FIELDS(crc);
  };
  std::uint64_t backup = 0;
  std::uint64_t offset = 0;
  GFS_FIELDS(backup, offset);
};

// Lists a page of a server's orphans: chunks from earlier log epochs that no file references. Most of them were written
// after the backup from which the master was restored.
struct ListOrphans {
  static constexpr std::string_view kind = "orphan.list";
  static constexpr Roles senders = kAnyClient;
  static constexpr bool for_admins = true;
  struct Orphan {
    ChunkHandle handle;
    Version version;
    Version fence;  // the version that the server has promised
    std::uint64_t length = 0;
    GFS_FIELDS(handle, version, fence, length);
  };
  struct Reply {
    std::vector<Orphan> orphans;
    ChunkHandle through;  // pass this as `after` to get the next page
    bool last = true;
    std::int64_t left_ms = -1;  // until they become garbage; -1: not known
    GFS_FIELDS(orphans, through, last, left_ms);
  };
  ServerId server;
  ChunkHandle after;
  GFS_FIELDS(server, after);
};

// Moves orphans into the server's quarantine. Chunks that a file references are left alone.
struct DropOrphans {
  static constexpr std::string_view kind = "orphan.drop";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::uint32_t dropped = 0;
    std::uint32_t kept = 0;  // in use, or not an orphan
    GFS_FIELDS(dropped, kept);
  };
  ServerId server;
  std::vector<ListOrphans::Orphan> orphans;  // at most 64
  GFS_FIELDS(server, orphans);
};

// Reads up to 1 MiB of an orphan from a chunkserver, regardless of the replica's version.
//   corrupt: a block fails its checksum; another server may have a good replica
struct ReadOrphan {
  static constexpr std::string_view kind = "orphan.read";
  static constexpr Roles senders = kAnyClient;
  static constexpr bool for_admins = true;
  struct Reply {
    std::vector<std::uint32_t> crcs;  // of the pieces
    std::uint64_t length = 0;
    Bytes payload;
    GFS_FIELDS(crcs, length);
  };
  ChunkHandle handle;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;
  GFS_FIELDS(handle, offset, size);
};

// Promotes a standby to replace a lost master. The standby replies, and then restarts as the master of a new log epoch.
//   refused: a master is running, too few servers confirm that there is none, or the shadow has no data directory
//   unavailable: its copy is not complete yet
struct PromoteShadow {
  static constexpr std::string_view kind = "shadow.promote";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::uint64_t epoch = 0;  // the new log epoch
    std::uint64_t index = 0;  // the last entry that the shadow has
    std::int64_t behind_ms = 0;
    GFS_FIELDS(epoch, index, behind_ms);
  };
  bool master_is_off = false;  // the operator guarantees that the master is down, so servers need not confirm it
  GFS_FIELDS(master_is_off);
};

}  // namespace gfs::bus
