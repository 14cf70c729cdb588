#include "bus/monitoring/key_usage.h"

#include <algorithm>

namespace gfs::bus {

void KeyUsage::add(std::string_view name, const Endpoint::Usage& usage, Instant now) {
  auto found = by_name_.find(name);
  if (found == by_name_.end()) {
    if (by_name_.size() == kNamesMax)
      by_name_.erase(std::ranges::min_element(by_name_, {}, [](const auto& one) { return one.second.used; }));
    found = by_name_.emplace(name, Entry{.run = ++last_run_}).first;
  }
  Entry& entry = found->second;
  entry.used = now;
  entry.sum.requests += usage.requests;
  entry.sum.bytes_received += usage.bytes_received;
  entry.sum.bytes_sent += usage.bytes_sent;
}

std::vector<AskCounts::Key> KeyUsage::report(Instant now) {
  std::erase_if(by_name_, [now](const auto& one) { return now - one.second.used >= kIdleMax; });
  std::vector<AskCounts::Key> keys;
  keys.reserve(by_name_.size());
  for (const auto& [name, entry] : by_name_)
    keys.push_back({name, entry.run, entry.sum.requests, entry.sum.bytes_received, entry.sum.bytes_sent});
  return keys;
}

}  // namespace gfs::bus
