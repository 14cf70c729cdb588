// KeptCopy: the on-disk state of a standby, with which it can replace a master whose machine is lost.
//
//   DATA/shadow                  what it follows: u32 CRC of the rest, msgpack KeptMark
//   DATA/log, DATA/checkpoint    as in a master's directory, with the same entries at the same indices
//   DATA/promoted                the masters that it followed before its promotion
//   DATA/lost/epoch-E-index-I    a copy that was replaced by that of another log; no program reads it
//
// The directory becomes a master's directory when promote() writes an identity with a later log epoch.
//
// Entries are appended before they are applied, so the directory has everything that the shadow serves. If append()
// fails with any error but no_space, the owner terminates the process.
//
// Owned by Shadow; one call at a time; lives on its loop. The state is the follower's.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/disk/disk.h"
#include "base/random.h"
#include "base/runtime/executor.h"
#include "master/log/checkpoint/checkpointer.h"

namespace gfs::master {

struct KeptMark;

// The file that lists the masters which a promoted standby used to follow. A --follow with that value is ignored.
inline constexpr const char* kPromoted = "promoted";
std::string followed_text(const std::vector<bus::Address>& masters);

class KeptCopy {
 public:
  struct Settings {
    std::uint64_t log_segment = 64ull << 20;
    std::uint64_t checkpoint_after = 256ull << 20;
  };
  struct Place {
    ClusterId cluster;
    std::uint64_t chunk_size = 0;
    std::uint64_t epoch = 0, term = 0, index = 0;
    std::uint32_t digest = 0;  // CRC32C of the last entry; 0: not known
  };

  KeptCopy(Executor& executor, Disk& disk, Random& random, Settings settings);

  // Locks the directory and loads its state. Returns nullopt if it is empty. Fails with in_use, corrupt, wrong_version,
  // or refused if it is not a standby's directory.
  Task<std::optional<Place>> open(std::optional<MasterState>& state);
  // Replaces the contents with a fetched state, which must not move, or change during the call. After an error, the
  // call can be retried, and the next open() may find the previous contents.
  Task<> begin(Place place, MasterState& state);
  // Appends the next entries. An empty entry is a mark.
  Task<> append(std::uint64_t term, std::vector<std::string> entries);
  // Writes a checkpoint when one is due. Call it after applying entries.
  void tick();
  // Moves the current copy to lost/, because the shadow now follows a different log.
  Task<> set_aside();
  // Converts the directory to a master's directory with this log epoch. The state must no longer change. `followed` is
  // the result of followed_text(), and is stored in kPromoted.
  Task<> promote(std::uint64_t epoch, std::string followed);

 private:
  Task<> save(KeptMark mark);
  Task<std::optional<KeptMark>> load();
  Task<Place> recover(KeptMark mark, std::optional<MasterState>& state);
  void make_parts(MasterState& state);
  Task<> install(MasterState& state);
  Task<std::uint32_t> last_digest();
  Task<> begin_epoch(std::uint64_t epoch);
  Task<> move_to(std::string place);
  Task<> wait_for_checkpoint();

  // Set once.
  Executor& executor_;
  Disk& disk_;
  Random& random_;
  const Settings settings_;

  // State.
  std::unique_ptr<DiskLock> lock_;
  Place place_;
  std::unique_ptr<LogStore> log_;
  std::unique_ptr<CheckpointStore> checkpoints_;
  std::unique_ptr<Checkpointer> checkpointer_;  // null: nothing is here yet
  std::string aside_;                           // the destination of an unfinished set_aside()
};

}  // namespace gfs::master
