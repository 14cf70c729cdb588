#include "base/monitoring/latencies.h"

#include <numeric>

namespace gfs {

Latencies& Latencies::operator+=(const Latencies& more) {
  for (std::size_t i = 0; i < counts_.size(); ++i) counts_[i] += more.counts_[i];
  sum_ += more.sum_;
  return *this;
}

std::uint64_t Latencies::count() const { return std::reduce(counts_.begin(), counts_.end()); }

std::optional<Duration> Latencies::quantile(double share) const {
  if (count() == 0) return std::nullopt;
  double rank = share * static_cast<double>(count());
  Duration lower{};
  for (std::size_t i = 0; i < kBounds.size(); lower = kBounds[i++]) {
    const auto within = static_cast<double>(counts_[i]);
    if (within > 0 && rank <= within) return lower + std::chrono::round<Duration>((kBounds[i] - lower) * rank / within);
    rank -= within;
  }
  return kBounds.back();
}

bool is_fault(Code code) {
  switch (code) {
    case Code::unreachable:
    case Code::lost_link:
    case Code::deadline:
    case Code::expired:
    case Code::overloaded:
    case Code::no_space:
    case Code::read_only:
    case Code::io_error:
    case Code::corrupt:
    case Code::cancelled:
    case Code::not_enough_servers:
    case Code::unavailable:
    case Code::shutting_down:
    case Code::internal:
    case Code::replica_failed:
    case Code::suspect:
      return true;
    default:
      return false;
  }
}

}  // namespace gfs
