#include "master/files/mounts/subtree_leases.h"

#include <algorithm>

#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::master {

namespace {

constexpr Duration kLeaseTime = std::chrono::milliseconds(bus::SubtreeLease::kLastsMs);
constexpr Duration kQuietTime = 5s;
constexpr Duration kQuietTimeAfterHold = 10s;
constexpr Duration kPauseAfterHold = 1s;  // so holds take at most 2 % of the time
constexpr std::size_t kLeasesMax = 1024;

// No lease covers such a file. Its close still counts as a change, because a close is a batch or completes the file.
bool is_written_by_mount(const Inode* inode) {
  return inode != nullptr && inode->incomplete && inode->writer != 0 && !inode->appends;
}

}  // namespace

void SubtreeLeases::start() {
  changes_.note_everywhere({stamp(), now() + kQuietTime});
  if (state_.index() > 0 && !MUTANT("new_leader_ignores_leases")) hold_until(now() + kLeaseTime);
}

bus::SubtreeLease SubtreeLeases::grant(const bus::SubtreeLease::Request& request, InodeId place, std::string_view limit,
                                       Instant arrived) {
  const Instant begin = now();
  if (request.mount == 0 || !may_grant(begin)) return {};
  const Namespace& names = state_.names();
  const InodeId lowest = directory_at(names.main_name(place));
  const InodeId visible = limit.empty() ? Namespace::kRoot : names.find(limit).value_or(InodeId{});
  const auto changes_of = [&](InodeId directory) { return changes_.foreign_to(request.mount, directory); };
  const auto is_quiet = [&](InodeId directory) { return changes_of(directory).quiet_from <= begin; };
  if (!names.is_within(lowest, visible) || !is_quiet(lowest)) return {};
  InodeId highest = lowest;
  while (highest != request.root && highest != visible && is_quiet(parent_of(highest))) highest = parent_of(highest);

  if (begin >= last_end_) leases_.clear();
  if (leases_.size() >= kLeasesMax / 2)
    std::erase_if(leases_, [begin](const auto& one) { return one.second <= begin; });
  if (leases_.size() >= kLeasesMax) return {};
  leases_[{highest, request.mount}] = last_end_ = begin + kLeaseTime;
  bus::SubtreeLease lease{{{lowest, changes_of(lowest).stamp}}};
  if (highest != lowest) lease.subtrees.push_back({highest, changes_of(highest).stamp});
  lease.delay_us = static_cast<std::uint32_t>(std::min<Duration>(begin - arrived, 1s) / 1us);
  return lease;
}

// While the Raft lease lasts, no other master has begun to lead. An empty log gives no leases, so that a new
// cluster need not wait for any.
bool SubtreeLeases::may_grant(Instant at) const {
  return at >= grants_from_ && state_.index() > 0 && group_.leads() && group_.raft().has_lease(at);
}

void SubtreeLeases::before_change(InodeId inode, std::uint64_t mount) {
  // Otherwise a mount would wait for its own lease when its file gets a chunk.
  if (mount == 0 && is_written_by_mount(state_.names().inode(inode))) return;
  const Instant time = now();
  for (const InodeId name : state_.names().names_of(inode)) {
    const InodeId directory = directory_at(name);
    const Instant end = time < last_end_ ? leased_until(directory, mount) : Instant{};
    if (end > time) hold_for_lease(end);
    const SubtreeChanges::Change change{stamp(), time + (end > time ? kQuietTimeAfterHold : kQuietTime)};
    for (InodeId at = directory; at.value != 0 && changes_.note(at, mount, change, time);) at = parent_of(at);
  }
}

void SubtreeLeases::before_detach(InodeId directory, std::uint64_t mount) {
  const Instant time = now();
  if (time >= last_end_) return;
  for (const auto& [key, end] : leases_) {
    if (end > time && key.second != mount && entry_is_within(state_.names(), key.first, directory)) hold_for_lease(end);
  }
}

// A mount may just have opened these files without a request. It must ask for them from now on, so its records are outdated.
void SubtreeLeases::before_expiring(InodeId inode) {
  if (now() < last_end_ + OpenInodes::kJustOpened && last_end_ != Instant{})
    open_.hold(inode, OpenInodes::kJustOpened + kLeaseTime);
  if (directory_at(inode) == inode) changes_.note_everywhere({stamp()});
}

InodeId SubtreeLeases::parent_of(InodeId name) const {
  const Inode* inode = state_.names().inode(name);
  return inode != nullptr ? inode->parent : InodeId{};
}

InodeId SubtreeLeases::directory_at(InodeId name) const {
  const Inode* inode = state_.names().inode(name);
  return inode != nullptr && inode->type == FileType::directory ? name : parent_of(name);
}

Instant SubtreeLeases::leased_until(InodeId directory, std::uint64_t except_mount) const {
  Instant end{};
  for (InodeId at = directory; at.value != 0; at = parent_of(at)) {
    for (auto one = leases_.lower_bound({at, 0}); one != leases_.end() && one->first.first == at; ++one) {
      if (one->first.second != except_mount) end = std::max(end, one->second);
    }
  }
  return end;
}

void SubtreeLeases::hold_for_lease(Instant end) {
  PROBE("a change waited for the lease of a subtree");
  grants_from_ = now() + kPauseAfterHold;
  if (!MUTANT("change_ignores_lease")) hold_until(end);
}

void SubtreeLeases::hold_until(Instant end) {
  if (end <= held_until_) return;
  held_until_ = end;
  endpoint_.leader().hold();
  resume_.emplace(endpoint_.executor(), end, [this] { endpoint_.leader().resume(); });
}

}  // namespace gfs::master
