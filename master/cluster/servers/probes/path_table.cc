#include "master/cluster/servers/probes/path_table.h"

#include <algorithm>

namespace gfs::master {

namespace {

constexpr Duration kPathRetryInterval = 1s;
constexpr Duration kSuspectPathInterval = 5s;
constexpr Duration kWitnessWaitMax = 20s;
constexpr std::size_t kPathWitnesses = 3;  // for each end of a failing path

}  // namespace

void PathTable::update(const std::vector<ServerId>& ring, const std::function<bool(ServerId)>& may_return,
                       Instant now) {
  for (auto& [path, watch] : watches_)
    watch.paused = !std::ranges::binary_search(ring, path.from) || !std::ranges::binary_search(ring, path.to);
  const std::set<ServerPath> wanted = wanted_paths(ring);
  std::erase_if(watches_, [&](const auto& one) {
    const auto& [path, watch] = one;
    if (watch.paused) return !watch.is_broken() || !may_return(path.from) || !may_return(path.to);
    return watch.state < State::failing && !watch.in_flight && now >= watch.suspect_until && !wanted.contains(path);
  });
  for (const ServerPath& path : wanted) watches_.try_emplace(path);
  list_broken_paths(now);
}

std::set<ServerPath> PathTable::wanted_paths(const std::vector<ServerId>& ring) const {
  std::set<ServerPath> wanted;
  const std::size_t size = ring.size();
  if (size < 2) return wanted;
  for (std::size_t i = 0; i < size; ++i) wanted.insert({ring[i], ring[(i + 1) % size]});
  const auto position = [&ring](ServerId server) {
    return static_cast<std::size_t>(std::ranges::lower_bound(ring, server) - ring.begin());
  };
  for (const auto& [path, watch] : watches_) {
    if (watch.paused || watch.state < State::failing) continue;
    for (std::size_t step = 1; step <= kPathWitnesses && step < size; ++step) {
      wanted.insert({path.from, ring[(position(path.from) + step) % size]});
      wanted.insert({ring[(position(path.to) + size - step) % size], path.to});
    }
  }
  return wanted;
}

void PathTable::list_broken_paths(Instant now) {
  std::set<ServerId> undecided;
  for (const auto& [path, watch] : watches_) {
    if (watch.state == State::untested || watch.state == State::failing) undecided.insert({path.from, path.to});
  }
  for (auto& [path, watch] : watches_) {
    if (watch.state != State::broken) continue;
    const bool waits = undecided.contains(path.from) || undecided.contains(path.to);
    if (!waits || now >= watch.failing_since + broken_after_ + kWitnessWaitMax) watch.state = State::listed;
  }
}

void PathTable::suspect(ServerPath path, Instant now) {
  Watch& watch = watches_[path];
  watch.suspect_until = now + 2 * kSuspectPathInterval;
  watch.next = std::min(watch.next, watch.probed + kSuspectPathInterval);
}

std::vector<PathTable::Probe> PathTable::take_due(std::size_t most, Instant now) {
  std::vector<std::pair<Instant, ServerPath>> due;
  for (const auto& [path, watch] : watches_) {
    if (!watch.paused && !watch.in_flight && now >= watch.next) due.emplace_back(watch.next, path);
  }
  std::ranges::sort(due);
  due.resize(std::min(due.size(), most));
  std::vector<Probe> probes;
  for (const auto& [since, path] : due) {
    Watch& watch = watches_.at(path);
    watch.in_flight = true;
    probes.push_back({path, watch.is_broken()});
  }
  return probes;
}

void PathTable::note(ServerPath path, Outcome outcome, Instant now) {
  const auto found = watches_.find(path);
  if (found == watches_.end()) return;
  Watch& watch = found->second;
  watch.in_flight = false;
  watch.probed = now;
  watch.next = now + kPathRetryInterval;
  if (outcome == Outcome::unknown) return;
  if (outcome == Outcome::control_blocked || outcome == Outcome::data_blocked) {
    watch.port = outcome == Outcome::control_blocked ? ServerPort::control : ServerPort::data;
    return note_failure(path, watch, now);
  }
  if (watch.is_broken()) {
    watch.streak = outcome == Outcome::open ? watch.streak + 1 : 0;
    if (watch.streak < kProbesInARow) return;
  }
  watch.state = State::open;
  watch.next = now + kIdleInterval;
}

void PathTable::note_failure(ServerPath path, Watch& watch, Instant now) {
  if (watch.state < State::failing) {
    watch.state = State::failing;
    watch.streak = 0;
    watch.failing_since = now;
    // The other paths of both ends may have been tested before the fault began.
    for (auto& [other, witness] : watches_) {
      if (witness.state != State::open || !(other.touches(path.from) || other.touches(path.to))) continue;
      witness.state = State::untested;
      witness.next = now;
    }
  }
  if (!watch.is_broken() && ++watch.streak >= kProbesInARow && now >= watch.failing_since + broken_after_)
    watch.state = State::broken;
  if (watch.is_broken()) watch.streak = 0;
}

BrokenPaths PathTable::broken() const {
  BrokenPaths paths;
  for (const auto& [path, watch] : watches_) {
    if (watch.state == State::listed) paths.emplace(path, watch.port);
  }
  return paths;
}

}  // namespace gfs::master
