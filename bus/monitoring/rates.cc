#include "bus/monitoring/rates.h"

#include <algorithm>

namespace gfs::bus {

namespace {

std::uint64_t rise(std::uint64_t before, std::uint64_t now) { return now - std::min(before, now); }

Latencies times_between(const AskCounts::Requests& before, const AskCounts::Requests& now) {
  Latencies::Counts counts{};
  for (std::size_t i = 0; i < std::min(counts.size(), now.by_time.size()); ++i)
    counts[i] = rise(i < before.by_time.size() ? before.by_time[i] : 0, now.by_time[i]);
  return {counts, {}};
}

AskCounts::Key usage_since(const std::vector<AskCounts::Key>& before, AskCounts::Key now) {
  const auto earlier = std::ranges::lower_bound(before, now.name, {}, &AskCounts::Key::name);
  if (earlier == before.end() || earlier->name != now.name || earlier->run != now.run) return now;
  now.requests = rise(earlier->requests, now.requests);
  now.received_bytes = rise(earlier->received_bytes, now.received_bytes);
  now.sent_bytes = rise(earlier->sent_bytes, now.sent_bytes);
  return now;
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
  for (const AskCounts::Key& one : now.keys) {
    const AskCounts::Key used = usage_since(base.keys, one);
    if (used.requests == 0 && used.received_bytes == 0 && used.sent_bytes == 0) continue;
    Key& sum = by_key[one.name];
    sum.requests += per_second(used.requests);
    sum.received += per_second(used.received_bytes);
    sum.sent += per_second(used.sent_bytes);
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

Rates::Keys Rates::busiest_keys() const {
  double requests = 0, bytes = 0;
  for (const auto& [name, one] : by_key) {
    requests += one.requests;
    bytes += one.received + one.sent;
  }
  const auto share = [](double part, double all) { return all > 0 ? part / all : 0; };
  Keys keys(by_key.begin(), by_key.end());
  std::ranges::sort(keys, {}, [&](const auto& key) {
    const auto& [name, one] = key;
    const double larger = std::max(share(one.requests, requests), share(one.received + one.sent, bytes));
    return std::pair(-larger, std::string_view(name));
  });
  return keys;
}

}  // namespace gfs::bus
