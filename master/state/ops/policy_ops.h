// Ops on the policies of files and directories (op_traits.h).
#pragma once

#include "master/state/op_traits.h"

namespace gfs::master {

// Applies to future configurations. The existing ones are changed one by one.
struct SetPolicyOp {
  static constexpr OpTraits traits{"set_policy"};
  std::string path;
  bus::AckMode ack = bus::AckMode::all;
  GFS_FIELDS(path, ack);
};
Result<> precheck(const MasterState& state, const SetPolicyOp& op);
Decision apply_op(StateUpdate& update, const SetPolicyOp& op);
void report(EventBuilder& events, const SetPolicyOp& op, const Decision& decision);

struct SetDirectoryPolicyOp {
  static constexpr OpTraits traits{"set_directory_policy"};
  std::string path;
  bus::Policy policy;  // kKeep: unchanged
  GFS_FIELDS(path, policy);
};
Result<> precheck(const MasterState& state, const SetDirectoryPolicyOp& op);
Decision apply_op(StateUpdate& update, const SetDirectoryPolicyOp& op);
void report(EventBuilder& events, const SetDirectoryPolicyOp& op, const Decision& decision);

// Sets the file's replication goal, and that of its chunks [first, first + count). conflict if the path names another
// file.
struct SetReplicasOp {
  static constexpr OpTraits traits{"set_replicas"};
  std::string path;
  InodeId inode;
  std::uint32_t replicas = 0;
  std::uint32_t first = 0, count = 0;
  GFS_FIELDS(path, inode, replicas, first, count);
};
Decision apply_op(StateUpdate& update, const SetReplicasOp& op);
void remember(EventBuilder& events, const SetReplicasOp& op);
void report(EventBuilder& events, const SetReplicasOp& op, const Decision& decision);

// Gives shared chunks the highest goal of their files. A chunk is ignored unless all files that have it are listed.
struct SetSharedGoalsOp {
  static constexpr OpTraits traits{"set_shared_goals"};
  struct Shared {
    ChunkHandle handle;
    std::vector<InodeId> files;
    GFS_FIELDS(handle, files);
  };
  std::vector<Shared> chunks;
  GFS_FIELDS(chunks);
};
Decision apply_op(StateUpdate& update, const SetSharedGoalsOp& op);

}  // namespace gfs::master
