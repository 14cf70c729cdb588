// Ops on files as the objects of a bucket (op_traits.h, bus/messages/client/object.h).
#pragma once

#include "bus/messages/client/object.h"
#include "master/state/ops/file_ops.h"

namespace gfs::master {

// Begins a file whose parent may be missing, and keeps it for at least `keep`.
struct BeginObjectOp {
  static constexpr OpTraits traits{"begin_object"};
  BeginFileOp file;
  WallMs keep = 0;
  GFS_FIELDS(file, keep);
};
Decision apply_op(StateUpdate& update, const BeginObjectOp& op);

// `keep` and `replicas`: as in FinishPackOp. `frozen`: as in SnapshotOp, for the source of a copy.
struct CommitFileOp {
  static constexpr OpTraits traits{"commit_file"};
  bus::CommitFile request;
  WallMs keep = 0;
  std::uint32_t replicas = 0;
  std::uint64_t frozen = 0;
  GFS_FIELDS(request, keep, replicas, frozen);
};
std::optional<Decision> already_done(const MasterState& state, const CommitFileOp& op);
Decision apply_op(StateUpdate& update, const CommitFileOp& op);

struct RemoveFileOp {
  static constexpr OpTraits traits{"remove_file"};
  bus::RemoveFile request;
  WallMs keep = 0;  // as in RemoveOp
  GFS_FIELDS(request, keep);
};
Decision apply_op(StateUpdate& update, const RemoveFileOp& op);

// conflict: the path does not have this version.
Result<> check_version(const MasterState& state, std::string_view path, bus::FileVersion version);

}  // namespace gfs::master
