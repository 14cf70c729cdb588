#include "master/cluster/layout/planning/copysets.h"

#include <algorithm>
#include <bit>
#include <cmath>

namespace gfs::master {

namespace {

constexpr int kFittingRounds = 100;
constexpr double kSurplusHalves = 4, kSurplusMax = 32;  // a surplus of 4 replicas halves a server's chance
constexpr double kRefitAt = 0.02;                       // the relative change of a share

// A number in (0, 1] that depends only on the arguments.
double lot_of(const ServerId& founder, std::size_t number, const ServerId& partner) {
  std::uint64_t seed = number;
  for (const ServerId* id : {&founder, &partner}) {
    for (const std::uint64_t word : std::bit_cast<std::array<std::uint64_t, 2>>(id->bytes))
      seed = Random(seed).next() ^ word;
  }
  return 1 - Random(seed).unit();
}

}  // namespace

void Copysets::update(const std::vector<Candidate>& site) {
  std::map<std::string_view, std::size_t> racks;
  std::vector<Member> members;
  members.reserve(site.size());
  // Some file systems report a capacity that keeps changing a little.
  for (const Candidate& one : site)
    members.push_back(
        {one.server, racks.try_emplace(one.rack, racks.size()).first->second, std::bit_floor(one.capacity | 1)});
  if (members == site_) return;
  site_ = std::move(members);
  family_.clear();
  fitted_.clear();
  choices_.clear();
  if (copies_ < 2 || site_.size() <= copies_) return;
  if (site_.size() <= kPartners + 1) return add_all_sets();

  const std::size_t spreading = (kPartners + copies_ - 2) / (copies_ - 1);
  for (std::size_t founder = 0; founder < site_.size(); ++founder) {
    std::set<std::size_t> partners;
    for (std::size_t number = 0; number < spreading + kFurtherSets; ++number) {
      if (number >= spreading) partners.clear();
      const Set set = draw_set(founder, number, partners);
      partners.insert(set.begin(), set.end());
      family_.insert(set);
    }
  }
}

std::vector<ServerId> Copysets::choose(std::vector<Candidate> candidates, std::uint64_t room, Random& random) {
  std::erase_if(candidates, [room](const Candidate& one) { return one.free < room; });
  const std::vector<double> shares = placement_shares(candidates, room);
  if (!is_fitted(candidates, shares)) {
    find_choices(candidates);
    fit(shares);
    fitted_.clear();
    for (std::size_t i = 0; i < shares.size(); ++i) fitted_.emplace_back(candidates[i].server, shares[i]);
  }
  if (choices_.empty()) return {};

  std::vector<double> factors = idleness_of(candidates, achieved_);
  if (surplus_.size() != factors.size()) surplus_.assign(factors.size(), 0);
  for (std::size_t i = 0; i < factors.size(); ++i) {
    surplus_[i] = std::clamp(surplus_[i] - static_cast<double>(copies_) * achieved_[i], -kSurplusMax, kSurplusMax);
    factors[i] *= std::exp2(-surplus_[i] / kSurplusHalves);
  }
  std::vector<double> sums;
  for (const Choice& choice : choices_) {
    double weight = choice.probability;
    for (const std::size_t member : choice.set) weight *= factors[member];
    sums.push_back(weight + (sums.empty() ? 0 : sums.back()));
  }
  const auto drawn = std::ranges::lower_bound(sums, random.unit() * sums.back());
  std::vector<ServerId> chosen;
  for (const std::size_t member : choices_[drawn - sums.begin()].set) {
    chosen.push_back(candidates[member].server);
    ++surplus_[member];
  }
  for (std::size_t i = 1; i < chosen.size(); ++i) std::swap(chosen[i], chosen[random.below(i + 1)]);
  return chosen;
}

// Keeps the sets with the fewest pairs of members in one rack.
void Copysets::add_all_sets() {
  std::map<std::size_t, std::set<Set>> by_pairs;
  for (unsigned bits = 0; bits < 1U << site_.size(); ++bits) {
    Set set;
    std::size_t pairs = 0;
    for (std::size_t member = 0; member < site_.size(); ++member) {
      if ((bits >> member & 1) == 0) continue;
      pairs += in_rack_of(member, set);
      set.push_back(member);
    }
    if (set.size() == copies_) by_pairs[pairs].insert(set);
  }
  family_ = by_pairs.begin()->second;
}

// The rack rule takes precedence over `excluded`.
Copysets::Set Copysets::draw_set(std::size_t founder, std::size_t number, const std::set<std::size_t>& excluded) const {
  struct Entrant {
    std::size_t neighbours;
    bool is_excluded;
    double distance;
    std::size_t member;
    auto operator<=>(const Entrant&) const = default;
  };
  std::vector<Entrant> entrants;
  for (std::size_t member = 0; member < site_.size(); ++member) {
    const double lot = lot_of(site_[founder].server, number, site_[member].server);
    if (member != founder)
      entrants.push_back(
          {0, excluded.contains(member), -std::log(lot) / static_cast<double>(site_[member].weight), member});
  }
  Set set{founder};
  while (set.size() < copies_) {
    for (Entrant& one : entrants) one.neighbours = in_rack_of(one.member, set);
    const auto winner = std::ranges::min_element(entrants);
    set.push_back(winner->member);
    entrants.erase(winner);
  }
  std::ranges::sort(set);
  return set;
}

std::size_t Copysets::in_rack_of(std::size_t member, const Set& set) const {
  return std::ranges::count_if(set, [&](std::size_t other) { return site_[other].rack == site_[member].rack; });
}

bool Copysets::is_fitted(const std::vector<Candidate>& candidates, const std::vector<double>& shares) const {
  if (fitted_.size() != candidates.size()) return false;
  for (std::size_t i = 0; i < fitted_.size(); ++i) {
    const auto& [server, share] = fitted_[i];
    if (server != candidates[i].server || std::abs(shares[i] - share) > kRefitAt * share) return false;
  }
  return true;
}

void Copysets::find_choices(const std::vector<Candidate>& candidates) {
  std::map<ServerId, std::size_t> positions;
  for (const Candidate& one : candidates) positions.emplace(one.server, positions.size());
  choices_.clear();
  std::set<std::size_t> covered;
  for (const Set& members : family_) {
    Set set;
    for (const std::size_t member : members) {
      if (const auto found = positions.find(site_[member].server); found != positions.end())
        set.push_back(found->second);
    }
    if (set.size() < copies_) continue;
    covered.insert(set.begin(), set.end());
    choices_.push_back({std::move(set)});
  }
  if (2 * covered.size() <= candidates.size()) choices_.clear();
}

// Each round scales a set by how far its members fall short of their shares. If the shares cannot be met, this converges
// to the proportionally fair distribution.
void Copysets::fit(const std::vector<double>& shares) {
  for (int round = 0; round < kFittingRounds; ++round) {
    achieved_.assign(shares.size(), 0);
    for (const Choice& choice : choices_) {
      for (const std::size_t member : choice.set)
        achieved_[member] += choice.probability / static_cast<double>(copies_);
    }
    for (Choice& choice : choices_) {
      double factor = 0;
      for (const std::size_t member : choice.set) factor += shares[member] / achieved_[member];
      choice.probability *= factor / static_cast<double>(copies_);
    }
  }
}

}  // namespace gfs::master
