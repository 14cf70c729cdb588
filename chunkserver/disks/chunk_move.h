// ChunkMove: moves one replica to another disk of the same server. The master does not notice.
//
//   copy     verified blocks go into a temporary file on the target; reads and mutations continue
//   finish   freezes the source, makes the target durable, switches to it, and then removes the source
//
// * At least one disk has the replica at any time. A crash in finish() may leave it on both. No mutation is applied until
//   the source is gone, so the two are equal, and DiskSet::tidy() puts one into quarantine. So it does with a source that
//   could not be removed; until then, the chunk takes no mutation at the version that both copies have.
// * A damaged replica does not move: the checksums are those of the source, and a block that fails them ends the move.
// * A mutation during copy() ends the move with `conflict`. During finish(), the owner must hold back all operations
//   that change the chunk, and send them to its new disk afterwards.
//
// Owned by a task of DiskSet; both stores outlive it.
#pragma once

#include <functional>
#include <memory>

#include "chunkserver/store/chunk_store.h"

namespace gfs::chunkserver {

class ChunkMove {
 public:
  struct Stores {
    ChunkStore& source;
    ChunkStore& target;
  };
  // How long to wait after a step that has copied `bytes` in `took`.
  using Throttle = std::function<Duration(std::uint64_t bytes, Duration took)>;

  ChunkMove(Executor& executor, Stores stores, ChunkHandle handle)
      : executor_(executor), source_(stores.source), target_(stores.target), handle_(handle) {}

  // `throttle` may be empty.
  Task<> copy(Throttle throttle);
  Task<> finish();
  // Lets the chunk be changed again although a step still runs, on whichever disk has it now. A move that has not
  // switched yet then fails.
  void abandon();
  // Call after a failed step. Returns whether one of the disks is left with a superseded replica.
  bool clean_up();
  // Whether a move that has not finished may have made the target's copy durable.
  bool may_be_on_both() const { return committing_; }

 private:
  Result<> check_not_abandoned() const;
  Result<> switch_disks();

  Executor& executor_;
  ChunkStore& source_;
  ChunkStore& target_;
  const ChunkHandle handle_;

  std::shared_ptr<Departure> departure_;
  std::shared_ptr<Arrival> arrival_;
  bool committing_ = false, committed_ = false, switched_ = false, abandoned_ = false;
};

}  // namespace gfs::chunkserver
