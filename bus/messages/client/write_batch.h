// Client -> primary: the small writes that precede a sync of one chunk, in one request.
#pragma once

#include <algorithm>

#include "bus/messages/client/chunkserver.h"

namespace gfs::bus {

// One write of a WriteBatch. Its request id has the client of the envelope, and this sequence.
struct BatchedWrite {
  std::uint64_t sequence = 0;
  std::uint64_t offset = 0, size = 0;
  std::vector<std::uint32_t> crcs;
  GFS_FIELDS(sequence, offset, size, crcs);
};

// Means the same as one WriteChunk with a payload for each write. So a batch is not atomic: each write has its own serial
// and outcome, and may be repeated alone or in another batch.
struct WriteBatch {
  static constexpr std::size_t kWritesMax = 64;
  static constexpr std::string_view kind = "chunk.write_batch";
  static constexpr Roles senders = kWriters;
  static constexpr Duration longest = kLongestCall;
  Places places() const {
    Places::Part part{handle, writes.empty() ? 0 : writes.front().offset, 0, true};
    for (const BatchedWrite& write : writes) {
      part.begin = std::min(part.begin, write.offset);
      part.end = std::max(part.end, write.offset + write.size);
    }
    return {.part = part};
  }
  // Each list has one element for each write.
  struct Reply {
    std::vector<std::uint16_t> codes;                    // 0: applied
    std::vector<std::string> texts;                      // of the errors
    std::vector<std::vector<std::string>> why;           // of the errors, as in the envelope
    std::vector<std::vector<std::uint32_t>> why_fields;  // bus/wire_reasons.h
    std::vector<Serial> serials;
    std::vector<std::uint64_t> lengths;
    bool synced = false;  // as in the reply to the last write
    WriteLoad load = {};  // of the write that waited longest for a disk
    GFS_FIELDS(codes, texts, why, why_fields, serials, lengths, synced, load);
  };
  ChunkHandle handle;
  Version version;
  std::vector<BatchedWrite> writes;
  std::uint64_t floor = 0;
  bool sync = false;   // the last write has `sync`; all writes without it have `more`
  Bytes payload = {};  // the bytes of the writes, one after the other
  GFS_FIELDS(handle, version, writes, floor, sync);
};

}  // namespace gfs::bus
