// ChunkArrivals: the target's half of a move from another disk (disks/chunk_move.h).
//
//   write    the bytes go into a data file in quarantine, which a start removes as long as it is alone
//   commit   syncs that file, then renames a complete metadata file into the chunk's folder: now the replica exists,
//            with its version, promise, doubt and append records. The data file follows, here or at the next start
//
// These are the files of an interrupted restore (recovery_quarantine.cc), so older versions of the program recover them.
//
// Part of a ChunkStore, whose header has the rules that all parts keep.
#pragma once

#include <memory>
#include <string>

#include "chunkserver/store/quarantine_moves.h"

namespace gfs::chunkserver {

struct Arrival {
  ChunkHandle handle;
  Lsn lsn = 0;  // later than any record of the chunk from an earlier stay on this disk
  std::string path;
  std::shared_ptr<File> file;
  bool is_needed = false;  // a metadata file may refer to it
};

class ChunkArrivals {
 public:
  ChunkArrivals(StoreCore& core, ChunkRegistry& chunks, Checkpoints& checkpoints, QuarantineMoves& quarantine)
      : core_(core), chunks_(chunks), checkpoints_(checkpoints), quarantine_(quarantine) {}

  // conflict: this disk has something of the chunk, outside the quarantine.
  Task<std::shared_ptr<Arrival>> begin(ChunkHandle handle);
  // `offset` is the start of a block. no_space.
  // As write_sparsely().
  Task<> write(std::shared_ptr<Arrival> arrival, std::uint64_t offset, Bytes bytes, std::uint32_t written_zeros = 0);
  // Durable when it returns. The replica is superseded until take_over(). After an error it is not held, but the next
  // start may find it.
  Task<> commit(std::shared_ptr<Arrival> arrival, ChunkMeta meta);
  // Makes the committed replica the one that counts, with what the other store knows about it only in memory.
  void take_over(const Chunk& source, const EvictedAppends& evicted);
  // Removes the file of an arrival that was not committed.
  void drop(std::shared_ptr<Arrival> arrival);

 private:
  Task<std::shared_ptr<Arrival>> begin_now(ChunkHandle handle);
  Task<> write_now(std::shared_ptr<Arrival> arrival, std::uint64_t offset, Bytes bytes, std::uint32_t written_zeros);
  Task<> commit_now(std::shared_ptr<Arrival> arrival, ChunkMeta meta);
  Task<> check_no_files(ChunkHandle handle);
  Task<> put_in_place(Arrival* arrival, const ChunkMeta* meta);
  Task<> undo(Arrival* arrival);
  Task<> drop_now(std::shared_ptr<Arrival> arrival);

  StoreCore& core_;
  ChunkRegistry& chunks_;
  Checkpoints& checkpoints_;
  QuarantineMoves& quarantine_;
};

}  // namespace gfs::chunkserver
