// Copysets: the bounded family of server sets on which new chunks are placed (Cidon et al., USENIX ATC 2013).
//
// A chunk is lost when all members of its set fail together, so fewer sets make a loss rarer. Each server founds enough
// sets to have eight different partners, which keeps its repair parallel, and three more, which let large servers
// appear often. With three replicas, that makes at most seven sets per server. Up to nine servers use all sets.
//
// Partners are drawn by rendezvous hashing, weighted by capacity, from different racks where possible. Every leader
// therefore computes the same family, and a new server changes few of its sets. The probabilities of the sets are fitted
// so that each server gets its share (placement.h) as closely as the family allows.
//
// Owned by ChunkPlacer. Pure, but for the random source.
#pragma once

#include <map>
#include <set>

#include "master/cluster/layout/planning/placement.h"

namespace gfs::master {

class Copysets {
 public:
  static constexpr std::size_t kPartners = 8, kFurtherSets = 3;

  explicit Copysets(std::size_t copies) : copies_(copies) {}

  // `site` also has the servers that are down or full, so that the family outlasts an outage.
  void update(const std::vector<Candidate>& site);
  // Returns a set of candidates with room, the primary first. It is empty if the sets leave out most of them.
  std::vector<ServerId> choose(std::vector<Candidate> candidates, std::uint64_t room, Random& random);

 private:
  using Set = std::vector<std::size_t>;  // positions in `site_` or among the candidates
  struct Member {
    ServerId server;
    std::size_t rack = 0;
    std::uint64_t weight = 0;
    bool operator==(const Member&) const = default;
  };
  struct Choice {
    Set set;
    double probability = 1;
  };

  void add_all_sets();
  Set draw_set(std::size_t founder, std::size_t number, const std::set<std::size_t>& excluded) const;
  std::size_t in_rack_of(std::size_t member, const Set& set) const;
  bool is_fitted(const std::vector<Candidate>& candidates, const std::vector<double>& shares) const;
  void find_choices(const std::vector<Candidate>& candidates);
  void fit(const std::vector<double>& shares);

  const std::size_t copies_;
  std::vector<Member> site_;
  std::set<Set> family_;
  std::vector<std::pair<ServerId, double>> fitted_;  // the candidates and shares of `choices_`
  std::vector<Choice> choices_;
  std::vector<double> achieved_;  // the shares that result
  std::vector<double> surplus_;   // replicas beyond those shares, which chance and busy links have caused
};

}  // namespace gfs::master
