#include "tests/sim/cluster/capacity.h"

#include <fmt/format.h>

#include <cmath>

namespace gfs::sim {

std::string Capacity::text() const {
  if (link.rate == 0 && disk.rate == 0 && cpu.rate == 0) return "unlimited capacity";
  return fmt::format("link {} Mbit/s queue {} ms, disk {} MB/s sync {:.1f} ms, cpu {} MB/s {} us", link.rate / kMegabit,
                     to_ms(link.queue), disk.rate / kMegabyte, to_seconds(disk.per_sync) * 1e3, cpu.rate / kMegabyte,
                     cpu.per_message / 1us);
}

std::uint64_t draw_between(Random& random, std::uint64_t low, std::uint64_t high) {
  const auto from = static_cast<double>(low), to = static_cast<double>(high);
  return static_cast<std::uint64_t>(std::llround(from * std::pow(to / from, random.unit())));
}

Duration draw_between(Random& random, Duration low, Duration high) {
  return Duration(
      draw_between(random, static_cast<std::uint64_t>(low.count()), static_cast<std::uint64_t>(high.count())));
}

Capacity generous_capacity(Random& random) {
  return {.link = {draw_between(random, 500 * kMegabit, 1000 * kMegabit), draw_between(random, 5ms, 150ms)},
          .disk = {draw_between(random, 150 * kMegabyte, 2000 * kMegabyte), draw_between(random, 10us, 100us),
                   draw_between(random, 100us, 2ms)},
          .cpu = {draw_between(random, 300 * kMegabyte, 2000 * kMegabyte), draw_between(random, 2us, 20us)}};
}

Capacity tight_capacity(Random& random) {
  Capacity capacity = generous_capacity(random);
  switch (random.below(3)) {
    case 0:
      capacity.link.rate = draw_between(random, 40 * kMegabit, 100 * kMegabit);
      break;
    case 1:
      capacity.disk = {draw_between(random, 10 * kMegabyte, 40 * kMegabyte), 500us, draw_between(random, 2ms, 10ms)};
      break;
    default:
      capacity.cpu = {draw_between(random, 20 * kMegabyte, 60 * kMegabyte), draw_between(random, 50us, 200us)};
  }
  return capacity;
}

}  // namespace gfs::sim
