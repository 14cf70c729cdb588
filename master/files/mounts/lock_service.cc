#include "master/files/mounts/lock_service.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"
#include "master/files/mounts/mount_caller.h"
#include "master/state/mounts/inode_records.h"

namespace gfs::master {

namespace {

constexpr Duration kMountWaitMax = 30s;
constexpr std::uint32_t kLockWaitMaxMs = 5000;
constexpr Duration kReplyTravels = 200ms;  // a reply leaves this long before the caller's deadline
constexpr Duration kRecallOutlasts = 2s;   // the request that caused it, to bridge the time until the next one
constexpr std::size_t kRecalledMax = 4096;

}  // namespace

void LockService::serve(bus::Endpoint& endpoint) {
  endpoint.serve<&LockService::wait>(*this);
  endpoint.serve<&LockService::await_lock>(*this);
}

Task<bus::MountWait::Reply> LockService::wait(bus::MountWait ask, bus::Caller caller) {
  const std::string key = key_name_of(caller);
  const Instant until = end_of_wait(ask.wait_ms, caller);
  (void)co_await state_.mounts().find(ask.mount, key);
  co_await leases_.renew(ask.mount, is_reader(caller));
  leases_.note_poll(ask.mount, until);
  leases_.set_counters(ask.mount, ask.counters);
  leases_.set_version(ask.mount, ask.version);
  std::ranges::sort(ask.returning);
  while (true) {
    // A reply with the old term would tell the mount that its locks are safe for another lease.
    while (fence_.is_revoking(ask.mount)) co_await leases_.wait_for_news(ask.mount, Instant::max());
    const MountSession* session = co_await state_.mounts().find(ask.mount, key);
    bus::MountWait::Reply reply{session->term, leases_.recalled(ask.mount), executor_.wall_now()};
    if (session->revoked) reply.recalled.clear();
    const bool news = reply.term != ask.term || !std::ranges::includes(ask.returning, reply.recalled);
    reply.recalled.resize(std::min(reply.recalled.size(), kRecalledMax));
    if (news || executor_.now() >= until) co_return reply;
    co_await leases_.wait_for_news(ask.mount, until);
  }
}

Task<bus::MountAwaitLock::Reply> LockService::await_lock(bus::MountAwaitLock ask, bus::Caller caller) {
  const Instant until = end_of_wait(std::min(ask.wait_ms, kLockWaitMaxMs), caller);
  const std::vector<bus::FileLock> wanted{ask.lock};
  co_await check_locks(wanted);
  co_await check_visible(state_.names(), ask.inode, limit_of(caller));
  while (true) {
    (void)co_await state_.mounts().find(ask.mount, key_name_of(caller));
    const bus::MountAwaitLock::Reply reply = clear_way(ask, until, !is_reader(caller));
    if (reply.free || (reply.held && !ask.blocking) || executor_.now() >= until) co_return reply;
    co_await leases_.wait_for_locks(until);
  }
}

Instant LockService::end_of_wait(std::uint32_t wait_ms, const bus::Caller& caller) const {
  const Duration wanted = std::min<Duration>(std::chrono::milliseconds(wait_ms), kMountWaitMax);
  return std::min(executor_.now() + wanted, caller.deadline - kReplyTravels);
}

bus::MountAwaitLock::Reply LockService::clear_way(const bus::MountAwaitLock& ask, Instant until, bool by_writer) {
  const MountSessions& sessions = state_.mounts();
  bus::MountAwaitLock::Reply reply;
  std::vector<std::uint64_t> silent, with_token, overdue;
  bool held_by_writer = false;
  for (const auto& [holder, held] : sessions.holders(ask.inode)) {
    const bus::FileLock* conflict = held.conflict_with(ask.lock);
    const bool token = held.token && !MUTANT("mount_skips_recall");
    if (holder == ask.mount || (conflict == nullptr && !token)) continue;
    if (sessions.find(holder)->revoked || leases_.expired(holder)) {
      silent.push_back(holder);
    } else if (token) {
      with_token.push_back(holder);
    } else {
      reply.held = true;
      reply.holder = *conflict;
      if (!leases_.is_reader(holder)) {
        held_by_writer = true;
      } else if (by_writer && leases_.note_kept_out(holder, ask.inode, ask.lock)) {
        overdue.push_back(holder);
      }
    }
  }
  reply.free = !reply.held && silent.empty() && with_token.empty() && !sessions.find(ask.mount)->revoked;
  // Fencing a session is pointless while another one that stays holds the lock, too.
  if (held_by_writer) return reply;
  for (const std::uint64_t holder : overdue) leases_.withhold(holder);
  if (reply.held) return reply;
  for (const std::uint64_t holder : silent) fence_.start(holder);
  for (const std::uint64_t holder : with_token) leases_.recall(holder, ask.inode, until + kRecallOutlasts);
  return reply;
}

}  // namespace gfs::master
