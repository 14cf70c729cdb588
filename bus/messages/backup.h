// Client -> master, for operators: a backup of its state, and what is left on the chunkservers after one was restored.
#pragma once

#include <string>
#include <vector>

#include "bus/messages/types.h"

namespace gfs::bus {

// Begins a backup, or asks whether the one that was begun is ready. It has everything that was acknowledged before this
// was asked first. The master keeps it for its reader until that has been silent for a minute.
//   overloaded: too many are being read · no_space, io_error · not_found: it is gone, or another master leads now
struct BeginBackup {
  static constexpr std::string_view kind = "backup.begin";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::uint64_t backup = 0;
    bool ready = false;  // the rest is set
    ClusterId cluster;
    std::uint64_t epoch = 0;   // of the log
    std::uint64_t index = 0;   // the last log entry in it
    std::uint64_t size = 0;    // of the checkpoint
    std::int64_t time_ms = 0;  // the master's wall clock
    std::string key;           // the file of the master's key, with its secret half; empty: the cluster has no keys
    std::string program;
    std::vector<std::string> endorsements = {};  // with which older key files trust the restored master
    GFS_FIELDS(backup, ready, cluster, epoch, index, size, time_ms, key, program, endorsements);
  };
  std::uint64_t backup = 0;  // 0: begins one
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

// Asks for a page of the chunks of earlier log epochs that a server holds, and no file has: most were written after the
// backup that the master was restored from.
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
    ChunkHandle through;  // ask again after this one
    bool last = true;
    std::int64_t left_ms = -1;  // until they become garbage; -1: not known
    GFS_FIELDS(orphans, through, last, left_ms);
  };
  ServerId server;
  ChunkHandle after;
  GFS_FIELDS(server, after);
};

// Puts orphans of a server into its quarantine, where they are kept for some more time. What a file has stays.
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

// To a chunkserver: reads the bytes that it has of an orphan, whatever its version. At most 1 MiB.
//   corrupt: a block does not verify; another server may have a good one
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

// To a shadow that keeps its copy on a disk: it takes the place of the master, which is lost. It answers, and then starts
// anew as a master of a later log epoch.
//   refused: a master answers, or servers that could know of one do not, or the shadow keeps nothing
//   unavailable: its copy is not complete yet
struct PromoteShadow {
  static constexpr std::string_view kind = "shadow.promote";
  static constexpr Roles senders = kWriters;
  static constexpr bool for_admins = true;
  struct Reply {
    std::uint64_t epoch = 0;  // of the log, from now on
    std::uint64_t index = 0;  // the last entry that the shadow has
    std::int64_t behind_ms = 0;
    GFS_FIELDS(epoch, index, behind_ms);
  };
  bool master_is_off = false;  // the operator knows: no server has to say so
  GFS_FIELDS(master_is_off);
};

}  // namespace gfs::bus
