// Placement: which servers get a new chunk.
//
// Different racks come first. Among the servers of a rack, those with more free space are more likely, and those that
// got fewer chunks since their last heartbeat, as the reported free space is that old. Chance makes equal servers
// share. A server that is receiving more chunks than others is much less likely, because its link would hold up all of
// them. A server without room never gets a chunk.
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
  std::uint64_t recent = 0;
  std::uint32_t streams = 0;  // new chunks that it is receiving
};

struct PlacementWish {
  std::size_t copies = 3;
  std::uint64_t room = 64ull << 20;  // what a server must have free: one chunk
  std::vector<Candidate> present;    // members that the chunk already has
};

// Up to `copies` candidates that have room, fewer if there are not enough. The first one becomes primary.
std::vector<ServerId> place(std::vector<Candidate> candidates, const PlacementWish& wish, Random& random);

}  // namespace gfs::master
