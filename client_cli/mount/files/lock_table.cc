#include "client_cli/mount/files/lock_table.h"

#include <algorithm>
#include <utility>

namespace gfs::mount {

std::optional<LockConflict> LockTable::conflict(const LockRequest& request) const {
  for (const Held& one : held_) {
    if (one.owner != request.owner && one.lock.conflicts(request.lock)) return LockConflict{one.lock, one.pid};
  }
  return std::nullopt;
}

void LockTable::apply(HandleId handle, const LockRequest& request) {
  const bus::FileLock& wanted = request.lock;
  Held added{request.owner, handle, request.pid, wanted};
  std::vector<Held> kept;
  for (const Held& one : held_) {
    const bool touches = one.owner == request.owner && one.lock.flock == wanted.flock && one.lock.begin <= wanted.end &&
                         wanted.begin <= one.lock.end;
    if (!touches) {
      kept.push_back(one);
    } else if (!request.unlock && one.lock.exclusive == wanted.exclusive) {
      added.lock.begin = std::min(added.lock.begin, one.lock.begin);
      added.lock.end = std::max(added.lock.end, one.lock.end);
    } else {
      if (one.lock.begin < wanted.begin) kept.emplace_back(one).lock.end = wanted.begin;
      if (wanted.end < one.lock.end) kept.emplace_back(one).lock.begin = wanted.end;
    }
  }
  if (!request.unlock) kept.push_back(added);
  held_ = std::move(kept);
}

void LockTable::release(HandleId handle) {
  std::erase_if(held_, [handle](const Held& one) { return one.handle == handle; });
}

bool LockTable::has_owner(std::uint64_t owner) const { return std::ranges::count(held_, owner, &Held::owner) > 0; }

bool LockTable::has_handle(HandleId handle) const { return std::ranges::count(held_, handle, &Held::handle) > 0; }

std::vector<bus::FileLock> LockTable::locks() const {
  std::vector<bus::FileLock> all;
  all.reserve(held_.size());
  for (const Held& one : held_) all.push_back(one.lock);
  std::ranges::sort(all);
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

}  // namespace gfs::mount
