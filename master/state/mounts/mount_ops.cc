#include "master/state/mounts/mount_ops.h"

#include <algorithm>
#include <memory>

#include "base/mutant.h"
#include "master/state/event_builder.h"
#include "master/state/mounts/mount_batch.h"
#include "master/state/state_update.h"
#include "master/state/versions/version_ops.h"

namespace gfs::master {

namespace {

// Bounds the events of one entry of the log.
constexpr std::size_t kFencedEventsBytesMax = 8 << 20;

Decision no_session(std::uint64_t mount) {
  return refusal(Code::not_found, fmt::format("mount {:016x} has no session", mount));
}

std::vector<InodeId> fenced_files(const MasterState& state, const ReleaseLocksOp& op) {
  std::vector<InodeId> files = files_to_fence(state, op.mount);
  std::erase_if(files, [&op](InodeId file) { return std::ranges::binary_search(op.remaining, file); });
  return files;
}

void end_session(StateUpdate& update, std::uint64_t mount) {
  revoke_claims(update, mount);
  update.tables.mounts.close(mount);
}

}  // namespace

std::optional<Decision> already_done(const MasterState& state, const OpenMountOp& op) {
  return state.mounts().find(op.mount, op.key) ? std::optional(Decision()) : std::nullopt;
}

Result<> precheck(const MasterState& state, const OpenMountOp& op) {
  if (op.mount == 0) return fail(Code::invalid_argument, "the id of a mount cannot be 0");
  for (const std::string* text : {&op.host, &op.mountpoint, &op.directory}) {
    if (text->size() > bus::MountOpen::kTextMax)
      return fail(Code::invalid_argument, "a mount's host and paths have at most {} bytes", bus::MountOpen::kTextMax);
  }
  if (state.mounts().find(op.mount) != nullptr)
    return fail(Code::not_allowed, "the session of mount {:016x} belongs to another key", op.mount);
  if (op.limited && state.mounts().share_of(op.key).sessions >= MountSessions::kLimitedShare.sessions) {
    return fail(Code::too_large, "the key {} already has {} sessions of mounts, which is the limit", op.key,
                MountSessions::kLimitedShare.sessions);
  }
  if (state.mounts().all().size() < MountSessions::kMax) return {};
  return fail(Code::too_large, "there are already {} sessions of mounts, which is the limit", MountSessions::kMax);
}

Decision apply_op(StateUpdate& update, const OpenMountOp& op) {
  if (std::optional<Decision> done = already_done(update.state, op)) return *std::move(done);
  if (Result<> possible = precheck(update.state, op); !possible) return refusal(std::move(possible).error());
  update.tables.mounts.open(op.mount, {op.key, op.host, op.mountpoint, op.directory, update.now});
  return {};
}

Decision apply_op(StateUpdate& update, const CloseMountOp& op) {
  const MountSession* session = update.tables.mounts.find(op.mount);
  if (session == nullptr) return no_session(op.mount);
  if (session->revoked) return refusal(Code::conflict, fmt::format("mount {:016x} is being fenced", op.mount));
  end_session(update, op.mount);
  return {};
}

Decision apply_op(StateUpdate& update, const RenewMountsOp& op) {
  for (const std::uint64_t mount : op.mounts) {
    if (update.tables.mounts.find(mount) != nullptr) update.tables.mounts.renew(mount, update.now);
  }
  return {};
}

std::optional<Decision> already_done(const MasterState& state, const MountBatchOp& op) {
  const Result<const MountSession*> session = state.mounts().find(op.mount, op.key);
  if (!session || op.number == 0 || (*session)->number != op.number || MUTANT("mount_batch_applied_twice"))
    return std::nullopt;
  Decision decision;
  decision.batch = std::make_shared<BatchOutcome>(BatchOutcome{(*session)->results});
  return decision;
}

Result<> precheck(const MasterState& state, const MountBatchOp& op) {
  if (op.number == 0) return fail(Code::invalid_argument, "the numbers of batches begin at 1");
  if (op.steps.size() > bus::MountApply::kStepsMax)
    return fail(Code::too_large, "a batch has {} steps, and the limit is {}", op.steps.size(),
                bus::MountApply::kStepsMax);
  Result<const MountSession*> session = state.mounts().find(op.mount, op.key);
  if (!session) return fail(std::move(session));
  if (op.number < (*session)->number)
    return fail(Code::record_expired, "batch {} of mount {:016x} is too old: its outcome is no longer known", op.number,
                op.mount);
  if (op.term != (*session)->term) return fail(Code::lease_lost, "mount {:016x} has lost its locks", op.mount);
  return {};
}

Decision apply_op(StateUpdate& update, const MountBatchOp& op) {
  if (std::optional<Decision> done = already_done(update.state, op)) return *std::move(done);
  if (Result<> possible = precheck(update.state, op); !possible) return refusal(std::move(possible).error());
  Decision decision;
  decision.batch = std::make_shared<BatchOutcome>(MountBatch(update, op).apply());
  update.tables.mounts.record_batch(op.mount, op.number, decision.batch->results);
  update.tables.mounts.renew(op.mount, update.now);
  return decision;
}

Decision apply_op(StateUpdate& update, const RevokeLocksOp& op) {
  const MountSession* session = update.tables.mounts.find(op.mount);
  if (session == nullptr) return no_session(op.mount);
  if (session->revoked) return {};
  update.tables.mounts.revoke(op.mount);
  revoke_claims(update, op.mount);
  return {};
}

// The mount may have written without reporting it. A new ctime makes the next holder drop its cached pages.
Decision apply_op(StateUpdate& update, const ReleaseLocksOp& op) {
  const MountSession* session = update.tables.mounts.find(op.mount);
  if (session == nullptr) return no_session(op.mount);
  if (!session->revoked || session->term != op.term)
    return refusal(Code::conflict, fmt::format("mount {:016x} has no revoked locks in term {}", op.mount, op.term));
  for (const InodeId file : fenced_files(update.state, op)) {
    (void)update.names.change(file);
    update.drop_description(file);
  }
  update.tables.mounts.release(op.mount, op.remaining);
  if (op.close && op.remaining.empty()) end_session(update, op.mount);
  return {};
}

void remember(EventBuilder& events, const ReleaseLocksOp& op) {
  events.earlier().files = fenced_files(events.state(), op);
}

void report(EventBuilder& events, const ReleaseLocksOp&, const Decision&) {
  std::size_t bytes = 0;
  for (const InodeId file : events.earlier().files) {
    bytes += sizeof(bus::Event) + events.add_of_file("file.changed", file).path.size();
    if (bytes > kFencedEventsBytesMax) return;
  }
}

std::vector<InodeId> files_to_fence(const MasterState& state, std::uint64_t mount) {
  std::vector<InodeId> files;
  const MountSession* session = state.mounts().find(mount);
  if (session == nullptr) return files;
  for (const InodeId file : session->files) {
    if (state.mounts().holders(file).at(mount).allows_writes() && state.check_changeable_file(file))
      files.push_back(file);
  }
  return files;
}

}  // namespace gfs::master
