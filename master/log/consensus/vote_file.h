// VoteFile: the persistent Raft state of a group member: its id, its current term and its vote.
//
//   DATA/vote   two slots of 512 bytes, written alternately, so that a torn write leaves one intact
//   slot        magic u64  format u32  number u64  cluster 16  self u64  term u64  vote u64  installing u64  crc u32
//
// A single master has no such file. Owned by Replica; one call at a time, apart from repair().
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/disk/disk.h"
#include "base/id.h"
#include "base/runtime/task_group.h"
#include "master/log/consensus/raft/raft.h"

namespace gfs::master {

struct GroupPlace {
  MasterId self;
  raft::Vote vote;
  // If not 0, the checkpoint at this index is replacing the log, and the next start completes the replacement.
  std::uint64_t installing = 0;
  bool operator==(const GroupPlace&) const = default;
};

class VoteFile {
 public:
  explicit VoteFile(Disk& disk) : disk_(disk) {}

  // Returns nullopt for a single master. `grouped` is the flag from the identity file; until it is set, a torn first
  // write is tolerated. Fails with corrupt or wrong_cluster.
  Task<std::optional<GroupPlace>> load(ClusterId cluster, bool grouped);
  // Durable on success.
  Task<> save(ClusterId cluster, GroupPlace place);
  // Removes the file, which makes this a single master again.
  Task<> remove();
  // Writes a new file if the disk no longer has the latest vote.
  Task<> repair();
  // Rises with each save().
  std::uint64_t number() const { return number_; }

 private:
  Task<> write_slot(std::uint64_t number, std::string slot);
  Task<> replace(std::uint64_t number, std::string slot);

  Disk& disk_;
  std::shared_ptr<File> file_;
  std::uint64_t number_ = 0;  // of the newest slot
  std::string slot_;
  Semaphore turn_{1};
};

}  // namespace gfs::master
