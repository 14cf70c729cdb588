#include "master/files/backup/restored_overwrites.h"

#include "base/check.h"
#include "base/log.h"
#include "base/probe.h"
#include "master/cluster/layout/change_stamp.h"
#include "master/state/expiry/write_order.h"
#include "master/state/queues/arrivals.h"

namespace gfs::master {

namespace {

// A write to such a range has created a chunk that the backup does not know.
bool has_range_without_chunk(const MasterState& state, InodeId file) {
  const std::uint64_t size = state.names().inode(file)->size;
  const auto needed = static_cast<std::uint32_t>((size + state.chunk_size() - 1) / state.chunk_size());
  std::uint32_t found = 0;
  state.chunks().walk_file(file, 0, [&](std::uint32_t index, ChunkHandle) {
    found += index < needed ? 1 : 0;
    return index < needed;
  });
  return found < needed;
}

}  // namespace

Task<> commit_lost_write(const MasterState& state, Journal& journal, SetSizeOp op) {
  CHECK(!op.complete && !op.writing && op.writer == 0, "a write of the lost log has no writer");
  op.evidence = WriteEvidence::lost_log();
  (void)co_await journal.commit(op);
  if (!state.check_file(op.inode)) co_return;
  each_covering(state.names(), state.directory_groups(), op.inode, [&](const DirectoryGroup& group, InodeId name) {
    log::warn("input_changed_after_backup", {{"path", state.names().name_of(name)},
                                             {"then", group.settles() ? "its job may store a second result"
                                                                      : "check that its last content has a result"}});
  });
}

void RestoredOverwrites::collect() {
  if (!files_) files_ = state_.claims().rewritten_files();
}

Task<> RestoredOverwrites::log_changes(const std::map<ChunkHandle, std::int64_t>& stamps) {
  if (!state_.restored().is_unsettled()) co_return;
  collect();
  const WallMs restored = state_.restored().cut().order;
  for (const auto& [handle, stamp] : stamps) {
    const std::optional<Chunk> chunk = state_.chunks().find(handle);
    const Inode* file = chunk && chunk->references == 1 ? state_.names().inode(chunk->inode) : nullptr;
    // After a chmod or a rename in this epoch, the ctime of the backup is unknown.
    if (file != nullptr && (stamp >= file->ctime_ns || file->ctime_ns / 1'000'000 >= restored))
      files_->insert(chunk->inode);
  }
  for (; !files_->empty(); files_->erase(files_->begin())) {
    const InodeId file = *files_->begin();
    if (!is_overwritten_in_place(state_, file) || order_of(*state_.names().inode(file)) >= restored) continue;
    PROBE("a restored master found a file overwritten");
    if (has_range_without_chunk(state_, file)) {
      log::warn("filled_holes_may_be_lost", {{"path", state_.names().name_of(file)}});
      const DoubtFileOp doubt{file};
      (void)co_await journal_.commit(doubt);
    }
    const SetSizeOp op{.inode = file, .changed = true};
    co_await commit_lost_write(state_, journal_, op);
  }
}

}  // namespace gfs::master
