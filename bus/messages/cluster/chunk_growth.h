// Master -> chunkserver: asks which chunks have grown, while a client subscribes to live events.
#pragma once

#include "bus/messages/types.h"

namespace gfs::bus {

// A long poll for the chunks that were written since the previous reply. If `after` is not the `next` of the server's
// latest reply, the server starts over, and lists every chunk that may be longer than the master knows. A lost message, a
// restart and a new leader therefore lose nothing.
//   conflict: a later request has replaced this one
struct AwaitGrowth {
  static constexpr std::string_view kind = "server.await_growth";
  static constexpr Roles senders = kMaster;
  struct Length {
    ChunkHandle handle;
    Version version;
    std::uint64_t length = 0;
    bool committed = false;  // the sender is the active primary, and all members have these bytes
    GFS_FIELDS(handle, version, length, committed);
  };
  struct Reply {
    std::uint64_t next = 0;
    std::vector<Length> chunks;
    GFS_FIELDS(next, chunks);
  };
  std::uint64_t after = 0;         // 0: start over
  std::vector<ChunkHandle> again;  // chunks of the previous reply that are to be listed again
  std::uint32_t wait_ms = 0;       // at most 5 s
  GFS_FIELDS(after, again, wait_ms);
};

}  // namespace gfs::bus
