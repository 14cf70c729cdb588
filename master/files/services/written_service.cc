#include "master/files/services/written_service.h"

#include <algorithm>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "bus/messages/client/chunkserver.h"
#include "master/files/backup/restored_overwrites.h"
#include "master/state/epoch.h"

namespace gfs::master {

namespace {

constexpr std::size_t kReportMax = 1024;

// A writer reports right after a sync, so the report is missing if the last logged write precedes the overwrite. The
// mtime shows that write unless a mount or a user has set it. Files from before write times have no other record.
bool is_reported(const Inode& file, WallMs overwritten, WallMs wall_lead) {
  if (!file.timed) return overwritten + wall_lead <= file.mtime;
  return overwritten <= file.written || file.written == 0 || MUTANT("mount_report_assumed");
}

}  // namespace

void WrittenService::serve(bus::Endpoint& endpoint) { endpoint.serve<&WrittenService::report>(*this); }

Task<bus::ReportWritten::Reply> WrittenService::report(bus::ReportWritten ask, bus::Caller) {
  if (ask.chunks.size() > kReportMax)
    co_await fail(Code::too_large, "a report of {} written chunks: at most {}", ask.chunks.size(), kReportMax);
  const Server* server = servers_.find(ask.server);
  if (server == nullptr || server->session != ask.session)
    co_await fail(Code::unavailable, "server {} is not registered in this session", ask.server);
  std::map<InodeId, FileChange> files;
  // The server may still follow the clock of the previous leader, which was ahead of the log.
  const WallMs lead = ask.now_ms > journal_.now() ? ask.now_ms - journal_.now() : 0;
  for (bus::ReportWritten::Written& written : ask.chunks) {
    if (written.overwritten_ms > 0) written.overwritten_ms = std::max<WallMs>(written.overwritten_ms - lead, 1);
    gather(written, ask, files);
    if (const std::optional<Chunk> chunk = state_.chunks().find(written.handle))
      holes_.note({chunk->inode, chunk->index, chunk->index + 1});
  }
  std::vector<Task<>> records;
  for (const auto& [file, change] : files) records.push_back(record(file, change));
  const std::vector<Result<>> recorded = co_await all_of(std::move(records));
  bus::ReportWritten::Reply reply;
  auto result = recorded.begin();
  for (const auto& [file, change] : files) {
    if (*result++) continue;
    reply.again.insert(reply.again.end(), change.chunks.begin(), change.chunks.end());
  }
  co_return reply;
}

void WrittenService::gather(const bus::ReportWritten::Written& written, const bus::ReportWritten& ask,
                            std::map<InodeId, FileChange>& files) const {
  const std::optional<Chunk> chunk = state_.chunks().find(written.handle);
  if (!chunk) return;
  const Inode* file = state_.names().inode(chunk->inode);
  if (file == nullptr || !state_.names().check_changeable(chunk->inode)) return;
  const bool leads = chunk->configuration.primary == ask.server;
  const std::uint64_t end = chunk->index * state_.chunk_size() + std::min(written.length, state_.chunk_size());
  // A snapshot records the size of a chunk that it shares, but not that bytes were overwritten before.
  const bool longer = leads && !chunk->shared() && written.length > 0 && end > file->size;
  const bool reported = written.synced && is_reported(*file, written.overwritten_ms, journal_.ahead());
  const bool changed = written.overwritten_ms != 0 && !reported;
  if (!longer && !changed) return;
  FileChange& change = files[chunk->inode];
  change.chunks.push_back(written.handle);
  if (changed) change.changed_ms = std::max(change.changed_ms, written.overwritten_ms + journal_.ahead());
  if (changed && !(written.synced && file->timed)) change.keeps_mtime = false;
  if (longer && (change.last.value == 0 || chunk->index > change.index)) {
    change.last = written.handle;
    change.index = chunk->index;
  }
}

WriteEvidence WrittenService::evidence_of(const Inode& file, const FileChange& change) const {
  const bool predates_restore = std::ranges::all_of(change.chunks, [this](ChunkHandle handle) {
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    return chunk && !is_of_epoch(state_.epoch(), handle, chunk->configuration.version);
  });
  if (predates_restore) return WriteEvidence::lost_log();
  const bool changed = change.changed_ms != 0;
  if (changed && change.keeps_mtime) return WriteEvidence::primary_report(file.ctime_ns);
  if (state_.mounts().all().empty()) return {};
  const WallMs written =
      changed ? std::clamp<WallMs>(change.changed_ms, 1, MasterState::kShownMax) : MasterState::kShownMax;
  return WriteEvidence::primary_report(std::min(file.ctime_ns + 1, written * kNsPerMs));
}

Task<> WrittenService::record(InodeId file, FileChange change) {
  SetSizeOp op{file, 0, change.changed_ms != 0};
  if (const Inode* known = state_.names().inode(file)) op.evidence = evidence_of(*known, change);
  if (change.last.value != 0) {
    const SetSizeOp growth = co_await syncer_.sync(file, change.index);
    op.size = growth.size;
    if (!op.changed && growth.evidence.is_of_lost_log()) op.evidence = growth.evidence;
  }
  const Inode* inode = state_.names().inode(file);
  if (inode == nullptr || (op.size <= inode->size && !op.changed)) co_return;
  PROBE("the master learned of written bytes from a chunkserver");
  if (op.evidence.is_of_lost_log()) co_return co_await commit_lost_write(state_, journal_, op);
  (void)co_await journal_.commit(std::move(op));
}

}  // namespace gfs::master
