#include "master/files/mounts/mount_leases.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/map_lookup.h"
#include "base/runtime/task_group.h"

namespace gfs::master {

namespace {

// A request that changes something may be cancelled before it wakes the waiters, so they also poll.
constexpr Duration kLookAgainAfter = 1s;
constexpr Duration kReaderPatience = std::chrono::milliseconds(bus::MountOpen::kReaderPatienceMs);

Task<> wait_for_future(Future<void> future) { co_await std::move(future); }

}  // namespace

Result<> MountLeases::renew(std::uint64_t mount, bool is_reader) {
  if (is_withheld(mount))
    return fail(Code::unavailable, "mount {:016x} is about to lose its locks, because they keep a writer out", mount);
  leases_[mount].heard = executor_.now();
  leases_[mount].is_reader = is_reader;
  return {};
}

std::optional<Instant> MountLeases::heard(std::uint64_t mount) const {
  const auto found = leases_.find(mount);
  return found == leases_.end() ? std::nullopt : found->second.heard;
}

void MountLeases::note_poll(std::uint64_t mount, Instant until) {
  leases_[mount].idle_until = until - executor_.now() > kLease / 2 ? until : Instant{};
}

Duration MountLeases::silence(std::uint64_t mount) const {
  Instant since = heard(mount).value_or(began_);
  const auto lease = leases_.find(mount);
  const MountSession* session = state_.mounts().find(mount);
  if (lease != leases_.end() && session != nullptr && session->files.empty())
    since = std::max(since, std::min(lease->second.idle_until, executor_.now()));
  return executor_.now() - since;
}

bool MountLeases::is_reader(std::uint64_t mount) const {
  const Lease* lease = find_or_null(leases_, mount);
  return lease != nullptr && lease->is_reader;
}

bool MountLeases::note_kept_out(std::uint64_t reader, InodeId file, const bus::FileLock& wanted) {
  const std::uint64_t term = state_.mounts().find(reader)->term;
  KeptOut& writer = leases_[reader].kept_out[file];
  if (writer.term != term) writer = {wanted, executor_.now(), term};
  return executor_.now() - writer.since >= kReaderPatience;
}

void MountLeases::forget_admitted(std::uint64_t mount) {
  std::erase_if(leases_[mount].kept_out, [&](const auto& one) {
    const HeldLocks* held = find_or_null(state_.mounts().holders(one.first), mount);
    return held == nullptr || held->conflict_with(one.second.wanted) == nullptr;
  });
}

void MountLeases::withhold(std::uint64_t mount) {
  const MountSession& session = *state_.mounts().find(mount);
  if (std::exchange(leases_[mount].withheld_term, session.term) == session.term) return;
  log::warn("reader_keeps_writer_out",
            {{"mount", fmt::format("{:016x}", mount)}, {"host", session.host}, {"key", session.key}});
}

bool MountLeases::is_withheld(std::uint64_t mount) const {
  const Lease* lease = find_or_null(leases_, mount);
  const MountSession* session = state_.mounts().find(mount);
  return lease != nullptr && session != nullptr && lease->withheld_term == session->term;
}

void MountLeases::set_version(std::uint64_t mount, std::string_view version) {
  constexpr std::size_t kVersionMax = 32;
  leases_[mount].version = version.substr(0, kVersionMax);
}

std::string MountLeases::version(std::uint64_t mount) const {
  const auto found = leases_.find(mount);
  return found == leases_.end() ? std::string() : found->second.version;
}

bus::MountCounters MountLeases::counters(std::uint64_t mount) const {
  const auto found = leases_.find(mount);
  return found == leases_.end() ? bus::MountCounters() : found->second.counters;
}

void MountLeases::recall(std::uint64_t mount, InodeId file, Instant until) {
  Instant& end = leases_[mount].recalls[file];
  const bool fresh = end <= executor_.now();
  end = std::max(end, until);
  if (fresh) tell_news(mount);
}

std::vector<InodeId> MountLeases::recalled(std::uint64_t mount) {
  std::map<InodeId, Instant>& recalls = leases_[mount].recalls;
  std::erase_if(recalls, [&](const auto& one) {
    return one.second <= executor_.now() || !state_.mounts().has_token(mount, one.first);
  });
  std::vector<InodeId> files;
  files.reserve(recalls.size());
  for (const auto& [file, until] : recalls) files.push_back(file);
  return files;
}

Task<> MountLeases::wait_for_news(std::uint64_t mount, Instant until) {
  return wait_until(leases_[mount].news.wait(), until);
}

Task<> MountLeases::wait_for_locks(Instant until) { return wait_until(locks_changed_.wait(), until); }

void MountLeases::tell_news(std::uint64_t mount) {
  if (const auto found = leases_.find(mount); found != leases_.end()) found->second.news.tell();
}

void MountLeases::forget_ended() {
  // Destroying a lease wakes its waiters, which use this table.
  std::vector<decltype(leases_)::node_type> ended;
  for (auto lease = leases_.begin(); lease != leases_.end();) {
    const auto current = lease++;
    if (state_.mounts().find(current->first) == nullptr) ended.push_back(leases_.extract(current));
  }
}

Task<> MountLeases::wait_until(Future<void> told, Instant until) {
  Task<> woken = wait_for_future(std::move(told));
  (void)co_await with_deadline(executor_, std::min(until, executor_.now() + kLookAgainAfter), "waiting",
                               std::move(woken))
      .outcome();
}

}  // namespace gfs::master
