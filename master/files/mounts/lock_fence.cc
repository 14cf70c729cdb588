#include "master/files/mounts/lock_fence.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/log/monitoring/counters.h"

namespace gfs::master {

namespace {

constexpr std::size_t kFencedAtOnce = 64;   // files
constexpr std::size_t kUnfencedMax = 4096;  // files that one op lists
constexpr Duration kFenceFreezeTime = 10s;
constexpr Duration kFenceRetryAfter = 500ms;

}  // namespace

void LockFence::start(std::uint64_t mount) {
  if (!fences_.flies(mount) && started_.insert(mount).second) group_.spawn(fence_in_background(mount));
}

Task<> LockFence::evict(std::uint64_t mount) {
  for (bool ended = false; !ended;) {
    auto [landing, own] = fences_.join(mount, fence(mount, true));
    co_await std::move(landing);
    ended = own || state_.mounts().find(mount) == nullptr;
  }
}

Task<> LockFence::fence_in_background(std::uint64_t mount) {
  Task<> landing = fences_.join(mount, fence(mount, false)).landing;
  const Result<> done = co_await std::move(landing).outcome();
  if (!done && done.error().code != Code::not_found) {
    log::write_limited(log::Level::warn, "mount_not_fenced",
                       {{"mount", fmt::format("{:016x}", mount)}, {"why", done.error().text()}});
    co_await executor_.sleep(kFenceRetryAfter);
  }
  started_.erase(mount);
}

Task<> LockFence::fence(std::uint64_t mount, bool close) {
  const MountSession* session = state_.mounts().find(mount);
  if (session == nullptr) co_await fail(Code::not_found, "mount {:016x} has no session", mount);
  if (!session->revoked) {
    if (!close && !leases_.expired(mount)) co_return;  // it has renewed its lease meanwhile
    revoking_.insert(mount);
    const RevokeLocksOp revoke{mount};
    Result<Decision> revoked = co_await journal_.commit(revoke).outcome();
    revoking_.erase(mount);
    leases_.tell_news(mount);
    (void)co_await std::move(revoked);
  }
  const std::vector<InodeId> files = files_to_fence(state_, mount);
  std::vector<InodeId> remaining;
  Result<> frozen;
  for (std::size_t first = 0; first < files.size() && !MUTANT("mount_skips_fence"); first += kFencedAtOnce) {
    std::vector<Task<>> tasks;
    for (std::size_t i = first; i < std::min(first + kFencedAtOnce, files.size()); ++i)
      tasks.push_back(freeze(files[i]));
    const std::vector<Result<>> results = co_await all_of(std::move(tasks));
    for (std::size_t i = 0; i < results.size(); ++i) {
      if (results[i]) continue;
      remaining.push_back(files[first + i]);
      frozen = fail(Code::unavailable, "{} stays locked: {}", state_.names().name_of(remaining.back()),
                    results[i].error().text());
    }
    if (remaining.size() > kUnfencedMax) co_await fail(Error(frozen.error()));
  }
  session = state_.mounts().find(mount);
  if (session == nullptr) co_return;
  const std::string host = session->host;
  if (remaining.empty() || remaining.size() < session->files.size()) {
    ReleaseLocksOp release{mount, session->term, close, std::move(remaining)};
    (void)co_await journal_.commit(std::move(release));
    leases_.tell_news(mount);
    leases_.tell_locks();
  }
  co_await std::move(frozen);
  PROBE("a mount was fenced");
  ++counted.mounts_fenced;
  log::warn("mount_fenced", {{"mount", fmt::format("{:016x}", mount)}, {"host", host}, {"files", files.size()}});
}

// A version that was frozen never takes writes again, so the file need not stay closed until the release.
Task<> LockFence::freeze(InodeId file) {
  const Instant until = executor_.now() + kFenceFreezeTime;
  const std::vector<InodeId> files{file};
  co_await layout_.truncation.wait_for_cuts(files, until);
  FileFreezer::Freeze still(layout_.freezer, files);
  std::vector<ChunkHandle> chunks = state_.chunks().range(file, 0, kChunksMax);
  std::erase_if(chunks, [this](ChunkHandle handle) {
    const Chunk chunk = *state_.chunks().find(handle);
    return chunk.shared() || chunk.configuration.unwritten;
  });
  co_await layout_.freezer.freeze(still, std::move(chunks), until);
  co_await save_size(file);
}

Task<> LockFence::save_size(InodeId file) {
  SetSizeOp op = layout_.restores.growth_op(file, 0);
  for (const ChunkHandle handle : state_.chunks().range(file, 0, kChunksMax)) {
    const Chunk chunk = *state_.chunks().find(handle);
    const std::uint64_t length = chunk.shared() ? 0 : layout_.active.length_of(handle, chunk).value_or(0);
    if (length > 0) op.size = chunk.index * state_.chunk_size() + length;
  }
  const Inode* inode = state_.names().inode(file);
  if (inode == nullptr || op.size <= inode->size) co_return;
  Result<Decision> saved = co_await journal_.commit(op).outcome();
  if (!saved && saved.error().code != Code::not_found) co_await fail(std::move(saved));
}

}  // namespace gfs::master
