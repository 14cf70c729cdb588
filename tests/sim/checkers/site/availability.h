// Availability checker: while the cluster has what it needs, a newly started client completes a put within a bound.
//
// The caller reports whether the cluster has what a put needs. A put that lacked it at any time is excused. Every other
// put must succeed, at most `bound` after its start or after the last disturbance, whichever is later.
//
// Pure: time is an argument.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "base/result.h"
#include "base/time.h"

namespace gfs::sim {

class AvailabilityChecker {
 public:
  explicit AvailabilityChecker(Duration bound) : bound_(bound) {}

  void begin(std::uint64_t put, Instant now) { required_[put] = now; }
  void excuse(std::uint64_t put) { required_.erase(put); }
  // A process or a link failed or came back, so the cluster may have to fail over again.
  void disturbed(Instant when);
  // Both return the violation, or an empty string. A put is reported only once.
  std::string check_running(std::uint64_t put, Instant now);
  std::string end(std::uint64_t put, Instant now, const Result<>& result);

  std::uint64_t checked() const { return checked_; }
  // The longest time that counted against the bound.
  Duration longest() const { return longest_; }

 private:
  const Duration bound_;
  std::map<std::uint64_t, Instant> required_;  // the time from which each put is measured
  std::uint64_t checked_ = 0;
  Duration longest_{};
};

}  // namespace gfs::sim
