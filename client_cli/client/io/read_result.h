// ReadResult: the outcome of reading a range of one chunk. Every interface reads through it.
//
// A replica can return fewer bytes than were requested for four reasons, and only a hole may be shown as zeros.
// ChunkReader turns `lost` into an error, so its callers cannot overlook a loss.
//
// Pure.
#pragma once

#include <optional>

#include "base/bytes.h"
#include "bus/messages/types.h"
#include "client_cli/client/io/pace.h"

namespace gfs::client {

struct ReadResult {
  // Describes the part of the range that the replica did not return.
  enum class Kind : std::uint8_t {
    data,  // There is no such part, or the data ends there for now.
    hole,  // It was never written, and reads as zeros.
    gap,   // It is the unused end of a sealed chunk. It has addresses, but no offsets.
    lost,  // It contains bytes that were synced.
  };

  Bytes bytes;
  bool sealed = false;    // the chunk takes no more bytes
  ChunkHandle handle;     // 0: there was no chunk
  Version version;        // of the replica that answered
  bool in_doubt = false;  // the replica vouches only for synced bytes
  Kind kind = Kind::data;
  bus::Stamp loss_stamp = 0;                        // of the file, if read_filled() has found its end
  std::optional<Pace::Completion> completion = {};  // if a replica was asked
  std::uint64_t unsettled = 0;                      // as in bus::ReadChunk
  std::uint64_t filled = 0;                         // the zeros that read_filled() has added
  std::uint64_t gaps = 0;                           // as in the chunk's layout, if there are bytes
};

// Returns the length below which a replica has lost bytes. For a packed file, it counts from the start of the file.
std::uint64_t required_length(const bus::ChunkLayout& layout, bool replica_is_sealed);

// Classifies a read of `size` bytes at `offset`. A hole at the end of an existing chunk is still `data` here, because
// the master must confirm it (ChunkReader::read_filled).
ReadResult::Kind classify_read(const bus::ChunkLayout& layout, std::uint64_t offset, std::uint64_t size,
                               const ReadResult& got);

}  // namespace gfs::client
