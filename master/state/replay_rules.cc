#include "master/state/replay_rules.h"

#include <algorithm>
#include <concepts>

namespace gfs::master {

namespace {

template <class T, class... Ops>
constexpr bool kIsOneOf = (std::same_as<T, Ops> || ...);

// These lists are complete. An op or a field that came after level 9 needs no entry, because its log has the level
// before it has the op.
template <class T>
std::uint32_t needed_level(const T&) {
  if (kIsOneOf<T, BeginFileOp, ChangeKeysOp, ChangeLimitedKeysOp, DropFileOp, FinishFileOp, FinishPackOp, MakeLinkOp,
               NoteDisksOp, SetAttributesOp, SetMastersOp, SetRetentionOp, TrimHeadOp>)
    return 2;
  if (kIsOneOf<T, SetLevelOp>) return 3;
  if (kIsOneOf<T, NoteAlertOp>) return 4;
  if (kIsOneOf<T, HoldPacksOp, MovePackedOp, SetPackGoalOp>) return 5;
  if (kIsOneOf<T, BeginCopyOp, CloseMountOp, ContinueCopyOp, FinishCopyOp, MountBatchOp, OpenMountOp, ReleaseLocksOp,
               RenewMountsOp, RevokeLocksOp, SetScheduleOp, StoreFileOp>)
    return 6;
  if (kIsOneOf<T, AdoptChunkOp, BeginObjectOp, ConfirmEpochOp, ExpireFilesOp, RemoveFileOp, RepackOp, SetExpiryOp>)
    return 7;
  if (kIsOneOf<T, AdvanceAppendsOp, ClaimFileOp, DoubtFileOp, KeepReadFilesOp, LapseClaimsOp, LockSnapshotsOp,
               NoteCutOp, RemoveProcessedOp, RetryFilesOp, SetSharedGoalsOp, SettleRestoreOp>)
    return 8;
  if (kIsOneOf<T, NoteWorkOp, SetExpectedOp, ShareChunksOp>) return 9;
  return 1;
}

std::uint32_t needed_level(const AllocateChunkOp& op) { return op.unused_fields() > 0 ? 1 : 8; }
std::uint32_t needed_level(const CreateFileOp& op) { return op.complete ? 7 : 1; }
std::uint32_t needed_level(const MarkAppendOp& op) { return op.first > 0 ? 6 : 1; }
std::uint32_t needed_level(const RestoreOp& op) { return op.displaces.empty() ? 1 : 9; }
std::uint32_t needed_level(const TakeFilesOp& op) { return op.has_rules ? 8 : 7; }
std::uint32_t needed_level(const TruncateOp& op) { return op.by_inode() ? 6 : 1; }

std::uint32_t needed_level(const CommitFileOp& op) {
  const bool has_tags = !op.request.tags.empty() || op.request.content == bus::CommitFile::Content::tags;
  return has_tags ? 8 : 7;
}

std::uint32_t needed_level(const SetCursorOp& op) {
  if (!op.path.empty()) return 7;
  return op.report == SetCursorOp::Report() ? 1 : 6;
}

std::uint32_t needed_level(const SetSizeOp& op) {
  if (op.writing) return 7;
  return op.evidence.is_of_writer() ? 1 : 6;
}

std::uint32_t needed_level(const TakeRecordsOp& op) {
  if (op.stamp_limit != 0) return 8;
  return !op.settled.empty() || op.tries > 1 ? 2 : 1;
}

}  // namespace

std::uint32_t level_of(const OpBody& body) {
  return std::visit([](const auto& one) { return needed_level(one); }, body);
}

std::uint32_t level_after(std::uint32_t level, const Op& op) {
  return std::max({level, op.header.level, level_of(op.body)});
}

}  // namespace gfs::master
