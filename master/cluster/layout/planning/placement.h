// Placement: which servers get a new chunk.
//
// Different racks come first. Within that rule, a server's share of the new replicas follows its free space, so that all
// disks fill up at the same time. A server that is receiving more than its share of the current streams is much less
// likely, because its link would hold up all of them. A server without room never gets a chunk.
//
// New chunks usually go to one of a bounded family of sets (copysets.h), with the same shares.
//
// Pure, but for the random source.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/id.h"
#include "base/random.h"

namespace gfs::master {

struct Candidate {
  ServerId server;
  std::string rack;
  std::uint64_t capacity = 0;
  std::uint64_t free = 0;
  std::uint64_t recent = 0;   // chunks that were placed there since `free` was reported
  std::uint32_t streams = 0;  // new chunks that it is receiving
};

struct PlacementWish {
  std::size_t copies = 3;
  std::uint64_t room = 64ull << 20;  // what a server must have free: one chunk
  std::vector<Candidate> present;    // members that the chunk already has
  bool emptiest_first = false;       // instead of by lot, which could fill two nearly full servers before a third
};

// Each candidate's share of the new replicas. All of them must have room.
std::vector<double> placement_shares(const std::vector<Candidate>& candidates, std::uint64_t room);
// A factor for each candidate's next chance, by how far its streams exceed the share that it really gets.
std::vector<double> idleness_of(const std::vector<Candidate>& candidates, const std::vector<double>& shares);

// Up to `copies` candidates that have room, fewer if there are not enough. The first one becomes primary.
std::vector<ServerId> place(std::vector<Candidate> candidates, const PlacementWish& wish, Random& random);

}  // namespace gfs::master
