#include "master/cluster/repair/shared_goals.h"

#include "base/runtime/chores.h"

namespace gfs::master {

namespace {

constexpr Duration kGoalsEvery = 10s, kGoalsPause = 2ms;
constexpr int kGoalsRest = 50;  // after a scan, as a multiple of its time
constexpr std::size_t kGoalsSlice = 2000, kWindowFilesMax = 100'000;

}  // namespace

Task<> SharedGoals::run() {
  std::uint64_t scanned = 0;
  Instant begun = executor_.now();
  while (true) {
    co_await sleep_for_chore(executor_, kGoalsEvery);
    is_due_ = is_due_ || executor_.now() - begun > 24h;
    if (!is_due_ || state_.index() == scanned) continue;
    begun = executor_.now();
    is_due_ = false;
    scanned = state_.index();
    if (!co_await lower_all().outcome()) scanned = 0;
    co_await executor_.sleep(std::min<Duration>(kGoalsRest * (executor_.now() - begun), 1h));
  }
}

Task<> SharedGoals::lower_all() {
  for (ChunkHandle after; after.value != UINT64_MAX;) {
    Window window{after};
    co_await find_owners(&window);
    co_await find_borrowers(&window);
    after = window.last;
    co_await lower(std::move(window));
  }
}

Task<> SharedGoals::find_owners(Window* window) {
  ChunkHandle at = window->after;
  for (std::size_t left = 0; left == 0;) {
    left = kGoalsSlice;
    state_.chunks().walk(at, [&](ChunkHandle handle, const Chunk& chunk) {
      if (handle > window->last) return false;
      if (chunk.inode.value != 0) add(*window, handle, chunk, chunk.inode);
      at = handle;
      return --left > 0;
    });
    co_await executor_.sleep(kGoalsPause);
  }
}

// A slice ends between two files.
Task<> SharedGoals::find_borrowers(Window* window) {
  InodeId next;
  for (bool more = true; more;) {
    std::size_t visited = 0;
    more = false;
    state_.chunks().walk_borrowed(next, [&](InodeId file, std::uint32_t, ChunkHandle handle) {
      more = ++visited > kGoalsSlice && file >= next;
      if (more) return false;
      next = file.next();
      if (handle <= window->after || handle > window->last) return true;
      if (const std::optional<Chunk> chunk = state_.chunks().find(handle)) add(*window, handle, *chunk, file);
      return true;
    });
    co_await executor_.sleep(kGoalsPause);
  }
}

void SharedGoals::add(Window& window, ChunkHandle handle, const Chunk& chunk, InodeId file) {
  if (state_.names().inode(file)->replicas >= chunk.goal || state_.names().packs().contains(file)) return;
  if (chunk.references > kWindowFilesMax) return;  // no log entry could list them
  is_due_ = true;  // also for a packed file, which may move into a chunk that it shares with its snapshots
  if (state_.names().packs().contains(chunk.inode)) return;
  window.files[handle].push_back(file);
  if (++window.size <= kWindowFilesMax || window.files.size() == 1) return;
  window.size -= window.files.extract(std::prev(window.files.end())).mapped().size();
  window.last = window.files.rbegin()->first;
}

Task<> SharedGoals::lower(Window window) {
  while (!window.files.empty()) {
    SetSharedGoalsOp op;
    for (std::size_t files = 0; files < kGoalsSlice && !window.files.empty();) {
      auto one = window.files.extract(window.files.begin());
      files += one.mapped().size();
      const std::optional<Chunk> chunk = state_.chunks().find(one.key());
      if (chunk && one.mapped().size() >= chunk->references) op.chunks.push_back({one.key(), std::move(one.mapped())});
    }
    if (!op.chunks.empty()) (void)co_await journal_.commit(std::move(op));
    co_await executor_.sleep(kGoalsPause);
  }
}

}  // namespace gfs::master
