#include "client_cli/mirror/disk/trash_clock.h"

#include <algorithm>
#include <sstream>

#include "base/mutant.h"

namespace gfs::mirror {

namespace {

constexpr WallMs kAnyTime = 1LL << 50;
constexpr WallMs kClockDrift = 1000;
constexpr std::size_t kJumpsMax = 16;

}  // namespace

TrashClock::TrashClock(const std::string& saved) {
  std::istringstream in(saved);
  const auto read = [&in](auto&... times) { return ((in >> times && times >= 0 && times <= kAnyTime) && ...); };
  if (read(now_, last_.wall, last_.since_boot)) {
    for (Jump jump; jumps_.size() < kJumpsMax && read(jump.size, jump.distrusted_for);) jumps_.push_back(jump);
    if (in.eof()) return;
  }
  now_ = 0;
}

std::string TrashClock::text() const {
  std::string text = fmt::format("{} {} {}", now_, last_.wall, last_.since_boot);
  for (const Jump& jump : jumps_) text += fmt::format(" {} {}", jump.size, jump.distrusted_for);
  return text;
}

bool TrashClock::advance(Clocks clocks) {
  const Clocks before = std::exchange(last_, clocks);
  if (now_ == 0) {
    now_ = std::max<WallMs>(clocks.wall, 1000);
    jumps_ = {{kAnyTime, kPeriod}};
    return true;
  }
  // Whether or not the machine has rebooted, at least this much time has passed.
  const WallMs running = clocks.since_boot - (clocks.since_boot >= before.since_boot ? before.since_boot : 0);
  const WallMs shown = clocks.wall - before.wall, passed = std::clamp<WallMs>(shown, 0, running);
  now_ = std::max(now_ + passed, clocks.wall);
  for (Jump& jump : jumps_) jump.distrusted_for -= passed;
  std::erase_if(jumps_, [](const Jump& jump) { return jump.distrusted_for <= 0; });
  if (shown - passed <= kClockDrift) return shown < running - kClockDrift;
  if (jumps_.size() < kJumpsMax) jumps_.emplace_back();
  jumps_.back() = {std::min(jumps_.back().size + shown - passed, kAnyTime), kPeriod};
  return true;
}

bool TrashClock::is_due(WallMs age) const {
  for (const Jump& jump : jumps_) age -= MUTANT("disk_trash_by_wall_clock") ? 0 : jump.size;
  return age > kPeriod;
}

}  // namespace gfs::mirror
