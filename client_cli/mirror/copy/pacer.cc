#include "client_cli/mirror/copy/pacer.h"

#include <algorithm>

namespace gfs::mirror {

namespace {

constexpr std::size_t kPacedMax = 4096;
constexpr std::uint64_t kRewrittenPerSecond = 1 << 20;
constexpr int kIdleFactor = 4;  // a busy file keeps the disks at work for a fifth of the time
constexpr Duration kFirstInterval = 1s, kCalmAfter = 1min;

}  // namespace

Instant Pacer::due(const std::string& name, bool open, Instant now) {
  if (open && !records_.contains(name)) remember(name, {.open_due = now + kFirstOfOpen}, now);
  const auto found = records_.find(name);
  if (found == records_.end()) return now;
  Record& record = found->second;
  if (open && record.open_due == Instant()) record.open_due = now + kFirstOfOpen;
  return std::max(record.copied + record.interval, open ? record.open_due : now);
}

void Pacer::note_copied(const std::string& name, bool open, Cost cost, Instant now) {
  const auto known = records_.extract(name);
  const bool is_busy = known && now < known.mapped().copied + known.mapped().interval + kCalmAfter;
  const Duration doubled = std::max(kFirstInterval, is_busy ? 2 * known.mapped().interval : Duration());
  const Duration worth = kIdleFactor * cost.time + std::chrono::seconds(cost.rewritten / kRewrittenPerSecond);
  if (!open && worth < kFirstInterval) return;
  remember(name, {now, std::min({doubled, worth, kIntervalMax}), open ? now + kOpenInterval : Instant()}, now);
}

// A file that does not fit is copied without a delay.
void Pacer::remember(const std::string& name, Record record, Instant now) {
  if (records_.size() >= kPacedMax) {
    std::erase_if(records_, [now](const auto& one) {
      return std::max(one.second.copied + one.second.interval, one.second.open_due) + kCalmAfter < now;
    });
  }
  if (records_.size() < kPacedMax) records_.emplace(name, record);
}

}  // namespace gfs::mirror
