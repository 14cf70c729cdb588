#include "client_cli/mirror/state/backlog.h"

#include <algorithm>
#include <ranges>

#include "base/mutant.h"
#include "base/probe.h"
#include "client_cli/mirror/state/names.h"

namespace gfs::mirror {

namespace {

constexpr Duration kLongestRetry = 5min;
constexpr Duration kHeldRecheck = 10min;  // the files may have come back without an event for this name
constexpr std::uint32_t kStuckAfter = 3;
constexpr std::size_t kDoubtsRemembered = 128;
constexpr std::size_t kProblemMax = 400;
constexpr std::array kCollapsibleLanes{Lane::compare, Lane::walk, Lane::small, Lane::file, Lane::log};

std::uint64_t memory_of(const Work& work) { return 256 + 2 * work.name.size() + work.problem.size(); }

std::size_t depth_of(const std::string& name) {
  return name.empty() ? 0 : 1 + static_cast<std::size_t>(std::ranges::count(name, '/'));
}

// Merges everything except the schedule of retries.
void merge_causes(Work& into, const Work& other) {
  into.since = std::min(into.since, other.since);
  into.doubt = std::max(into.doubt, other.doubt);
  into.deep = into.deep || other.deep;
  into.scan = into.scan || other.scan;
  into.alone = into.alone || other.alone;
  into.has_companion = into.has_companion || other.has_companion;
  into.expired = into.expired || other.expired;
  into.replaces = into.replaces || other.replaces;
  into.held = into.held && other.held;
  into.postponed = into.postponed && other.postponed;
  into.lacks_space = into.lacks_space || other.lacks_space;
  into.needs = std::max(into.needs, other.needs);
  into.size = std::max(into.size, other.size);
  into.id = std::min(into.id, other.id);
  if (into.problem.empty()) into.problem = other.problem;
}

}  // namespace

Work Work::derive(std::string other) const {
  return {.name = std::move(other), .since = since, .doubt = doubt, .scan = scan, .failures = failures};
}

void Backlog::add(Lane lane, Work work) {
  work.lane = lane;
  work.id = ++last_id_;
  insert(std::move(work));
  if (bytes_in(kCollapsibleLanes) > memory_) collapse();
  wake();
}

// A new event does not shorten the delay of a name that fails, but it ends the wait of held and postponed work.
void Backlog::insert(Work work) {
  if (const auto found = queue(work.lane).find(work.name); found != queue(work.lane).end()) {
    const Work other = extract(work.lane, found);
    const auto [earlier, later] = std::minmax({work.not_before, other.not_before});
    work.not_before = work.held || other.held || work.postponed || other.postponed ? earlier : later;
    work.failures = std::max(work.failures, other.failures);
    if (transfer::listed_before(other.after, work.after)) work.after = other.after;
    merge_causes(work, other);
  }
  bytes_[static_cast<std::size_t>(work.lane)] += memory_of(work);
  std::string name = work.name;
  queue(work.lane).emplace(std::move(name), std::move(work));
}

Work Backlog::extract(Lane lane, Queue::iterator at) {
  Work work = std::move(queue(lane).extract(at).mapped());
  bytes_[static_cast<std::size_t>(lane)] -= memory_of(work);
  return work;
}

std::uint64_t Backlog::bytes_in(std::span<const Lane> lanes) const {
  std::uint64_t bytes = 0;
  for (const Lane lane : lanes) bytes += bytes_[static_cast<std::size_t>(lane)];
  return bytes;
}

// The deepest names go first. Their doubts are dropped, because they would apply to every file in the directory.
void Backlog::collapse() {
  PROBE("a mirror replaced waiting names by their directories");
  while (bytes_in(kCollapsibleLanes) > memory_ / 2) {
    std::size_t deepest = 0;
    for (const Lane lane : kCollapsibleLanes) {
      for (const auto& [name, work] : queue(lane)) deepest = std::max(deepest, depth_of(name));
    }
    if (deepest == 0) return;
    Queue parents;
    for (const Lane lane : kCollapsibleLanes) {
      for (auto at = queue(lane).begin(); at != queue(lane).end();) {
        const auto current = at++;
        if (depth_of(current->first) < deepest) continue;
        const Work work = extract(lane, current);
        Work& parent = parents.try_emplace(parent_name(work.name), work).first->second;
        parent.not_before = std::min(parent.not_before, work.not_before);
        parent.failures = std::min(parent.failures, work.failures);
        merge_causes(parent, work);
      }
    }
    for (auto& [name, work] : parents) {
      work.name = name;
      work.lane = Lane::walk;
      work.doubt = Doubt::none;
      work.expired = false;
      // These names must not wait for the retry of other names that the walk has replaced.
      if (const auto walk = queue(Lane::walk).find(name); walk != queue(Lane::walk).end())
        work.not_before = walk->second.not_before = std::min(work.not_before, walk->second.not_before);
      insert(std::move(work));
    }
  }
}

std::vector<Work> Backlog::take(Lane lane, std::size_t most, const std::function<bool(const Work&)>& wanted) {
  std::vector<Work> taken;
  if (most == 0) return taken;
  const Instant now = executor_.now();
  std::vector<Queue::iterator> due;
  for (auto at = queue(lane).begin(); at != queue(lane).end(); ++at) {
    if (at->second.not_before <= now) due.push_back(at);
  }
  std::ranges::sort(due, {}, [](Queue::iterator at) { return std::pair(at->second.scan, at->second.id); });
  const auto has_failed = [](const auto& one) { return one.second.failures > 0; };
  if (MUTANT("failed_path_blocks") && std::ranges::any_of(queue(lane), has_failed))
    std::erase_if(due, [&](Queue::iterator at) { return !has_failed(*at); });
  for (auto at = due.begin(); at != due.end() && taken.size() < most; ++at) {
    if (!wanted || wanted((*at)->second)) taken.push_back(begin(extract(lane, *at)));
  }
  return taken;
}

Work Backlog::begin(Work work) {
  work.id = ++last_id_;
  work.held = work.postponed = false;
  work.not_before = {};
  running_.emplace(work.id, work);
  return work;
}

void Backlog::finish(Work work, const Result<>& result) {
  running_.erase(work.id);
  ++finished_;
  if (work.doubt == Doubt::changed && (doubted_.empty() || doubted_.back() != work.name)) doubted_.push_back(work.name);
  if (doubted_.size() > kDoubtsRemembered) doubted_.pop_front();
  if (result) return wake();
  ++failed_;
  work.lacks_space = is_lack_of_space(result.error().code);
  work.problem = result.error().message.substr(0, kProblemMax);
  const Duration delay = std::min<Duration>(1s * (1 << std::min(work.failures++, 16U)), kLongestRetry);
  defer(std::move(work), delay);
}

void Backlog::hold(Work work) {
  running_.erase(work.id);
  ++finished_;
  work.held = true;
  defer(std::move(work), kHeldRecheck);
}

void Backlog::postpone(Work work, Instant until) {
  running_.erase(work.id);
  ++finished_;
  work.postponed = true;
  defer(std::move(work), until - executor_.now());
}

void Backlog::defer(Work work, Duration delay) {
  work.since = std::min(work.since, position_);
  work.not_before = executor_.now() + delay;
  const Lane lane = work.lane == Lane::walk || work.lane == Lane::resume ? work.lane : Lane::compare;
  add(lane, std::move(work));
}

void Backlog::release_held() {
  for (auto& [name, work] : lanes_ | std::views::join) {
    if (std::exchange(work.held, false)) work.not_before = {};
  }
  wake();
}

void Backlog::hurry() {
  for (auto& [name, work] : lanes_ | std::views::join) {
    if (work.held) continue;
    work.not_before = {};
    work.failures = 0;
  }
  wake();
}

std::vector<std::string> Backlog::names_at_or_below(Lane lane, const std::string& top) {
  std::vector<std::string> names;
  if (queue(lane).contains(top)) names.push_back(top);
  for (auto at = queue(lane).lower_bound(top + "/"); at != queue(lane).end() && is_at_or_below(at->first, top); ++at)
    names.push_back(at->first);
  return names;
}

void Backlog::recall(const std::string& name) {
  std::vector<Work> recalled;
  for (const Lane lane : kCopyLanes) {
    for (const std::string& one : names_at_or_below(lane, name))
      recalled.push_back(extract(lane, queue(lane).find(one)));
  }
  std::erase_if(running_, [&](const auto& one) {
    const Work& work = one.second;
    const bool affected = (work.lane == Lane::file || work.lane == Lane::log) && is_at_or_below(work.name, name);
    if (affected) recalled.push_back(work);
    return affected;
  });
  for (Work& work : recalled) {
    // As a small file it would recall the next copy of its name, and the two could cancel each other forever.
    work.alone = work.alone || work.lane == Lane::file;
    add(Lane::compare, std::move(work));
  }
}

void Backlog::carry_doubts(const Work& from, const std::string& to) {
  std::vector<Work> moved;
  const auto carry = [&](const std::string& name, bus::EventPosition since) {
    moved.push_back({.name = to + name.substr(from.name.size()),
                     .since = std::min(since, from.since),
                     .doubt = Doubt::changed,
                     .deep = true});
  };
  for (const Lane lane : {Lane::compare, Lane::walk, Lane::resume}) {
    for (const std::string& name : names_at_or_below(lane, from.name)) {
      if (const Work& work = queue(lane).at(name); work.doubt == Doubt::changed) carry(name, work.since);
    }
  }
  for (const std::string& name : doubted_) {
    if (transfer::is_below(name, from.name)) carry(name, from.since);
  }
  for (Work& work : moved) add(Lane::compare, std::move(work));
}

Backlog::Summary Backlog::summary() const {
  Summary summary{.read = position_, .done = position_, .stuck = running_.empty()};
  const auto count = [&](const Work& work) {
    if (!MUTANT("cursor_before_sync")) summary.done = std::min(summary.done, work.since);
    ++summary.names;
    summary.scanning = summary.scanning || work.scan;
    summary.stuck = summary.stuck && (work.held || (work.failures >= kStuckAfter && work.not_before > executor_.now()));
    summary.held += work.held ? 1 : 0;
    if (work.held || work.problem.empty()) return;
    ++summary.failing;
    summary.lacks_space = summary.lacks_space || work.lacks_space;
    if (summary.problem.empty()) summary.problem = work.problem;
  };
  for (const auto& [name, work] : lanes_ | std::views::join) count(work);
  for (const auto& [id, work] : running_) count(work);
  return summary;
}

bool Backlog::empty() const { return running_.empty() && std::ranges::all_of(lanes_, std::ranges::empty); }

bool Backlog::is_idle() const {
  return running_.empty() && std::ranges::all_of(lanes_ | std::views::join | std::views::values, &Work::postponed);
}

bool Backlog::is_waiting(Lane lane, const std::string& name) const {
  return lanes_[static_cast<std::size_t>(lane)].contains(name);
}

}  // namespace gfs::mirror
