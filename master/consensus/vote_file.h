// VoteFile: what a member of a group must never forget: who it is, and whom it gave its vote in the latest term.
//
//   DATA/vote   two slots of 512 bytes, written in turn: a torn one leaves the other
//   slot        magic u64  format u32  number u64  cluster 16  self u64  term u64  vote u64  installing u64  crc u32
//
// A master alone has no such file. Owned by RaftDriver; one call at a time.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/disk/disk.h"
#include "base/id.h"
#include "master/consensus/raft/raft.h"

namespace gfs::master {

struct GroupPlace {
  MasterId self;
  raft::Vote vote;
  // The log is being replaced by the checkpoint of this entry: the next start completes that. 0: it is not.
  std::uint64_t installing = 0;
  bool operator==(const GroupPlace&) const = default;
};

class VoteFile {
 public:
  explicit VoteFile(Disk& disk) : disk_(disk) {}

  // Nothing: this master is alone. `grouped`: the identity says that it is in a group; before that the first vote may
  // have been cut short. corrupt, wrong_cluster.
  Task<std::optional<GroupPlace>> load(ClusterId cluster, bool grouped);
  // Durable on success.
  Task<> save(ClusterId cluster, GroupPlace place);
  // The master is alone from now on.
  Task<> remove();

 private:
  Disk& disk_;
  std::shared_ptr<File> file_;
  std::uint64_t number_ = 0;  // of the newest slot
};

}  // namespace gfs::master
