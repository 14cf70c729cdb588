#include "master/files/expiry/expiry_estimate.h"

#include <algorithm>

#include "master/state/expiry/write_order.h"

namespace gfs::master {

void ExpiryEstimate::add(InodeId file, FileTimes times, std::uint64_t bytes, bool in_use, bool oversized) {
  ++totals_.files;
  totals_.bytes += bytes;
  if (in_use && oversized) oversized_in_use_ += bytes;
  if (in_use) return;
  const Run run{times.order, file, 1, bytes, times.order};
  if (rule_.is_too_old(times.ages_from, now_)) {
    count_as_due(run);
  } else if (oversized) {
    oversized_ = {std::min(oversized_.from, run.from), file, oversized_.files + 1, oversized_.bytes + bytes,
                  std::max(oversized_.to, run.to)};
  } else if (rule_.bytes > 0) {
    if (runs_.size() == kRunsMax) merge_runs();
    runs_.push_back(run);
  }
}

void ExpiryEstimate::count_as_due(const Run& run) {
  totals_.oldest_due_ms = std::min(totals_.due_files > 0 ? totals_.oldest_due_ms : INT64_MAX, date_of_order(run.from));
  totals_.newest_due_ms = std::max(totals_.newest_due_ms, date_of_order(run.to));
  totals_.due_files += run.files;
  totals_.due_bytes += run.bytes;
}

// Leaves at most half as many runs, of similar lengths.
void ExpiryEstimate::merge_runs() {
  std::ranges::sort(runs_);
  const std::uint64_t length = 4 * totals_.files / kRunsMax + 1;
  std::vector<Run> merged;
  for (const Run& run : runs_) {
    if (merged.empty() || merged.back().files + run.files > length)
      merged.push_back({run.from, run.first, 0, 0, run.to});
    merged.back().files += run.files;
    merged.back().bytes += run.bytes;
    merged.back().to = std::max(merged.back().to, run.to);
  }
  runs_ = std::move(merged);
}

bus::SetExpiry::Reply ExpiryEstimate::finish() && {
  if (oversized_.files > 0 && rule_.is_too_large(totals_.bytes)) count_as_due(oversized_);
  std::ranges::sort(runs_);
  for (const Run& run : runs_) {
    if (!rule_.is_too_large(totals_.bytes - totals_.due_bytes - oversized_in_use_)) break;
    count_as_due(run);
  }
  return totals_;
}

}  // namespace gfs::master
