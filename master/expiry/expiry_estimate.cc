#include "master/expiry/expiry_estimate.h"

#include <algorithm>

namespace gfs::master {

void ExpiryEstimate::add(InodeId file, FileTimes times, std::uint64_t bytes, bool in_use) {
  ++totals_.files;
  totals_.bytes += bytes;
  const bool is_oversized = rule_.is_too_large(bytes);
  if (in_use && is_oversized) oversized_in_use_ += bytes;
  if (in_use) return;
  if (is_oversized || rule_.is_too_old(times.ages_from, now_)) {
    ++totals_.due_files;
    totals_.due_bytes += bytes;
  } else if (rule_.bytes > 0) {
    if (runs_.size() == kRunsMax) merge_runs();
    runs_.push_back({times.order, file, 1, bytes});
  }
}

// Leaves at most half as many runs, of similar lengths.
void ExpiryEstimate::merge_runs() {
  std::ranges::sort(runs_);
  const std::uint64_t length = 4 * totals_.files / kRunsMax + 1;
  std::vector<Run> merged;
  for (const Run& run : runs_) {
    if (merged.empty() || merged.back().files + run.files > length) merged.push_back({run.from, run.first});
    merged.back().files += run.files;
    merged.back().bytes += run.bytes;
  }
  runs_ = std::move(merged);
}

bus::SetExpiry::Reply ExpiryEstimate::finish() && {
  std::ranges::sort(runs_);
  for (const Run& run : runs_) {
    if (!rule_.is_too_large(totals_.bytes - totals_.due_bytes - oversized_in_use_)) break;
    totals_.due_files += run.files;
    totals_.due_bytes += run.bytes;
  }
  return totals_;
}

}  // namespace gfs::master
