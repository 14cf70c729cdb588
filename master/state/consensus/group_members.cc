#include "master/state/consensus/group_members.h"

#include <algorithm>
#include <variant>

#include "master/state/op.h"

namespace gfs::master {

raft::Members members_of(const std::vector<bus::MasterInfo>& masters) {
  raft::Members members;
  for (const bus::MasterInfo& one : masters) (one.learner ? members.learners : members.voters).push_back(one.id);
  std::ranges::sort(members.voters);
  std::ranges::sort(members.learners);
  return members;
}

Result<std::optional<raft::Members>> members_set_by(std::string_view entry) {
  static const std::size_t kKind = OpBody(SetMastersOp()).index();
  if (entry.empty() || kind_of_op(entry) != kKind) return std::nullopt;
  Result<Op> op = decode_op(Bytes::of(std::string(entry)));
  if (!op) return fail(std::move(op));
  return members_of(std::get<SetMastersOp>(op->body).masters);
}

}  // namespace gfs::master
