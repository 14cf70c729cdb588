#include "client_cli/mount/files/file_locks.h"

#include <algorithm>
#include <utility>

namespace gfs::mount {

namespace {

constexpr Duration kAwaitTime = 4s;
constexpr Duration kAfterLostRace = 5ms;
constexpr int kRacesWithoutPause = 2;

bool is_exclusive(const LockTable& table) { return std::ranges::any_of(table.locks(), &bus::FileLock::exclusive); }

}  // namespace

Task<> FileLocks::set(HandleId handle, LockRequest request) {
  if (services_.session.is_reader() && request.lock.exclusive && !request.unlock && !is_local())
    co_await fail(Code::read_only, "a reader's key can only take shared locks");
  const auto converts = [&] { return request.lock.flock && held_.has_owner(request.owner); };
  // Asking first saves a log entry for each attempt that would fail.
  const bool asks_first =
      !request.unlock && !token_ && !is_local() && !converts() && services_.session.is_contended(file_.view().inode());
  bool held = asks_first && co_await await_others(request);
  for (int races = 0; !held;) {
    const Attempt outcome = co_await attempt_for(handle, request);
    if (outcome == Attempt::done) co_return;
    // flock() releases a lock that it cannot convert. Otherwise two readers that want to write would deadlock.
    if (converts()) {
      const LockRequest unlock{.owner = request.owner, .lock = request.lock, .unlock = true};
      (void)co_await attempt_for(handle, unlock);
    }
    if (outcome == Attempt::held_here) {
      held = !request.blocking;
      while (!held && held_.conflict(request)) co_await released_.wait();
    } else {
      if (++races > kRacesWithoutPause) co_await services_.connection.executor().sleep(kAfterLostRace);
      held = (co_await await_others(request)).has_value();
    }
  }
  co_await file_.check_failures(file_.failures());
  co_await fail(Code::conflict, "the lock is not free");
}

Task<FileLocks::Attempt> FileLocks::attempt_for(HandleId handle, LockRequest request) {
  const auto caller = std::make_shared<bool>();
  while (true) {
    const bus::LockHolder before = services_.session.holder();
    Result<Attempt> tried = co_await detached(group_, attempt(handle, request, caller)).outcome();
    co_await file_.check_failures(file_.failures());
    const bus::LockHolder after = services_.session.holder();
    if (tried || (before.mount == after.mount && before.term == after.term)) co_return std::move(tried);
  }
}

Task<FileLocks::Attempt> FileLocks::attempt(HandleId handle, LockRequest request, std::weak_ptr<void> caller) {
  const Semaphore::Held turn = co_await turn_.take(1);
  co_await wait_for_lease();
  if (caller.expired() && !request.unlock) co_return Attempt::done;
  if (!request.unlock && held_.conflict(request)) co_return Attempt::held_here;
  LockTable next = held_;
  next.apply(handle, request);
  if (next.size() > MountStep::kLocksMax)
    co_await fail(Code::too_large, "a mount can hold at most {} locks on a file", MountStep::kLocksMax);
  if (request.unlock || token_ || is_local() || for_master(next) == published_) {
    co_await adopt(std::move(next));
    co_return Attempt::done;
  }
  // A shared lock may take the place of an exclusive one.
  if (granted() && !request.lock.exclusive) co_await commit_writes();
  const InodeId inode = file_.view().inode();
  const Result<> published = co_await publish(for_master(next), !services_.session.is_contended(inode)).outcome();
  if (!published && published.error().code == Code::conflict) co_return Attempt::held_elsewhere;
  co_await Result<>(published);
  const Result<> dropped = co_await drop_caches(request.thread).outcome();
  const bool keeps = dropped && !caller.expired();
  co_await adopt(keeps ? std::move(next) : held_);
  co_await Result<>(dropped);
  co_return Attempt::done;
}

bool FileLocks::attaches_to_wal(const bus::FileLock& lock) const {
  return !lock.flock && !lock.exclusive && lock.end == WalIndex::kUserByte + 1 &&
         file_.view().info().path.ends_with(WalIndex::kSuffix);
}

// Two kernels do not share their mapped pages, so connections on two mounts would overwrite each other's commits.
// Readers cannot commit, so they only have to keep writers out.
bool FileLocks::excludes_mounts(const bus::FileLock& lock) const {
  return lock.exclusive || (attaches_to_wal(lock) && !services_.session.is_reader());
}

std::vector<bus::FileLock> FileLocks::for_master(const LockTable& table) const {
  std::vector<bus::FileLock> locks = table.locks();
  for (bus::FileLock& lock : locks) lock.exclusive = excludes_mounts(lock);
  return locks;
}

Task<> FileLocks::wait_for_lease() {
  if (granted()) co_await services_.session.wait_for_lease();
  co_await file_.check_failures(file_.failures());
}

// A failed commit is reported by the file's handles, and must not keep the lock. An exclusive lock may have protected
// any file that was written meanwhile.
Task<> FileLocks::commit_writes() {
  if (exclusive_from_) (void)co_await services_.commit_written(*exclusive_from_).outcome();
  if (!is_exclusive(held_)) exclusive_from_.reset();
  (void)co_await file_.commit(File::Commit::all).outcome();
}

Task<> FileLocks::adopt(LockTable next) {
  held_ = std::move(next);
  file_.wal_index().set_attached(
      std::ranges::any_of(held_.locks(), std::bind_front(&FileLocks::attaches_to_wal, this)));
  if (!exclusive_from_ && is_exclusive(held_)) exclusive_from_ = services_.writes;
  released_.tell();
  if (token_ || is_local() || for_master(held_) == published_) co_return;
  co_await commit_writes();
  co_await publish(for_master(held_), false);
}

Task<> FileLocks::publish(std::vector<bus::FileLock> locks, bool wants_token) {
  const InodeId inode = file_.view().inode();
  MountStep step;
  step.kind = MountStep::Kind::lock;
  step.flags = wants_token ? MountStep::kToken : 0;
  step.inode = inode;
  step.locks = locks;
  const Result<Session::Applied> applied = co_await services_.session.submit(std::move(step)).outcome();
  if (!applied && applied.error().code == Code::conflict) services_.session.note_contention(inode);
  const bool deleted = !applied && applied.error().code == Code::stale_version && locks.empty();
  if (!applied && !deleted) co_await fail(Error(applied.error()));
  token_ = applied && applied->result.token;
  published_ = token_ ? std::vector<bus::FileLock>() : std::move(locks);
  auto& holders = services_.connection.context.lock_holders;
  if (granted()) {
    holders[inode] = services_.session.holder();
  } else {
    holders.erase(inode);
  }
}

// The lock may protect other files, too, such as a database's journal.
Task<> FileLocks::drop_caches(ThreadId holder) {
  co_await services_.catch_up();
  file_.view().forget_layouts();
  file_.view().forget_size();
  co_await file_.view().update();
  services_.kernel.invalidate_pages(node_, 0);
  co_await services_.kernel.names_drained();
  co_await services_.update_sizes(file_.view().inode(), holder);
}

Task<std::optional<LockConflict>> FileLocks::await_others(LockRequest request) {
  co_await services_.session.open();
  request.lock.exclusive = excludes_mounts(request.lock);
  while (true) {
    bus::MountAwaitLock ask{services_.session.holder().mount, file_.view().inode(), request.lock, request.blocking,
                            static_cast<std::uint32_t>(to_ms(kAwaitTime))};
    const bus::MountAwaitLock::Reply reply = co_await services_.connection.ask(ask, kAwaitTime);
    if (reply.free) co_return std::nullopt;
    services_.session.note_contention(ask.inode);
    if (reply.held && !request.blocking) co_return LockConflict{reply.holder};
  }
}

Task<std::optional<LockConflict>> FileLocks::test(LockRequest request) {
  co_await wait_for_lease();
  if (const std::optional<LockConflict> here = held_.conflict(request); here || token_ || is_local()) co_return here;
  request.blocking = false;
  co_return co_await await_others(request);
}

Task<> FileLocks::release(HandleId handle) { return detached(group_, release_in_turn(handle)); }

Task<> FileLocks::release_in_turn(HandleId handle) {
  const Semaphore::Held turn = co_await turn_.take(1);
  LockTable next = held_;
  next.release(handle);
  co_await adopt(std::move(next));
}

Task<> FileLocks::give_back() { return detached(group_, give_back_in_turn()); }

Task<> FileLocks::give_back_in_turn() {
  const Semaphore::Held turn = co_await turn_.take(1);
  if (!token_ && for_master(held_) == published_) co_return;
  co_await commit_writes();
  co_await publish(for_master(held_), false);
}

void FileLocks::note_lost() {
  if (!granted()) return;
  group_.cancel();
  token_ = false;
  published_.clear();
  held_ = {};
  services_.connection.context.lock_holders.erase(file_.view().inode());
  released_.tell();
}

}  // namespace gfs::mount
