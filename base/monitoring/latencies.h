// Latencies: a histogram of durations with fixed buckets. It has no lock, so only one thread may update it. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

#include "base/result.h"
#include "base/time.h"

namespace gfs {

class Latencies {
 public:
  // The upper bounds of all buckets but the last. They are part of the protocol (node.counts), and must never change.
  static constexpr std::array<Duration, 16> kBounds{100us, 250us, 500us, 1ms,   2500us, 5ms,    10ms, 25ms,
                                                    50ms,  100ms, 250ms, 500ms, 1s,     2500ms, 5s,   10s};
  using Counts = std::array<std::uint64_t, kBounds.size() + 1>;

  Latencies() = default;
  Latencies(const Counts& counts, Duration sum) : counts_(counts), sum_(sum) {}

  void add(Duration one) {
    ++counts_[static_cast<std::size_t>(std::ranges::lower_bound(kBounds, one) - kBounds.begin())];
    sum_ += one;
  }
  Latencies& operator+=(const Latencies& more);

  const Counts& counts() const { return counts_; }
  std::uint64_t count() const;
  Duration sum() const { return sum_; }
  // Estimates a quantile, such as 0.99, within its bucket. Returns nullopt if the histogram is empty.
  std::optional<Duration> quantile(double share) const;

 private:
  Counts counts_{};
  Duration sum_{};
};

// Whether an error indicates a fault of the cluster, as opposed to a normal result such as "no such file".
bool is_fault(Code code);

// Request latencies by outcome.
struct LatenciesByEnd {
  Latencies ok, refused, failed;

  void add(Code code, Duration took) { (code == Code::ok ? ok : is_fault(code) ? failed : refused).add(took); }
};

}  // namespace gfs
