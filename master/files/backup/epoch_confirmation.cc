#include "master/files/backup/epoch_confirmation.h"

#include "base/log.h"

namespace gfs::master {
namespace {

constexpr std::size_t kConfirmedAtOnce = 1000;  // chunks
constexpr Duration kConfirmAgain = 1s, kConfirmPause = 10ms;

Task<> restore_old_chunks(const MasterState* state, Layout* layout, Executor* executor) {
  const RestorePlanner& restores = layout->restores;
  for (ChunkHandle after;;) {
    if (!restores.all_reported(executor->now())) co_await fail(Code::unavailable, "a server has not reported");
    std::vector<ChunkHandle> outdated;
    std::size_t left = kConfirmedAtOnce;
    state->chunks().walk(after, [&](ChunkHandle handle, const Chunk& chunk) {
      if (restores.is_old(handle, chunk) &&
          restores.find(handle, chunk, executor->now()).what != RestorePlanner::Finding::What::keep)
        outdated.push_back(handle);
      after = handle;
      return --left > 0;
    });
    for (const ChunkHandle handle : outdated) co_await layout->activator.activate(handle);
    if (left > 0) co_return;
    co_await executor->sleep(kConfirmPause);
  }
}

}  // namespace

Task<> confirm_epoch(const MasterState* state, Journal* journal, Layout* layout, Executor* executor,
                     RestoredSizes sizes) {
  bool has_settled = false;
  while (!state->epoch_confirmed() || sizes.has_pending()) {
    co_await executor->sleep(kConfirmAgain);
    if (layout->restores.awaits_search()) continue;
    co_await sizes.update();
    layout->restores.note_sizes_updated();
    if (state->restored().is_unsettled()) {
      if (!co_await journal->commit(SettleRestoreOp{state->epoch()}).outcome()) continue;
    }
    if (!std::exchange(has_settled, true)) log::info("restore_settled");
    if (state->epoch_confirmed() || !co_await restore_old_chunks(state, layout, executor).outcome()) continue;
    const ConfirmEpochOp op{state->epoch()};
    (void)co_await journal->commit(op).outcome();
  }
}

}  // namespace gfs::master
