#include "master/cluster/layout/planning/restore_planner.h"

#include <algorithm>

#include "bus/messages/client/object.h"
#include "master/state/backup/lost_writes.h"
#include "master/state/epoch.h"
#include "master/state/namespace/database_journals.h"
#include "master/state/namespace/xattrs.h"

namespace gfs::master {

bool needs_change_stamp(const MasterState& state, InodeId file) {
  return !find_xattr(state.names(), file, bus::kObjectXattr).empty() &&
         state.chunks().end(file) > (state.chunks().part(file) ? 1 : 0);
}

bool RestorePlanner::is_old(ChunkHandle handle, const Chunk& chunk) const {
  return !is_of_epoch(state_.epoch(), handle, chunk.configuration.version);
}

Result<> RestorePlanner::check_current(ChunkHandle handle, const Chunk& chunk) const {
  if (!is_old(handle, chunk)) return {};
  return fail(Code::unavailable,
              "chunk {}: log epoch {} began, and it is not known yet which servers hold its newest content", handle,
              state_.epoch());
}

Result<> RestorePlanner::check_description(InodeId file) const {
  if (!awaits_search() || file > inodes_of(state_.epoch())) return {};
  // The search may log a second finding after the one that dropped the description, and that would abort a download.
  const bool is_being_corrected =
      state_.restored().is_unsettled() && state_.check_file(file) && was_written_in_lost_log(state_, file);
  if (!needs_change_stamp(state_, file) && !is_being_corrected) return {};
  return fail(Code::unavailable, "file {}: the restored master does not know yet whether it changed after the backup",
              file);
}

Result<> RestorePlanner::check_size(InodeId file, Instant now) const {
  if (!(state_.restored().is_unsettled() || grown_files_.contains(file)) || !state_.check_file(file)) return {};
  const std::uint32_t chunks = state_.chunks().end(file);
  if (chunks == 0 || (chunks == 1 && state_.chunks().part(file))) return {};
  const ChunkHandle handle = state_.chunks().at(file, chunks - 1);
  const std::optional<Chunk> last = state_.chunks().find(handle);
  if (!last) return {};
  const bool waits = is_old(handle, *last) && find(handle, *last, now).what == Finding::What::wait;
  if (!waits && !has_grown(handle, *last)) return {};
  return fail(Code::unavailable, "file {}: the restored master does not know its size yet", file);
}

bool RestorePlanner::has_grown(ChunkHandle handle, const Chunk& chunk) const {
  if (!is_of_earlier_epoch(state_.epoch(), handle)) return false;
  const Inode* file = state_.names().inode(chunk.inode);
  if (file == nullptr || chunk.sealed || chunk.shared() || state_.names().nameless_path(chunk.inode)) return false;
  return std::ranges::any_of(servers_.all(), [&](const auto& server) {
    const Held* held = servers_.held(server.first, handle);
    return held != nullptr && held->length > 0 && chunk.index * state_.chunk_size() + held->length > file->size;
  });
}

SetSizeOp RestorePlanner::growth_op(InodeId file, std::uint64_t size) const {
  const bool keeps_mtime = !sizes_updated_ && !state_.epoch_confirmed() && file <= inodes_of(state_.epoch());
  return {.inode = file, .size = size, .evidence = keeps_mtime ? WriteEvidence::lost_log() : WriteEvidence()};
}

bool RestorePlanner::is_restoring(ChunkHandle handle, const Chunk& chunk) const {
  const std::uint64_t epoch = state_.epoch();
  if (epoch == 1 || handle > handles_of(epoch) || is_old(handle, chunk) || chunk.configuration.unwritten) return false;
  return chunk.configuration.settled <= versions_of(epoch);
}

bool RestorePlanner::is_short(const Chunk& chunk, std::uint64_t length) const {
  const Inode* file = state_.names().inode(chunk.inode);
  if (file == nullptr || chunk.references > 1) return false;
  if (chunk.sealed) return length < chunk.sealed_length;
  return length < state_.chunk_size() && chunk.index * state_.chunk_size() + length < file->size;
}

bool RestorePlanner::enough_reported(Instant now) const {
  if (state_.epoch_confirmed()) return true;
  const std::size_t known_servers = state_.servers().size();
  std::size_t reported = 0;
  for (const auto& [id, known] : state_.servers()) {
    const Server* server = servers_.find(id);
    if (server != nullptr && server->reported) ++reported;
  }
  const Duration waited = now - started_;
  // A server that is refused for its version may have newer data, and reports it after its upgrade.
  if (waited < settings_.join_time || servers_.any_other_version(now)) return false;
  if (known_servers == reported || waited >= settings_.wait_max) return true;
  return waited >= settings_.most_time && reported * 100 >= known_servers * 95;
}

bool RestorePlanner::all_reported(Instant now) const {
  return now - started_ >= settings_.join_time && std::ranges::all_of(state_.servers(), [this](const auto& known) {
           const Server* server = servers_.find(known.first);
           return server != nullptr && server->reported;
         });
}

RestorePlanner::Finding RestorePlanner::find(ChunkHandle handle, const Chunk& chunk, Instant now) const {
  const Configuration& configuration = chunk.configuration;
  // If the table does not know whether the version was active, everything that servers hold may be newer.
  const bool active = !configuration.unwritten && configuration.settled == configuration.version;
  const bool members_have_it = active && std::ranges::all_of(configuration.members, [&](ServerId server) {
                                 const Server* known = servers_.find(server);
                                 const Held* held = servers_.held(server, handle);
                                 return known != nullptr && known->reported && held != nullptr &&
                                        held->version <= configuration.version &&
                                        !(awaits_search() && is_short(chunk, held->length));
                               });
  Finding finding;
  const bool journal_in_doubt =
      awaits_search() && state_.restored().is_unsettled() && !journals_of(state_.names(), chunk.inode).empty();
  // A copy raises the version before it replaces the chunk, and the backup may have only the first of these steps.
  const bool copy_in_doubt = awaits_search() && chunk.shared() && configuration.version > chunk.frozen &&
                             !state_.names().packs().contains(chunk.inode);
  // A snapshot must not copy the description of an object before the search has checked it.
  if (members_have_it && !journal_in_doubt && !copy_in_doubt &&
      (chunk.references > 1 || check_description(chunk.inode)))
    return finding;
  for (const auto& [id, server] : servers_.all()) {
    const Held* held = servers_.held(id, handle);
    if (held == nullptr || held->version < finding.newest || (active && held->version <= configuration.version))
      continue;
    const bool was_dropped =
        held->version < configuration.version && std::ranges::count(configuration.members, id) == 0;
    if (was_dropped) continue;
    if (held->version > finding.newest) finding.holders.clear();
    finding.newest = held->version;
    finding.holders.push_back(id);
  }
  if (!enough_reported(now) || awaits_search()) {
    finding.what = Finding::What::wait;
  } else if (!finding.holders.empty()) {
    finding.what = Finding::What::restore;
  }
  return finding;
}

RestoreChunkOp RestorePlanner::settle(ChunkHandle handle, const Chunk& chunk, const Finding& finding,
                                      Instant now) const {
  RestoreChunkOp op;
  op.handle = handle;
  op.from = chunk.configuration.version;
  op.version = std::max({versions_of(state_.epoch()), op.from, finding.newest}).next();
  if (finding.what != Finding::What::restore) return op;
  op.held = finding.newest;
  op.members = finding.holders;
  op.primary = op.members.front();
  for (ServerId server : op.members) {
    const Held* held = servers_.held(server, handle);
    if (servers_.up(server, now) && held != nullptr && !held->damaged && !held->in_doubt) op.primary = server;
  }
  return op;
}

}  // namespace gfs::master
