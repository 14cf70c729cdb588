// ChunkReads: reads whole blocks, verifies them, and cuts them to the requested range.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "bus/messages/cluster/chunk_replicas.h"
#include "chunkserver/store/chunk_registry.h"
#include "chunkserver/store/store_core.h"

namespace gfs::chunkserver {

struct ReadBytes {
  Bytes bytes;
  std::vector<std::uint32_t> checksums;  // one per piece
  std::uint64_t length = 0;
  Version version;
  std::uint64_t unsettled = 0;  // as in bus::ReadChunk
};

// Where a read takes the bytes from: `memory` means wherever the machine has them, `disk` what is stored. `direct` is
// like `memory`, but does not fill the page cache.
enum class ReadFrom : std::uint8_t { memory, disk, direct };

// The result of reading all blocks of a chunk.
struct BlocksSeen {
  std::vector<std::uint32_t> bad;     // blocks that do not match their checksum
  std::vector<std::uint64_t> hashes;  // of all blocks
};

struct VerifiedPart {
  std::uint64_t bytes = 0;
  std::vector<std::uint32_t> bad;
  std::uint32_t next = 0;  // the next block to verify
  bool last = true;        // there is none
};

class ChunkReads {
 public:
  ChunkReads(StoreCore& core, ChunkRegistry& chunks) : core_(core), chunks_(chunks) {}

  // corrupt: names chunk and block; on_damage has been called.
  Task<ReadBytes> read(ChunkHandle handle, std::uint64_t offset, std::uint64_t size);
  // The replica's state, with its digest. not_found.
  Task<bus::ReplicaState> state(ChunkHandle handle);
  // The checksums of the blocks. not_found, corrupt.
  Task<std::vector<std::uint32_t>> checksums(ChunkHandle handle);
  // Returns for each block whether it is a hole. Its checksum must say so too, so that lost bytes never count as one.
  Task<std::vector<bool>> holes(ChunkHandle handle);
  // bus::ReadReplica::Reply::written_zeros for these bytes, which begin at a block.
  Task<std::uint32_t> written_zeros(ChunkHandle handle, std::uint64_t offset, Bytes bytes);
  // The append records. not_found, corrupt.
  Task<AppendRecords> records(ChunkHandle handle);
  // AppendRecords::check() on the chunk's records.
  Task<std::optional<AppendRecord>> check_append(ChunkHandle handle, AppendRecords::Ask ask,
                                                 std::uint64_t pending_last);
  // Reads and verifies all blocks. Calls on_damage if one fails.
  Task<BlocksSeen> verify(ChunkHandle handle, ReadFrom from = ReadFrom::memory);
  // Verifies up to 1 MiB on the disk, beginning with block `first`. not_found, corrupt.
  Task<VerifiedPart> verify_part(ChunkHandle handle, std::uint32_t first);

  // For the other parts of the store.
  struct Seen {
    Bytes bytes;
    std::vector<std::uint32_t> checksums;  // the expected checksums of these blocks, for ...
    std::uint64_t length = 0;              // ... a chunk of this length
    std::vector<std::uint32_t> bad;        // blocks that do not match
    std::string reason;
  };
  struct Verified {
    Bytes bytes;
    std::vector<std::uint32_t> checksums;
    std::uint64_t length = 0;
  };
  Task<Seen> look_at(Chunk* chunk, std::uint32_t first, std::uint32_t last, ReadFrom source = ReadFrom::memory);
  // The hash of block `first + number`.
  static std::uint64_t hash_of(const Seen& seen, std::uint32_t first, std::uint32_t number);
  Task<Verified> verified_blocks(Chunk* chunk, std::uint32_t first, std::uint32_t last, std::uint64_t length,
                                 ReadFrom source = ReadFrom::memory);

 private:
  StoreCore& core_;
  ChunkRegistry& chunks_;
  const Instant opened_ = core_.executor.now();
};

}  // namespace gfs::chunkserver
