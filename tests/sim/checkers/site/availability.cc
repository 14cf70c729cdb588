#include "tests/sim/checkers/site/availability.h"

#include <fmt/format.h>

#include <algorithm>

namespace gfs::sim {

void AvailabilityChecker::disturbed(Instant when) {
  for (auto& [put, since] : required_) since = std::max(since, when);
}

std::string AvailabilityChecker::check_running(std::uint64_t put, Instant now) {
  const auto found = required_.find(put);
  if (found == required_.end() || now - found->second <= bound_) return {};
  required_.erase(found);
  return fmt::format("is not complete after {:.0f} s", to_seconds(bound_));
}

std::string AvailabilityChecker::end(std::uint64_t put, Instant now, const Result<>& result) {
  if (std::string late = check_running(put, now); !late.empty()) return late;
  const auto ended = required_.extract(put);
  if (ended.empty()) return {};
  ++checked_;
  longest_ = std::max(longest_, now - ended.mapped());
  return result ? std::string() : "failed: " + result.error().text();
}

}  // namespace gfs::sim
