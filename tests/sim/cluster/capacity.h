// Capacity: the speed of one machine's link and disk, and of the CPU of each of its processes. The default has no limits.
#pragma once

#include <string>

#include "base/random.h"
#include "tests/sim/environment/sim_cpu.h"
#include "tests/sim/environment/sim_device.h"
#include "tests/sim/environment/sim_links.h"

namespace gfs::sim {

// Rates in bytes per second.
inline constexpr std::uint64_t kMegabit = 125'000, kMegabyte = 1'000'000;

struct Capacity {
  bus::SimLinks::Speed link = {};
  SimDevice::Speed disk = {};
  SimCpu::Speed cpu = {};

  std::string text() const;
};

// These draw a value whose logarithm is uniformly distributed.
std::uint64_t draw_between(Random& random, std::uint64_t low, std::uint64_t high);
Duration draw_between(Random& random, Duration low, Duration high);

// Draws a machine with a fast link, an SSD and a fast CPU.
Capacity generous_capacity(Random& random);
// The same, but with one resource that the bursts of an ordinary seed saturate.
Capacity tight_capacity(Random& random);

}  // namespace gfs::sim
