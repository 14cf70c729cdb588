#include "master/files/backup/restored_sizes.h"

#include <set>
#include <utility>
#include <vector>

#include "base/log.h"
#include "master/files/backup/restored_overwrites.h"

namespace gfs::master {

namespace {

constexpr std::size_t kLengthsPerTurn = 4096, kSizesAtOnce = 16;
constexpr Duration kBetweenLengths = 1ms, kSizesAgain = 10s;

}  // namespace

Task<> RestoredSizes::update() {
  if (!std::exchange(collected_, true)) co_await collect();
  if (executor_.now() < next_attempt_) co_return;
  const std::set<InodeId>& pending = restores_.grown_files();
  for (std::vector<InodeId> files(pending.begin(), pending.end()); !files.empty();) {
    std::vector<Task<>> some;
    for (; !files.empty() && some.size() < kSizesAtOnce; files.pop_back()) some.push_back(log_size(files.back()));
    for (const Result<>& done : co_await all_of(std::move(some))) {
      if (!done) log::write_limited(log::Level::warn, "size_not_restored", {{"why", done.error().text()}});
    }
  }
  next_attempt_ = executor_.now() + kSizesAgain;
}

Task<> RestoredSizes::collect() {
  for (ChunkHandle after;;) {
    std::size_t left = kLengthsPerTurn;
    state_.chunks().walk(after, [&](ChunkHandle handle, const Chunk& chunk) {
      if (restores_.has_grown(handle, chunk)) restores_.note_grown(chunk.inode);
      after = handle;
      return --left > 0;
    });
    if (left > 0) co_return;
    co_await executor_.sleep(kBetweenLengths);
  }
}

Task<> RestoredSizes::log_size(InodeId file) {
  if (state_.check_changeable_file(file)) {
    const SetSizeOp op = co_await syncer_.sync(file, kChunksMax - 1);
    const Inode* known = state_.names().inode(file);
    if (known != nullptr && op.size > known->size) co_await commit_lost_write(state_, journal_, op);
  }
  restores_.note_size_logged(file);
}

}  // namespace gfs::master
