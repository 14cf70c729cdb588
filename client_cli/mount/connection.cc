#include "client_cli/mount/connection.h"

#include "base/log.h"

namespace gfs::mount {

namespace {

constexpr Duration kRetryPause = 250ms;
constexpr Duration kClockTolerance = 1s;

}  // namespace

Future<void> Connection::pause_after(const Error& error) {
  trouble_ = error.text();
  log::write_limited(log::Level::warn, "waiting_for_cluster", {{"why", trouble_}});
  return executor().sleep(kRetryPause);
}

std::int64_t Connection::time_ns() const {
  return (now().time_since_epoch() + master_ahead_.value_or(executor().wall_ahead())).count();
}

void Connection::note_clock(std::int64_t wall_ms, Instant asked) {
  // A slow reply says little about the time.
  if (wall_ms <= 0 || wall_ms > INT64_MAX / 2'000'000 || now() - asked > kClockTolerance / 2) return;
  const Duration ahead = std::chrono::milliseconds(wall_ms) - now().time_since_epoch();
  if (std::chrono::abs(ahead - executor().wall_ahead()) <= kClockTolerance) {
    master_ahead_.reset();
  } else if (!master_ahead_ || std::chrono::abs(ahead - *master_ahead_) > kClockTolerance) {
    master_ahead_ = ahead;
  }
}

}  // namespace gfs::mount
