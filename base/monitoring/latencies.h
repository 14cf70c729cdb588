// Latencies: how often something happened, and how long it took, in fixed classes. Counting is an addition: one thread
// does it, without a lock. Pure.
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
  // Upper bounds of the classes; the last class has none. They travel (node.counts), so they never change.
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
  // The time that this share of them (0.99) did not exceed, estimated within its class. Nothing: there are none.
  std::optional<Duration> quantile(double share) const;

 private:
  Counts counts_{};
  Duration sum_{};
};

// Whether an error says that something is wrong with the cluster. The others are answers: "there is no such file".
bool is_fault(Code code);

// Requests by their end.
struct LatenciesByEnd {
  Latencies ok, refused, failed;

  void add(Code code, Duration took) { (code == Code::ok ? ok : is_fault(code) ? failed : refused).add(took); }
};

}  // namespace gfs
