// RestorePlanner: which servers hold the newest content of a chunk of an older log epoch.
//
// After a new epoch began (master/state/epoch.h) servers may hold newer versions of a chunk than the table says: the
// restored copy does not contain the changes made after it, and the cut log lost them. The servers that hold the newest
// version have all that was ever acknowledged. They become the members, at a version of the new epoch, which is above
// all versions before it.
//
//   keep     no server holds a newer version than the table has: the table is right (or no server holds the chunk: it
//            is lost)
//   restore  a server does: the holders of the newest version become the members. The same if the table does not know
//            whether its version was active: then clients may have written in it
//   wait     it is not known yet what the servers hold
//
// * Every change of an active version begins at one of its members, which holds the new version before anybody writes
//   in it. So if all members of an active version hold the chunk, and none of them a newer version, there is none.
// * Otherwise all servers are asked: those that the state knows have reported, and others had `join_time` to register
//   (the restored copy may not know them). Servers may be missing only when 95 % have reported and 60 s are over, or
//   after `wait_max`: a single server may hold the only replica of a version that the table does not know.
//
// * In that case, or if it is short, the chunk also waits until the servers have been searched for replicas that belong to the restored files
//   (master/files/backup/replica_search.h).
//
// The versions show which chunks belong to this epoch. Once the epoch is confirmed, no chunk waits any longer.
// Owned by Layout; pure: `now` is an argument.
#pragma once

#include <optional>
#include <set>
#include <string>

#include "master/cluster/servers/server_table.h"
#include "master/state/op.h"
#include "master/state/state.h"

namespace gfs::master {

// The file has the description of an object, and chunks that can change in place (master/cluster/layout/change_stamp.h).
bool needs_change_stamp(const MasterState& state, InodeId file);

class RestorePlanner {
 public:
  struct Settings {
    Duration join_time = 10s;
    Duration most_time = 60s;
    Duration wait_max = 10min;
  };
  struct Finding {
    enum class What : std::uint8_t { keep, restore, wait };
    What what = What::keep;
    Version newest;                 // that any server holds
    std::vector<ServerId> holders;  // of it
  };

  RestorePlanner(const MasterState& state, const ServerTable& servers, Settings settings)
      : state_(state), servers_(servers), settings_(settings) {}

  // Once, when the master begins to serve.
  void start(Instant now) { started_ = now; }
  // The chunk is of an older epoch: servers may hold more than the table knows. Nothing may change it before an op of
  // this epoch settles it, and nobody may read it before the table is found to be right.
  bool is_old(ChunkHandle handle, const Chunk& chunk) const;
  // unavailable: the chunk is old.
  Result<> check_current(ChunkHandle handle, const Chunk& chunk) const;
  // unavailable: the file may have changed since the backup, so its description may be outdated.
  Result<> check_description(InodeId file) const;
  // unavailable: the file may have another size than the backup says, so a writer must not rely on the logged one.
  Result<> check_size(InodeId file, Instant now) const;
  // A replica of this chunk from an earlier epoch ends beyond the logged size of its file.
  bool has_grown(ChunkHandle handle, const Chunk& chunk) const;
  // It was settled in this epoch and has not been active since.
  bool is_restoring(ChunkHandle handle, const Chunk& chunk) const;
  // A replica of this length ends before its file does. The rest is a hole, or was truncated after the backup.
  bool is_short(const Chunk& chunk, std::uint64_t length) const;
  Finding find(ChunkHandle handle, const Chunk& chunk, Instant now) const;
  // Every known server has reported, and others have had time to register.
  bool all_reported(Instant now) const;
  // Enough of the servers that may hold a newer version have reported.
  bool enough_reported(Instant now) const;
  void note_searched() { searched_ = true; }
  // Old chunks wait for the search, which needs the servers' reports of chunks that the table lacks.
  bool awaits_search() const { return !searched_ && !state_.epoch_confirmed(); }
  // The op for growth that no writer has reported. Until note_sizes_updated(), the growth may predate the restore, so
  // the mtime stays: a mirror's later copy must still count as newer.
  SetSizeOp growth_op(InodeId file, std::uint64_t size) const;
  void note_sizes_updated() { sizes_updated_ = true; }
  // The files that have grown since the backup, and whose sizes are not logged yet. The restore settles without them.
  const std::set<InodeId>& grown_files() const { return grown_files_; }
  void note_grown(InodeId file) { grown_files_.insert(file); }
  void note_size_logged(InodeId file) { grown_files_.erase(file); }
  // The op that settles an old chunk; not for Finding::What::wait.
  RestoreChunkOp settle(ChunkHandle handle, const Chunk& chunk, const Finding& finding, Instant now) const;

 private:
  // Set once.
  const MasterState& state_;
  const ServerTable& servers_;
  const Settings settings_;
  Instant started_{};
  bool searched_ = false;
  bool sizes_updated_ = false;
  std::set<InodeId> grown_files_;
};

}  // namespace gfs::master
