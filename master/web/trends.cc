#include "master/web/trends.h"

namespace gfs::master {

void Slope::add(double value, Instant now) {
  last_ = {now, value};
  if (samples_.empty() || now - samples_.back().at >= window_ / 100) samples_.push_back(last_);
  while (now - samples_.front().at > window_) samples_.pop_front();
}

double Slope::per_second() const {
  return measured() == Duration::zero() ? 0 : (last_.value - samples_.front().value) / to_seconds(measured());
}

void Trends::note_space(const std::vector<bus::ServerInfo>& servers, Instant now) {
  const std::map<ServerId, Space> before = std::exchange(spaces_, {});
  for (const bus::ServerInfo& one : servers) {
    Space& space = spaces_[one.server];
    for (const bus::DiskInfo& disk : one.disks) space = {space.used + disk.used, space.capacity + disk.capacity};
    const auto earlier = before.find(one.server);
    if (earlier == before.end() || copying_) continue;
    // Some file systems change their size a little as they fill.
    const auto [less, more] = std::minmax(earlier->second.capacity, space.capacity);
    if (more - less <= more / 1000)
      grown_ += static_cast<double>(space.used) - static_cast<double>(earlier->second.used);
  }
  growth_.add(grown_, now);
}

void Trends::note_repair(std::uint64_t copied, bool busy, Instant now) {
  copying_ = std::exchange(copied_, copied) != copied || busy;
  if (!copying_) repair_ = Slope(kRepairWindow);
  repair_.add(static_cast<double>(copied), now);
}

std::optional<double> Trends::growth_per_day() const {
  if (growth_.measured() < kGrowthKnownAfter) return std::nullopt;
  return growth_.per_second() * to_seconds(24h);
}

std::optional<double> Trends::days_until_full(std::uint64_t free) const {
  const double growth = growth_per_day().value_or(0);
  return growth > 0 ? std::optional(static_cast<double>(free) / growth) : std::nullopt;
}

std::optional<double> Trends::repair_seconds(std::uint64_t chunks) const {
  if (chunks == 0) return 0;
  const double pace = repair_.per_second();
  return pace > 0 ? std::optional(static_cast<double>(chunks) / pace) : std::nullopt;
}

}  // namespace gfs::master
