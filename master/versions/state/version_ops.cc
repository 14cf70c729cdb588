#include "master/versions/state/version_ops.h"

#include "base/mutant.h"
#include "master/namespace/hard_links.h"
#include "master/namespace/removal.h"
#include "master/state/state_update.h"

namespace gfs::master {

// Nobody closes a log, so only a claim shows that one is being written.
bus::WriteState write_state(const MasterState& state, InodeId file, WallMs now) {
  const Inode& inode = *state.names().inode(file);
  if (state.level() < kLevelOfVersions || !inode.is_regular()) return {};
  const std::optional<WallMs> claimed = state.claims().since(file);
  if (!claimed && (!inode.incomplete || inode.appends)) return {true, inode.revision};
  const WallMs written = inode.written, since = claimed.value_or(written);
  return {true,
          inode.revision,
          true,
          now - since,
          now - std::max(since, written),
          claimed ? state.claims().rewrites(file) : inode.revision != 0};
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
  if (Result<> file = update.state.check_changeable_file(ask.inode); !file) return refusal(std::move(file).error());
  if (ask.opening && count_live_names(update.names, ask.inode) == 0)
    return refusal(Code::not_found, fmt::format("file {} was removed", ask.inode));
  if (!update.tables.claims.hold(ask.inode, ask.writer, update.now))
    return refusal(Code::too_large, fmt::format("{} files are being written, which is the limit", WriteClaims::kMax));
  update.arrivals().note_claims_changed(ask.inode);
  if (ask.from < update.names.inode(ask.inode)->size && !MUTANT("claim_keeps_revision")) {
    update.begin_writing(ask.inode);
    update.note_content(ask.inode, StateUpdate::Content::rewritten);
  }
  return {};
}

Decision apply_op(StateUpdate& update, const LapseClaimsOp& op) {
  for (std::uint32_t left = op.limit; left > 0; --left) {
    const std::optional<WriteClaims::Key> claim = update.tables.claims.first_lapsed(update.now);
    if (!claim) break;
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
