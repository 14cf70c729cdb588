#include "master/log/consensus/follower_progress.h"

#include <algorithm>
#include <utility>

#include "base/mutant.h"

namespace gfs::master {

namespace {

constexpr Duration kAnswerWindow = 1s, kLagWindow = 3s, kLearnerWindow = 10s;

}  // namespace

void FollowerProgress::observe() {
  if (!raft_.leads()) {
    followers_.clear();
    return;
  }
  std::erase_if(followers_, [this](const auto& one) { return !raft_.progress().contains(one.first); });
  for (const auto& [id, progress] : raft_.progress()) {
    CatchUp& log = followers_.try_emplace(id, Follower{{raft_.last(), now()}}).first->second.log;
    log.observe(progress.match, raft_.last(), now());
  }
}

void FollowerProgress::note_servers(MasterId master, std::uint32_t servers) {
  if (const auto follower = followers_.find(master); follower != followers_.end()) follower->second.servers = servers;
}

void FollowerProgress::note_fill(MasterId master, DiskFill fill) {
  if (master == raft_.self()) fill_here_ = fill;
  if (const auto follower = followers_.find(master); follower != followers_.end()) follower->second.fill = fill;
}

DiskFill FollowerProgress::fill_of(MasterId master) const {
  if (master == raft_.self()) return fill_here_;
  return followers_.contains(master) && answers(master) ? followers_.at(master).fill : DiskFill::enough;
}

bool FollowerProgress::short_of_space() const {
  std::size_t full = 0, others = 0;
  for (const MasterId voter : raft_.members().voters) {
    if (answers(voter)) ++(fill_of(voter) == DiskFill::full ? full : others);
  }
  return full > 0 && others < raft_.members().majority();
}

bool FollowerProgress::answers(MasterId master) const {
  if (master == raft_.self()) return true;
  const auto follower = raft_.progress().find(master);
  return follower != raft_.progress().end() && now() - follower->second.heard < answer_window();
}

bool FollowerProgress::keeps_up(MasterId master) const {
  const auto follower = followers_.find(master);
  if (follower == followers_.end() || MUTANT("lagging_follower_is_spare")) return answers(master);
  // One that has not taken a single entry from this leader may have been stuck for long.
  return answers(master) && follower->second.log.lag(now()) <
                                (follower->second.log.reached() ? lag_max() : kAnswerWindow + timing_.round(now()));
}

bool FollowerProgress::caught_up(MasterId master) const {
  const auto follower = followers_.find(master);
  return follower != followers_.end() && follower->second.log.reached() && keeps_up(master);
}

bool FollowerProgress::any_lagging() const {
  return std::ranges::any_of(followers_, [this](const auto& one) {
    if (raft_.members().votes(one.first)) return answers(one.first) && !keeps_up(one.first);
    return one.second.log.lag(now()) > kLearnerWindow + lag_max();
  });
}

std::size_t FollowerProgress::useful(MasterId without) const {
  const auto is_full = [this](MasterId one) {
    if (MUTANT("lagging_follower_is_spare")) return false;
    return fill_of(one) == DiskFill::full;
  };
  return static_cast<std::size_t>(std::ranges::count_if(
      raft_.members().voters, [&](MasterId one) { return one != without && keeps_up(one) && !is_full(one); }));
}

std::size_t FollowerProgress::spare() const {
  const std::size_t up = useful(), needed = raft_.members().majority();
  return up > needed ? up - needed : 0;
}

MasterId FollowerProgress::best_heir() const {
  MasterId best;
  std::uint64_t match = 0;
  for (const auto& [id, follower] : raft_.progress()) {
    const bool heard = now() - follower.heard < election_max_ + timing_.round_trip(now());
    if (!raft_.members().votes(id) || !heard || !keeps_up(id) || (best.value != 0 && follower.match <= match)) continue;
    best = id;
    match = follower.match;
  }
  return best;
}

std::pair<MasterId, std::uint32_t> FollowerProgress::hearing_more_than(std::uint32_t servers) const {
  for (const auto& [id, follower] : followers_) {
    if (follower.servers > servers && raft_.members().votes(id) && caught_up(id)) return {id, follower.servers};
  }
  return {};
}

Duration FollowerProgress::answer_window() const { return kAnswerWindow + timing_.round_trip(now()); }

Duration FollowerProgress::lag_max() const { return kLagWindow + 2 * timing_.round(now()); }

}  // namespace gfs::master
