#include "tests/sim/checkers/load/recovery.h"

#include <fmt/format.h>

namespace gfs::sim {

namespace {

// Measurements vary with the replicas that are chosen, and with the syncs that happen to be in progress.
constexpr double kSlowdownMax = 1.5;
constexpr Duration kLatencyNoise = 5ms;

}  // namespace

std::string ClientSpeed::text() const { return fmt::format("{} ms and {:.2f} MB/s", to_ms(latency), throughput / 1e6); }

std::string check_recovery(const ClientSpeed& before, const ClientSpeed& after) {
  const bool responsive = after.latency <= before.latency * kSlowdownMax + kLatencyNoise;
  if (responsive && after.throughput * kSlowdownMax >= before.throughput) return {};
  return fmt::format("the clients had {} before the overload, and have {} after it", before.text(), after.text());
}

}  // namespace gfs::sim
