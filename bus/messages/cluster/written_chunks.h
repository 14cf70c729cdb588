// Chunkserver -> master: reports modified chunks, in case a writer dies before it reports its file itself (SetSize).
// Master -> chunkserver: asks how much such chunks store.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// A primary reports a chunk a few seconds after its last mutation, or after a minute of continuous mutations. The
// master records any growth or overwrite that it did not know about. Idempotent.
//   unavailable: the server is not registered in this session
struct ReportWritten {
  static constexpr std::string_view kind = "server.report_written";
  static constexpr Roles senders = kChunkserver;
  struct Written {
    ChunkHandle handle;
    std::uint64_t length = 0;         // the committed length; 0: the sender is no longer the primary
    std::int64_t overwritten_ms = 0;  // the time of the last overwrite, on the master's clock; 0: none
    bool synced = false;              // a writer has synced since, and normally reports the change itself
    GFS_FIELDS(handle, length, overwritten_ms, synced);
  };
  struct Reply {
    std::vector<ChunkHandle> again;  // nothing could be recorded now: report them again later
    GFS_FIELDS(again);
  };
  ServerId server;
  SessionId session;
  std::vector<Written> chunks;  // at most 1024
  std::int64_t now_ms = 0;      // on the clock of `overwritten_ms`
  GFS_FIELDS(server, session, chunks, now_ms);
};

// Asks how many bytes these replicas store: their lengths without their holes. It reads no data.
struct MeasureChunks {
  static constexpr std::string_view kind = "server.measure_chunks";
  static constexpr Roles senders = kMaster;
  static constexpr std::size_t kChunksMax = 64;
  struct Replica {
    Version version;  // 0: the server has no replica, or one that is in doubt or damaged
    std::uint64_t length = 0, stored = 0;
    GFS_FIELDS(version, length, stored);
  };
  struct Reply {
    std::vector<Replica> replicas;  // in the order of `handles`
    GFS_FIELDS(replicas);
  };
  std::vector<ChunkHandle> handles;
  GFS_FIELDS(handles);
};

}  // namespace gfs::bus
