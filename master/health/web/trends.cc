#include "master/health/web/trends.h"

#include <algorithm>
#include <cmath>

namespace gfs::master {

namespace {

// The pace of repair is that of the last 20 s, or of the last copies if they take longer. The first copies, which often
// wait for a source or a connection, say little.
constexpr Duration kPaceWindow = 20s, kPaceKnownAfter = 3s, kRepairIdleAfter = 5s;
constexpr std::size_t kPaceSamples = 8;
constexpr double kPaceCopies = 4;

}  // namespace

void Slope::add(double value, Instant now) {
  last_ = {now, value};
  if (samples_.empty() || now - samples_.back().at >= window_ / 100) samples_.push_back(last_);
  while (now - samples_.front().at > window_) samples_.pop_front();
}

double Slope::per_second() const {
  return measured() == Duration::zero() ? 0 : (last_.value - samples_.front().value) / to_seconds(measured());
}

std::vector<Slope::Sample> Slope::samples() const {
  std::vector<Sample> all(samples_.begin(), samples_.end());
  if (!all.empty() && all.back().at != last_.at) all.push_back(last_);
  return all;
}

Trends::Trends(const std::vector<bus::CopyHistory::Growth>& growth, Instant now) {
  for (const bus::CopyHistory::Growth& one : growth) {
    if (one.age_ms < 0 || one.age_ms > to_ms(48h)) continue;
    grown_ = static_cast<double>(one.bytes);
    growth_.add(grown_, now - std::chrono::milliseconds(one.age_ms));
  }
}

std::vector<bus::CopyHistory::Growth> Trends::growth(Instant now) const {
  std::vector<bus::CopyHistory::Growth> all;
  for (const Slope::Sample& one : growth_.samples()) all.push_back({to_ms(now - one.at), std::llround(one.value)});
  return all;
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
  copying_ = false;
}

void Trends::note_repair(std::uint64_t copied, bool busy, Instant now) {
  const auto count = static_cast<double>(copied);
  const double before = copies_.empty() ? 0 : copies_.back().value;
  repair_noted_ = now;
  if (busy || count > before) {
    copying_ = true;
    last_busy_ = now;
  }
  // The count starts again with each leadership.
  const bool idle = now - last_busy_ >= kRepairIdleAfter || (copies_.size() == 1 && last_busy_ != now);
  if (idle || count < before) copies_.clear();
  if (copies_.empty() || count > before) copies_.push_back({now, count});
  while (copies_.size() > kPaceSamples && now - copies_.front().at > kPaceWindow) copies_.pop_front();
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
  if (copies_.size() < 2) return std::nullopt;
  const double copied = copies_.back().value - copies_.front().value;
  const Duration time = repair_noted_ - copies_.front().at;
  if (time < kPaceKnownAfter || copied < std::min(kPaceCopies, static_cast<double>(chunks))) return std::nullopt;
  return static_cast<double>(chunks) * to_seconds(time) / copied;
}

}  // namespace gfs::master
