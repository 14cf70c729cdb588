// ApplyTimer: measures how long a member takes to apply one mutation, for the detection of slow servers.
//
// A large write is answered when the member's disk has it, and a writer keeps many of them in flight. They all queue up
// at the slowest member, even if it is only slightly slower than the others. So the time of a large mutation is divided
// by the number of large mutations that were in flight to that member when it was sent, itself included.
//
// Pure: `now` is an argument.
#pragma once

#include <cstdint>
#include <map>
#include <memory>

#include "base/id.h"
#include "base/time.h"

namespace gfs::chunkserver {

class ApplyTimer {
 public:
  static constexpr std::uint64_t kLarge = 256u << 10;
  // Large mutations in flight, by member. Shared by all timers of a primary.
  using Loads = std::map<ServerId, int>;

  ApplyTimer(const std::shared_ptr<Loads>& loads, ServerId member, std::uint64_t size, Instant now)
      : loads_(size >= kLarge ? loads : nullptr),
        member_(member),
        begun_(now),
        among_(loads_ ? ++(*loads_)[member] : 1) {}
  ApplyTimer(const ApplyTimer&) = delete;
  ApplyTimer& operator=(const ApplyTimer&) = delete;
  ~ApplyTimer() {
    if (loads_ && --(*loads_)[member_] == 0) loads_->erase(member_);
  }

  ServerId member() const { return member_; }
  Duration share(Instant now) const { return (now - begun_) / among_; }

 private:
  const std::shared_ptr<Loads> loads_;
  const ServerId member_;
  const Instant begun_;
  const int among_;
};

}  // namespace gfs::chunkserver
