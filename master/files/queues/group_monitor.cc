#include "master/files/queues/group_monitor.h"

#include <algorithm>

namespace gfs::master {

namespace {

constexpr std::size_t kMembersMax = 4096;  // that are counted in one group
constexpr std::size_t kMarksMax = 64;
constexpr std::size_t kArrivalsCompared = 16;  // the file with the lowest number may have been rewritten
constexpr Duration kLookTime = 5s;

std::uint64_t bytes_in(const MasterState& state, InodeId queue, bus::RecordRange range) {
  const std::uint64_t from = state.offset_of(queue, range.from);
  return std::max(from, state.offset_of(queue, range.to)) - from;
}

}  // namespace

void GroupMonitor::note_member(const Key& key, ClientId member, Duration lasts) {
  if (!exists(key)) return;
  observed_[key].requested = now();
  std::map<ClientId, Member>& members = observed_[key].members;
  if (members.size() >= kMembersMax && !members.contains(member)) return;
  Instant& until = members[member].until;
  until = std::max(until, executor_.now() + lasts);
}

void GroupMonitor::note_left(const Key& key, ClientId member) {
  if (const auto found = observed_.find(key); found != observed_.end()) found->second.members.erase(member);
}

void GroupMonitor::note_progress(const Key& key) {
  const auto found = observed_.find(key);
  if (found == observed_.end()) return;
  found->second.busy_since.reset();
  found->second.has_progressed = true;
}

void GroupMonitor::note_look(const Key& key) {
  const ConsumerGroup* group = state_.groups().find(key.first, key.second);
  const Inode* file = state_.names().inode(key.first);
  if (group == nullptr || file == nullptr || !group->taken.empty()) return;
  Observed& seen = observed_[key];
  if (const bus::RecordRange rest{group->frontier, file->size}; std::exchange(seen.looked_at, rest) != rest)
    seen.looked_since = executor_.now();
  if (executor_.now() - seen.looked_since >= kLookTime) seen.no_records_to = file->size;
}

bool GroupMonitor::note_first_number(const Key& key, ClientId member, std::uint64_t first) {
  const auto found = observed_.find(key);
  if (found == observed_.end() || !found->second.members.contains(member)) return true;
  std::uint64_t& highest = found->second.members[member].first;
  highest = std::max(highest, first);
  return highest == first;
}

std::vector<GroupMonitor::Group> GroupMonitor::list() {
  observe_all();
  std::vector<Group> groups;
  for (const auto& [key, group] : state_.groups().all()) groups.push_back(describe(key, group));
  for (const auto& [key, group] : state_.directory_groups().all()) groups.push_back(describe(key, group));
  return groups;
}

std::vector<std::pair<GroupMonitor::Key, GroupMonitor::Activity>> GroupMonitor::activities() {
  observe_all();
  std::vector<std::pair<Key, Activity>> all;
  const auto add = [&](const Key& key, bool has_work, std::size_t under_way) {
    const Observed& seen = observed_.at(key);
    all.emplace_back(key, Activity{has_work, !seen.members.empty(), seen.has_progressed, stalled_for(key, under_way)});
  };
  for (const auto& [key, group] : state_.groups().all()) add(key, !group.taken.empty(), group.taken.size());
  for (const auto& [key, group] : state_.directory_groups().all())
    add(key, group.waiting().size() > 0 || !group.jobs().empty(), group.jobs().size());
  return all;
}

GroupMonitor::Waiting GroupMonitor::waiting(const Key& key) const {
  const WallMs time = now();
  Waiting waiting;
  const auto add = [&](std::uint64_t size, WallMs since) {
    waiting.size += size;
    if (size > 0 && since != 0) waiting.longest = std::max(waiting.longest, time - since);
  };
  const auto is_first_attempt = [time](const auto& job) {
    return !job.member.nil() && job.until > time && job.tries <= 1;
  };
  if (const DirectoryGroup* group = state_.directory_groups().find(key)) {
    add(group->waiting().size(), first_arrival(*group));
    for (const auto& [file, due] : group->settling().all()) add(due <= time ? 1 : 0, due);
    for (const auto& [file, job] : group->jobs()) {
      if (job.state == FileJob::State::withdrawn || job.until == FileJob::kBlocked || is_first_attempt(job)) continue;
      add(1, job.since);
    }
  } else if (const ConsumerGroup* queue = state_.groups().find(key.first, key.second)) {
    if (const std::deque<SizeMark>& marks = observed_.at(key).marks; !marks.empty())
      add(bytes_in(state_, key.first, {queue->frontier, marks.back().size}), marks.front().time);
    for (const TakenRange& one : queue->taken)
      add(is_first_attempt(one) ? 0 : bytes_in(state_, key.first, one.range), one.since);
  }
  return waiting;
}

WallMs GroupMonitor::last_request(const Key& key) const {
  const auto found = observed_.find(key);
  return found == observed_.end() ? 0 : found->second.requested;
}

WallMs GroupMonitor::first_arrival(const DirectoryGroup& group) const {
  WallMs first = now();
  InodeId next;
  for (std::size_t i = 0; i < kArrivalsCompared; ++i) {
    next = group.waiting().next_after(next);
    const Inode* file = state_.names().inode(next);
    if (file == nullptr) break;
    first = std::min(first, std::max(group.waiting().not_before(next), master_time(file->ctime_ns / kNsPerMs)));
  }
  return first;
}

WallMs GroupMonitor::master_time(WallMs shown) const {
  return now() - std::max<WallMs>(executor_.wall_now() - shown, 0);
}

bool GroupMonitor::exists(const Key& key) const {
  return state_.groups().find(key.first, key.second) != nullptr || state_.directory_groups().find(key) != nullptr;
}

// The bytes after a file's frontier need not be records, so only ranges that were taken count as work.
void GroupMonitor::observe_all() {
  std::erase_if(observed_, [this](const auto& one) { return !exists(one.first); });
  for (const auto& [key, group] : state_.groups().all()) {
    observe(key, !group.taken.empty());
    mark_size(key, group);
  }
  for (const auto& [key, group] : state_.directory_groups().all())
    observe(key, group.waiting().size() > 0 || !group.jobs().empty());
}

void GroupMonitor::observe(const Key& key, bool has_work) {
  Observed& seen = observed_[key];
  std::erase_if(seen.members, [this](const auto& one) { return one.second.until <= executor_.now(); });
  if (!has_work || seen.members.empty()) {
    seen.busy_since.reset();
  } else if (!seen.busy_since) {
    seen.busy_since = executor_.now();
  }
}

void GroupMonitor::mark_size(const Key& key, const ConsumerGroup& group) {
  std::deque<SizeMark>& marks = observed_[key].marks;
  const Inode* file = state_.names().inode(key.first);
  const std::uint64_t size = file != nullptr ? file->size : 0;
  std::uint64_t& no_records_to = observed_[key].no_records_to;
  if (no_records_to > size) no_records_to = 0;  // it was truncated
  const std::uint64_t done = std::max(group.frontier, no_records_to);
  std::erase_if(marks, [&](const SizeMark& one) { return one.size <= done || one.size > size; });
  if (file == nullptr || size <= done || (!marks.empty() && marks.back().size == size)) return;
  if (marks.size() >= kMarksMax) {
    // The mark that is closest to its predecessor says the least.
    std::size_t closest = 1;
    for (std::size_t i = 2; i < marks.size(); ++i) {
      if (marks[i].time - marks[i - 1].time < marks[closest].time - marks[closest - 1].time) closest = i;
    }
    marks.erase(marks.begin() + static_cast<std::ptrdiff_t>(closest));
  }
  marks.push_back({size, file->timed ? now() : master_time(file->mtime)});
}

std::optional<Duration> GroupMonitor::stalled_for(const Key& key, std::size_t under_way) const {
  const std::optional<Instant> since = observed_.at(key).busy_since;
  if (!since) return std::nullopt;
  const Duration time = executor_.now() - *since;
  if (time < kStalledAfter && under_way < ConsumerGroups::kRangesMax) return std::nullopt;
  return std::max<Duration>(time, 1ms);
}

GroupMonitor::Group GroupMonitor::describe(const Key& key, std::size_t under_way) const {
  Group shown{key.first, state_.names().path_of(key.first), key.second};
  shown.under_way = static_cast<std::uint32_t>(under_way);
  shown.consumers = static_cast<std::uint32_t>(observed_.at(key).members.size());
  shown.stalled_ms = static_cast<std::uint64_t>(to_ms(stalled_for(key, under_way).value_or(Duration::zero())));
  return shown;
}

GroupMonitor::Group GroupMonitor::describe(const Key& key, const ConsumerGroup& group) const {
  Group shown = describe(key, group.taken.size());
  shown.frontier = group.frontier;
  shown.gaps = state_.gaps_before(key.first, group.frontier);
  const WallMs time = now();
  WallMs oldest = time;
  if (const std::deque<SizeMark>& marks = observed_.at(key).marks; !marks.empty()) {
    shown.backlog = bytes_in(state_, key.first, {group.frontier, marks.back().size});
    oldest = std::min(oldest, marks.front().time);
  }
  for (const TakenRange& one : group.taken) {
    if (one.since != 0) oldest = std::min(oldest, one.since);
    shown.retries += one.member.nil() && one.tries > 0 ? 1 : 0;
  }
  shown.oldest_ms = static_cast<std::uint64_t>(time - oldest);
  return shown;
}

GroupMonitor::Group GroupMonitor::describe(const Key& key, const DirectoryGroup& group) const {
  Group shown = describe(key, group.jobs().size());
  shown.of_directory = true;
  shown.rules = group.rules();
  if (!shown.rules.match.empty()) shown.match = shown.rules.match.back();
  shown.dead = group.marked(DirectoryGroup::Mark::dead).size();
  shown.unclosed = group.marked(DirectoryGroup::Mark::unclosed).size();
  shown.appended = group.marked(DirectoryGroup::Mark::appended).size();
  shown.expired = group.expired();
  shown.backlog = group.waiting().size();
  const WallMs time = now();
  WallMs oldest = first_arrival(group);
  for (const auto& [file, due] : group.settling().all()) {
    ++(due <= time ? shown.backlog : shown.settling);
    oldest = std::min(oldest, due);
  }
  for (const auto& [file, job] : group.jobs()) {
    if (job.since != 0) oldest = std::min(oldest, job.since);
    shown.retries += job.member.nil() && job.tries > 0 ? 1 : 0;
    // A job that was returned without an attempt is backlog again.
    if (job.member.nil() && job.tries == 0) {
      ++shown.backlog;
      --shown.under_way;
    }
  }
  shown.oldest_ms = static_cast<std::uint64_t>(time - oldest);
  return shown;
}

}  // namespace gfs::master
