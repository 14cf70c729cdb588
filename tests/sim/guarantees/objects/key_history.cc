#include "tests/sim/guarantees/objects/key_history.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

namespace gfs::sim::guarantees {
namespace {

struct KeyOrderSearch {
  bool explains_rest(const std::string& state, const std::vector<bool>& placed) {
    const auto next = static_cast<std::size_t>(std::ranges::find(placed, false) - placed.begin());
    if (next == events.size() || !events[next].ended) return true;
    if (!visited.emplace(state, placed).second) return false;
    for (std::size_t i = next; i < events.size(); ++i) {
      const KeyEvent& event = events[i];
      const bool holds = event.expects.empty() || std::ranges::count(event.expects, state) > 0;
      if (placed[i] || event.begun > *events[next].ended || holds == event.refused) continue;
      std::vector<bool> more = placed;
      more[i] = true;
      // An event that changes nothing never has to be postponed.
      if (event.refused || !event.writes) return explains_rest(state, more);
      if (explains_rest(*event.writes, more)) return true;
    }
    return false;
  }

  std::vector<KeyEvent> events;  // in the order of their ends
  std::set<std::pair<std::string, std::vector<bool>>> visited;
};

}  // namespace

bool is_linearizable(std::vector<KeyEvent> events) {
  std::ranges::sort(events, {}, [](const KeyEvent& event) { return event.ended.value_or(Instant::max()); });
  const std::vector<bool> placed(events.size());
  return KeyOrderSearch{std::move(events), {}}.explains_rest({}, placed);
}

std::string history_text(const std::vector<KeyEvent>& events) {
  std::string text;
  for (const KeyEvent& event : events) {
    text += fmt::format("\n  {:.4f} to {} {}: {} [{}], writes [{}]", to_seconds(event.begun.time_since_epoch()),
                        event.ended ? fmt::format("{:.4f}", to_seconds(event.ended->time_since_epoch())) : "unknown",
                        event.what, event.refused ? "does not find" : "finds", fmt::join(event.expects, "|"),
                        event.writes.value_or("nothing"));
  }
  return text;
}

}  // namespace gfs::sim::guarantees
