// CheckpointStore: the checkpoints of a master's directory.
//
// A checkpoint is written under a temporary name, piece by piece, with pauses for other users of the loop and the disk.
// It is synced as it grows, verified by reading it again, and renamed at last. open() removes what a crash left
// unfinished.
//
// Owned by Master; one call at a time; lives on its loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/random.h"
#include "base/runtime/executor.h"
#include "base/runtime/single_flight.h"
#include "base/runtime/task.h"
#include "master/log/checkpoint/checkpoint_format.h"

namespace gfs::master {

class CheckpointStore {
 public:
  CheckpointStore(Executor& executor, Disk& disk, Random& random) : executor_(executor), disk_(disk), random_(random) {}

  // Removes unfinished checkpoints. Returns the indices of the others, newest first.
  Task<std::vector<std::uint64_t>> open();
  // `epoch`: the highest that is allowed. corrupt (with file, offset and reason; or a higher epoch), wrong_version,
  // wrong_cluster, conflict (another chunk size).
  Task<MasterState> load(std::uint64_t index, ClusterId cluster, std::uint64_t epoch, std::uint64_t chunk_size);
  // The checkpoint is verified and durable on success. Returns its size. no_space, io_error, corrupt: it does not
  // exist.
  Task<std::uint64_t> write(CheckpointHeader header, FrozenState state);
  // Of the entry of the checkpoint that load() read last.
  std::uint64_t loaded_term() const { return loaded_term_; }
  // Gets a checkpoint of another master. `fetch` gives its bytes from an offset on; none at the end. Verified and durable
  // on success, but none of this store's before keep_taken(): a master does not start with one that its log lacks.
  using Fetch = std::function<Task<Bytes>(std::uint64_t offset)>;
  Task<> take(std::uint64_t index, Fetch fetch);
  Task<> keep_taken(std::uint64_t index);
  Task<bool> has(std::uint64_t index);
  // The write that is under way ends at its next step with cancelled. No more are written.
  void give_up() { given_up_ = true; }
  // The file of a checkpoint, for sending it as it is. May be called at any time; the file may be removed meanwhile.
  // not_found.
  Task<std::shared_ptr<File>> file(std::uint64_t index);
  // Verifies what the disk has, unless that was done a moment ago, and returns its size. May be called at any time.
  Task<std::uint64_t> check(std::uint64_t index);
  // Called when that fails.
  std::function<void()> on_damage = [] {};
  // Removes the checkpoint if it exists.
  Task<> remove(std::uint64_t index);

 private:
  Task<> write_temporary(CheckpointHeader header, FrozenState state, std::uint64_t* size);
  Task<> verify(std::string path, std::uint64_t index);
  Task<> check_now(std::uint64_t index);
  // `fresh`: reads what is stored, past the machine's memory, and pauses, so that other tasks get their turns.
  Task<> feed_file(std::shared_ptr<File> file, CheckpointDecoder& decoder, bool fresh);

  Executor& executor_;
  Disk& disk_;
  Random& random_;
  bool given_up_ = false;
  std::uint64_t loaded_term_ = 0;
  std::uint64_t checked_ = 0;
  Instant checked_at_{};
  SingleFlight<std::uint64_t> checks_;
};

}  // namespace gfs::master
