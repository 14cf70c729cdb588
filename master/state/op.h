// Op: one change of the master's state, as it is written to the log. op_traits.h says how an op is declared.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "base/bytes.h"
#include "master/state/consensus/member_ops.h"
#include "master/state/expiry/expiry_ops.h"
#include "master/state/holes/hole_ops.h"
#include "master/state/keys/key_ops.h"
#include "master/state/mounts/mount_ops.h"
#include "master/state/objects/object_ops.h"
#include "master/state/ops/alert_ops.h"
#include "master/state/ops/chunk_ops.h"
#include "master/state/ops/copy_ops.h"
#include "master/state/ops/cursor_ops.h"
#include "master/state/ops/epoch_ops.h"
#include "master/state/ops/file_ops.h"
#include "master/state/ops/log_ops.h"
#include "master/state/ops/name_ops.h"
#include "master/state/ops/policy_ops.h"
#include "master/state/ops/retention_ops.h"
#include "master/state/ops/server_ops.h"
#include "master/state/ops/share_ops.h"
#include "master/state/ops/snapshot_ops.h"
#include "master/state/ops/trash_ops.h"
#include "master/state/packs/pack_ops.h"
#include "master/state/queues/processed_files.h"
#include "master/state/queues/queue_ops.h"
#include "master/state/versions/version_ops.h"
#include "master/state/work/work_ops.h"

namespace gfs::master {

struct OpHeader {
  RequestId request;         // the client request that this op executes; nil: an op of the master itself
  std::uint32_t digest = 0;  // of the request's content: a repeat must have the same
  WallMs time = 0;           // the master's (MasterState::time_at)
  std::int64_t ahead = 0;    // of the wall clock: the time that people read is `time` + `ahead`
  std::string by = {};       // the name of the key that asked for it; empty: a master, or a cluster without keys

  bool readers = false;     // whole versions are being read, so a removed file lingers
  std::uint32_t level = 0;  // if the op begins a log or raises its level (replay_rules.h)
  std::size_t unused_fields() const { return level != 0 ? 0 : readers ? 1 : by.empty() ? 3 : 2; }
  GFS_FIELDS(request, digest, time, ahead, by, readers, level);
};

// The position in the variant is the kind byte in the log: append, never reorder.
using OpBody = std::variant<
    CreateFileOp, MakeDirectoryOp, RenameOp, RemoveOp, SetSizeOp, AllocateChunkOp, ReconfigureOp, ActivateOp,
    AddServerOp, SealChunkOp, SetPolicyOp, TruncateOp, CloseClientOp, MarkAppendOp, RestoreOp, ExpireOp, PurgeOp,
    SetDirectoryPolicyOp, SetReplicasOp, BeginEpochOp, RestoreChunkOp, SnapshotOp, RemoveSnapshotOp, ReserveHandleOp,
    ReplaceChunkOp, OwnChunkOp, MarkServerOp, ForgetServerOp, SetRepairOp, SetCursorOp, RemoveCursorOp, NoteServerOp,
    TakeRecordsOp, RemoveGroupOp, NoteDisksOp, BeginFileOp, FinishFileOp, DropFileOp, MakeLinkOp, SetAttributesOp,
    FinishPackOp, SetRetentionOp, TrimHeadOp, SetMastersOp, ChangeKeysOp, ChangeLimitedKeysOp, SetLevelOp, NoteAlertOp,
    MovePackedOp, SetPackGoalOp, HoldPacksOp, BeginCopyOp, ContinueCopyOp, FinishCopyOp, SetScheduleOp, StoreFileOp,
    OpenMountOp, CloseMountOp, RenewMountsOp, MountBatchOp, RevokeLocksOp, ReleaseLocksOp, ConfirmEpochOp, TakeFilesOp,
    AdoptChunkOp, SetExpiryOp, ExpireFilesOp, RepackOp, BeginObjectOp, CommitFileOp, RemoveFileOp, LockSnapshotsOp,
    SettleRestoreOp, AdvanceAppendsOp, ClaimFileOp, LapseClaimsOp, KeepReadFilesOp, RetryFilesOp, RemoveProcessedOp,
    SetSharedGoalsOp, DoubtFileOp, NoteCutOp, SetExpectedOp, NoteWorkOp, ShareChunksOp, NoteHolesOp>;

struct Op {
  OpHeader header;
  OpBody body;
};

// Never 0.
std::uint32_t digest_of(const OpBody& body);
// Returns {kind u8, header size u16, header, body}; header and body are msgpack maps. Sets the digest if it is 0.
// If the header names a level, the kind has its top bit set. Versions that ignore the field then refuse the log.
std::string encode_op(Op& op);
// malformed for bytes that encode_op() does not produce.
Result<Op> decode_op(const Bytes& bytes);

// The position in OpBody of an op that encode_op() has returned. The text must not be empty.
std::size_t kind_of_op(std::string_view text);
// "create", "reconfigure", ...
std::string_view name_of_op(std::size_t kind);
inline std::string_view name_of(const OpBody& body) { return name_of_op(body.index()); }
// The op's body as it is in the log: a msgpack map. The bytes must be valid for decode_op().
Bytes body_bytes(const Bytes& bytes);

}  // namespace gfs::master
