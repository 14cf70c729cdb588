#include "master/state/versions/version_ops.h"

#include "base/mutant.h"
#include "base/probe.h"
#include "master/state/namespace/hard_links.h"
#include "master/state/namespace/removal.h"
#include "master/state/ops/epoch_ops.h"
#include "master/state/state_update.h"

namespace gfs::master {

namespace {

// The writer may have overwritten bytes that neither it nor a primary has reported. The file keeps its order and its age,
// because the claim has set them, and no later write is known.
void log_claimed_change(StateUpdate& update, WriteClaims::Key claim) {
  const InodeId file = claim.first;
  if (!update.tables.claims.revoke_overwrites(claim) || MUTANT("claim_ends_silently")) return;
  if (!update.state.check_changeable_file(file) || update.names.is_unfinished(file)) return;
  if (update.names.inode(file)->size == 0) return;
  PROBE("a claim that its writer did not end has changed a file");
  update.names.change(file)->touch(update.shown);
  update.drop_description(file);
  update.note_content(file, StateUpdate::Content::rewritten);
  update.events.changed(file, "changed");
}

}  // namespace

// Nobody closes a log, so only a claim shows that one is being written.
bus::WriteState write_state(const MasterState& state, InodeId file, WallMs now) {
  const Inode& inode = *state.names().inode(file);
  if (!inode.is_regular()) return {};
  const std::optional<WallMs> claimed = state.claims().since(file);
  if (!claimed && (!inode.incomplete || inode.appends)) return {true, inode.revision};
  const WallMs written = inode.written, since = claimed.value_or(written);
  return {true,
          inode.revision,
          true,
          now - since,
          now - std::max(since, written),
          inode.appends ? state.claims().rewrites(file) : inode.rewritten};
}

Decision apply_op(StateUpdate& update, const ClaimFileOp& op) {
  const bus::ClaimFile& ask = op.request;
  if (ask.writer == WriteClaims::kUnnamed) return refusal(Code::invalid_argument, "the id of a writer cannot be 0");
  if (ask.closing) {
    update.end_claim(ask.inode, ask.writer);
    // No close ends the unnamed claim that a truncation has left on a log.
    const Inode* closed = update.names.inode(ask.inode);
    if (closed != nullptr && closed->appends) update.tables.claims.end_rewrite(ask.inode);
    return {};
  }
  if (Result<> there = update.state.check_changeable_file(ask.inode); !there) return refusal(std::move(there).error());
  if (ask.opening && count_live_names(update.names, ask.inode) == 0)
    return refusal(Code::not_found, fmt::format("file {} was removed", ask.inode));
  update.forget_finished_rewrite(ask.inode);
  if (!update.tables.claims.hold(ask.inode, ask.writer, update.now))
    return refusal(Code::too_large, fmt::format("{} files are being written, which is the limit", WriteClaims::kMax));
  update.arrivals().note_claims_changed(ask.inode);
  update.report_change(ask.inode);
  const Inode& file = *update.names.inode(ask.inode);
  const bool covers_unsynced_appends =
      ask.from == 0 && file.appends && file.chunks > 0 && update.rules().revises_unsynced_bytes;
  const bool covers_bytes = ask.from < file.size || covers_unsynced_appends;
  // A claim from the start also covers the bytes that an empty file gets while it lasts.
  if ((covers_bytes || ask.from == 0) && update.rules().claims_are_changes)
    update.tables.claims.permit_overwrites({ask.inode, ask.writer});
  if (covers_bytes && !MUTANT("claim_keeps_revision")) {
    update.begin_writing(ask.inode);
    update.note_content(ask.inode, StateUpdate::Content::rewritten);
  }
  return {};
}

void revoke_claims(StateUpdate& update, std::uint64_t mount) {
  std::uint32_t left = LapseClaimsOp().limit;  // this bounds the events of the entry; further claims lapse
  for (const WriteClaims::Key& claim : update.tables.claims.overwriting()) {
    if (claim.second != mount) continue;
    log_claimed_change(update, claim);
    if (--left == 0) return;
  }
}

void revoke_restored_claims(StateUpdate& update) {
  std::set<InodeId> outdated;
  for (const WriteClaims::Key& claim : update.tables.claims.overwriting()) {
    (void)update.tables.claims.revoke_overwrites(claim);
    // Its writer was about to move it out of its pack, to a chunk that the backup does not know.
    if (update.state.check_file(claim.first) && update.chunks.part(claim.first)) outdated.insert(claim.first);
  }
  for (const InodeId file : outdated) (void)apply_op(update, DoubtFileOp{file});
}

Decision apply_op(StateUpdate& update, const LapseClaimsOp& op) {
  for (std::uint32_t left = op.limit; left > 0; --left) {
    const std::optional<WriteClaims::Key> claim = update.tables.claims.first_lapsed(update.now);
    if (!claim) break;
    log_claimed_change(update, *claim);
    update.end_claim(claim->first, claim->second);
  }
  return {};
}

Decision apply_op(StateUpdate& update, const KeepReadFilesOp& op) {
  for (const InodeId file : op.files) {
    if (update.state.check_file(file))
      (void)keep_removed(update.names, file, update.now, update.now + MountSessions::kLingerMs);
  }
  return {};
}

}  // namespace gfs::master
