#include "chunkserver/disks/disk_strain.h"

#include <algorithm>

namespace gfs::chunkserver {

namespace {

constexpr Duration kAllowedPerSync = 200ms, kAllowedPerOperation = 20ms, kAllowedPerByte = 500ns;
constexpr int kConcurrentOperations = 4;  // the default number of disk workers
constexpr int kPeriodsToChange = 3;

Duration allowance_for(DiskStrain::Work work) {
  return (work.syncs ? kAllowedPerSync : kAllowedPerOperation) +
         kAllowedPerByte * static_cast<std::int64_t>(work.bytes);
}

}  // namespace

std::uint64_t DiskStrain::begin(Work work, Instant now) {
  if (running_.empty()) head_since_ = busy_since_ = now;
  running_.emplace_hint(running_.end(), ++last_operation_, Running{now, work});
  return last_operation_;
}

void DiskStrain::end(std::uint64_t operation, Instant now) {
  if (running_.begin()->first == operation) head_since_ = now;
  const Running ended = running_.extract(operation).mapped();
  const Duration took = now - ended.begun;
  period_.busy += now - busy_since_;
  busy_since_ = now;
  period_.allowed += std::min(allowance_for(ended.work), took);
  period_.seconds += to_seconds(took);
  period_.squares += to_seconds(took) * to_seconds(took);
  period_.conclusive = period_.conclusive || ended.work.syncs || took >= kSlowOperation;
  // A large sync is busy long before its allowance counts.
  if (period_.conclusive && now >= period_.begun + kPeriod && allowed_for_running() < kPeriod) end_period(now);
}

bool DiskStrain::stalled(Instant now) const { return silence(now) >= kStalled + allowed_for_running(); }

Duration DiskStrain::latency(Instant now) const { return std::max({latency_, period_.latency(), silence(now)}); }

Duration DiskStrain::Period::latency() const {
  return std::chrono::duration_cast<Duration>(std::chrono::duration<double>(seconds > 0 ? squares / seconds : 0));
}

Duration DiskStrain::allowed_for_running() const {
  Duration sum{};
  auto next = running_.begin();
  for (int i = 0; i < kConcurrentOperations && next != running_.end(); ++i) sum += allowance_for((next++)->second.work);
  return sum;
}

void DiskStrain::end_period(Instant now) {
  latency_ = period_.latency();
  const bool bad = period_.busy > period_.allowed && latency_ >= kSlowOperation;
  contrary_ = bad == impaired_ ? 0 : contrary_ + 1;
  if (contrary_ == kPeriodsToChange) {
    impaired_ = bad;
    contrary_ = 0;
  }
  period_ = {.begun = now};
}

}  // namespace gfs::chunkserver
