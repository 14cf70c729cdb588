#include "base/runtime/activity.h"

#include <algorithm>
#include <array>
#include <ctime>
#include <span>

#include "base/time.h"

namespace gfs {

namespace {

struct Sampler {
  struct Share {
    Activity activity;
    Duration time{};
  };

  // If the table is full, replaces the entry with the least time.
  void charge(Duration time) {
    for (Share& share : std::span(shares).first(count)) {
      if (share.activity.name != running.name || share.activity.file != running.file) continue;
      share.time += time;
      return;
    }
    Share& place = count < shares.size() ? shares[count++] : *std::ranges::min_element(shares, {}, &Share::time);
    place = {running, time};
  }

  bool on = false;
  Activity running;
  Duration since{};
  std::array<Share, 8> shares;
  std::size_t count = 0;
};

constinit thread_local Sampler sampler;

// Has a resolution of a few milliseconds, but costs only a memory read.
Duration coarse_time() {
  timespec time{};
  clock_gettime(CLOCK_MONOTONIC_COARSE, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

void sample_activities() {
  sampler.on = true;
  forget_activities();
}

Activity switch_activity(Activity next) {
  if (!sampler.on) return {};
  const Duration now = coarse_time();
  if (now != sampler.since) sampler.charge(now - std::exchange(sampler.since, now));
  return std::exchange(sampler.running, next);
}

void forget_activities() {
  if (!sampler.on) return;
  sampler.count = 0;
  sampler.since = coarse_time();
}

std::string longest_activity() {
  switch_activity(sampler.running);
  if (sampler.count == 0) return "unknown";
  const Activity longest =
      std::ranges::max(std::span(sampler.shares).first(sampler.count), {}, &Sampler::Share::time).activity;
  return longest.file == nullptr ? longest.name : std::string(longest.file) + ":" + longest.name;
}

}  // namespace gfs
