#include "master/cluster/layout/planning/placement.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <numeric>

namespace gfs::master {

namespace {

constexpr double kLessPerStream = 32;

// An empty server among nearly full ones gets at most this multiple of the share that its capacity would give it.
constexpr double kCatchUpMax = 2;

std::uint64_t expected_free(const Candidate& one, std::uint64_t room) {
  return one.free - std::min(one.free / 2, one.recent * room);
}

}  // namespace

std::vector<double> placement_shares(const std::vector<Candidate>& candidates, std::uint64_t room) {
  const auto free_of = [room](const Candidate& one) {
    return static_cast<double>(std::max({expected_free(one, room), room, std::uint64_t{1}}));
  };
  const auto capacity_of = [&](const Candidate& one) {
    return std::max(static_cast<double>(one.capacity), free_of(one));
  };
  double free = 0, capacity = 0, left = 1;
  for (const Candidate& one : candidates) {
    free += free_of(one);
    capacity += capacity_of(one);
  }
  // The emptiest come first, because the others divide what those may not take.
  std::vector<std::size_t> order(candidates.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [&](std::size_t i) { return capacity_of(candidates[i]) / free_of(candidates[i]); });
  std::vector<double> shares(candidates.size());
  for (const std::size_t i : order) {
    const double own = free_of(candidates[i]);
    shares[i] = std::min(left * own / std::max(free, own), kCatchUpMax * capacity_of(candidates[i]) / capacity);
    left -= shares[i];
    free -= own;
  }
  return shares;
}

std::vector<double> idleness_of(const std::vector<Candidate>& candidates, const std::vector<double>& shares) {
  double streams = 0;
  for (const Candidate& one : candidates) streams += one.streams;
  std::vector<double> factors(candidates.size());
  for (std::size_t i = 0; i < factors.size(); ++i)
    factors[i] = std::pow(kLessPerStream, std::clamp(streams * shares[i] - candidates[i].streams, -16.0, 16.0));
  return factors;
}

std::vector<ServerId> place(std::vector<Candidate> candidates, const PlacementWish& wish, Random& random) {
  std::map<std::string, std::size_t> in_rack;
  for (const Candidate& one : wish.present) {
    ++in_rack[one.rack];
    std::erase_if(candidates, [&](const Candidate& other) { return other.server == one.server; });
  }
  std::erase_if(candidates, [&](const Candidate& one) { return one.free < wish.room; });
  std::map<ServerId, double> weights;
  const std::vector<double> shares = placement_shares(candidates, wish.room),
                            idleness = idleness_of(candidates, shares);
  for (std::size_t i = 0; i < shares.size(); ++i) weights[candidates[i].server] = shares[i] * idleness[i];
  std::vector<ServerId> chosen;
  while (chosen.size() < wish.copies && !candidates.empty()) {
    std::size_t least = SIZE_MAX;
    for (const Candidate& one : candidates) least = std::min(least, in_rack[one.rack]);
    double total = 0;
    for (const Candidate& one : candidates) total += in_rack[one.rack] == least ? weights[one.server] : 0;
    double ticket = random.unit() * total;
    auto winner = candidates.end();
    for (auto at = candidates.begin(); at != candidates.end(); ++at) {
      if (in_rack[at->rack] != least) continue;
      if (wish.emptiest_first) {
        if (winner == candidates.end() || expected_free(*at, wish.room) > expected_free(*winner, wish.room))
          winner = at;
        continue;
      }
      winner = at;
      ticket -= weights[at->server];
      if (ticket < 0) break;
    }
    chosen.push_back(winner->server);
    ++in_rack[winner->rack];
    candidates.erase(winner);
  }
  return chosen;
}

}  // namespace gfs::master
