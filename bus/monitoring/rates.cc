#include "bus/monitoring/rates.h"

namespace gfs::bus {

namespace {

std::uint64_t rise(std::uint64_t before, std::uint64_t now) { return now - std::min(before, now); }

Latencies times_between(const AskCounts::Requests& before, const AskCounts::Requests& now) {
  Latencies::Counts counts{};
  for (std::size_t i = 0; i < std::min(counts.size(), now.by_time.size()); ++i)
    counts[i] = rise(i < before.by_time.size() ? before.by_time[i] : 0, now.by_time[i]);
  return {counts, {}};
}

}  // namespace

void Rates::add(const AskCounts::Reply& before, const AskCounts::Reply& now) {
  static const AskCounts::Reply kAtStart;
  static const AskCounts::Requests kNever;
  const AskCounts::Reply& base = before.run == now.run ? before : kAtStart;
  const double seconds = (static_cast<double>(now.counted_ms) - static_cast<double>(base.counted_ms)) / 1000;
  if (seconds <= 0) return;
  const auto per_second = [seconds](std::uint64_t count) { return static_cast<double>(count) / seconds; };
  read += per_second(rise(base.read_bytes, now.read_bytes));
  written += per_second(rise(base.written_bytes, now.written_bytes));
  for (const AskCounts::Requests& one : now.requests) {
    const auto found = std::ranges::find(base.requests, one.name, &AskCounts::Requests::name);
    const AskCounts::Requests& earlier = found == base.requests.end() ? kNever : *found;
    const Latencies times = times_between(earlier, one);
    if (times.count() == 0) continue;
    Requests& sum = by_kind[one.name];
    sum.all += per_second(times.count());
    sum.failed += per_second(rise(earlier.failed, one.failed));
    sum.times += times;
    sum.of_clients |= one.of_clients;
  }
}

Rates::Requests Rates::of_clients() const {
  Requests sum;
  for (const auto& [kind, one] : by_kind) {
    if (!one.of_clients) continue;
    sum.all += one.all;
    sum.failed += one.failed;
    sum.times += one.times;
  }
  return sum;
}

}  // namespace gfs::bus
