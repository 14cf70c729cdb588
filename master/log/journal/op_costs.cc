#include "master/log/journal/op_costs.h"

#include <algorithm>

namespace gfs::master {

namespace {

constexpr std::uint64_t kBytesPerName = 150;  // with a chunk, or a share of one

template <class... Ops>
bool is_one_of(const OpBody& body) {
  return (std::holds_alternative<Ops>(body) || ...);
}

bool step_grows(const bus::MountStep& step) {
  using Kind = bus::MountStep::Kind;
  return step.kind == Kind::create || step.kind == Kind::link ||
         (step.kind == Kind::xattr && (step.flags & bus::MountStep::kRemove) == 0);
}

}  // namespace

bool frees_space(const OpBody& body) {
  if (const auto* batch = std::get_if<MountBatchOp>(&body)) {
    return std::ranges::all_of(batch->steps, [](const bus::MountStep& step) {
      return step.kind == bus::MountStep::Kind::remove ||
             (step.kind == bus::MountStep::Kind::claim && step.offset == bus::SetSize::kNowhere);
    });
  }
  if (const auto* lock = std::get_if<LockSnapshotsOp>(&body)) return !lock->request.locked && lock->request.keep == 0;
  // A truncation through an open file begins with a claim.
  if (const auto* claim = std::get_if<ClaimFileOp>(&body)) return claim->request.from == bus::SetSize::kNowhere;
  if (const auto* holds = std::get_if<HoldPacksOp>(&body)) return !holds->backup;
  // Nothing can be removed before the level is raised.
  if (is_one_of<SetLevelOp>(body)) return true;
  return is_one_of<RemoveOp, ExpireOp, PurgeOp, TruncateOp, CloseClientOp, RemoveSnapshotOp, TrimHeadOp, CloseMountOp,
                   SetExpiryOp, ExpireFilesOp, RemoveCursorOp, RemoveGroupOp, DropFileOp, RemoveFileOp,
                   RemoveProcessedOp, KeepReadFilesOp, LapseClaimsOp, NoteCutOp>(body);
}

std::uint64_t memory_growth(const MasterState& state, const OpBody& body) {
  if (const auto* batch = std::get_if<MountBatchOp>(&body))
    return kBytesPerName * static_cast<std::uint64_t>(std::ranges::count_if(batch->steps, step_grows));
  if (const auto* pack = std::get_if<FinishPackOp>(&body)) return kBytesPerName * pack->files.size();
  if (const auto* copy = std::get_if<BeginCopyOp>(&body);
      copy != nullptr && state.names().inode(copy->inode) != nullptr)
    return kBytesPerName * state.names().whole(copy->inode).names();
  if (const auto* commit = std::get_if<CommitFileOp>(&body))
    return kBytesPerName + commit->request.description.size() + commit->request.tags.size();
  const bool grows = is_one_of<CreateFileOp, MakeDirectoryOp, MakeLinkOp, BeginFileOp, StoreFileOp, AllocateChunkOp,
                               SnapshotOp, BeginObjectOp>(body);
  return grows ? kBytesPerName : 0;
}

}  // namespace gfs::master
