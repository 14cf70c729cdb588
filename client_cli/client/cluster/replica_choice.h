// ReplicaChoice: the order in which a chunk's replicas are asked.
//
// First one that is up, on this host if there is one; else a seeded choice that stays the same for a chunk, because its
// pages are in that server's memory. A server that failed lately goes to the end, so that a dead machine costs one
// deadline and not one per request. A server that a hedged read overtook comes after the faster ones.
//
// While the network is congested, reads are spread over equally good replicas, so that no server's link stays idle.
//
// Pure: time is an argument. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <vector>

#include "base/random.h"
#include "base/time.h"
#include "bus/bus.h"
#include "bus/messages/types.h"

namespace gfs::client {

// Loopback, ipc or inproc.
bool on_this_host(const bus::Address& address);

class ReplicaChoice {
 public:
  using IsLocal = std::function<bool(const bus::Address&)>;
  explicit ReplicaChoice(Random& random, IsLocal is_local = on_this_host)
      : salt_(random.next()), is_local_(std::move(is_local)) {}

  // All members, the best first.
  std::vector<bus::Member> order(const bus::ChunkLayout& layout, Instant now) const;
  // The same, but the seeded choice is the same for all chunks of the file. Over a long link, a change of the server
  // would cost a handshake and TCP's slow start for each chunk.
  std::vector<bus::Member> order_for_file(const bus::ChunkLayout& layout, InodeId file, Instant now) const;

  void note_congestion(Instant now) { spread_until_ = now + kSpreadFor; }
  // During congestion, moves the member that should answer soonest to the front, among those as good as the first.
  void spread(std::vector<bus::Member>& members, Instant now) const;
  void note_read(ServerId server, Duration took, Instant now);
  // Counts a read as in flight while it lives.
  class Read {
   public:
    Read(ReplicaChoice& choice, ServerId server) : all_(choice.reading_), place_(all_.insert(server)) {}
    Read(const Read&) = delete;
    Read& operator=(const Read&) = delete;
    ~Read() { all_.erase(place_); }

   private:
    std::multiset<ServerId>& all_;
    const std::multiset<ServerId>::iterator place_;
  };

  void failed(ServerId server, Instant now);
  void worked(ServerId server) { avoided_.erase(server); }
  void slow(ServerId server, Instant now);

 private:
  static constexpr Duration kAvoided = 10s, kSpreadFor = 2s;
  static constexpr std::size_t kAvoidedMax = 1024;

  using Until = std::map<ServerId, Instant>;
  // Moves the members that should be preferred to the front, and keeps the order otherwise.
  std::vector<bus::Member> ranked(const std::vector<bus::Member>& members, Instant now) const;
  int rank(const bus::Member& member, Instant now) const;
  static void avoid(Until& servers, ServerId server, Instant now);

  const std::uint64_t salt_;
  const IsLocal is_local_;
  Until avoided_, slow_;
  Instant spread_until_{};
  struct Latest {
    Duration took{};
    Instant valid_until{};
  };
  std::map<ServerId, Latest> latest_;  // the latest read during congestion
  std::multiset<ServerId> reading_;
};

}  // namespace gfs::client
