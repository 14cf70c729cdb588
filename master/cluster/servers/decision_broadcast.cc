#include "master/cluster/servers/decision_broadcast.h"

#include "base/runtime/chores.h"

namespace gfs::master {

namespace {

constexpr Duration kTick = 500ms;

}  // namespace

Task<> DecisionBroadcast::run() {
  while (true) {
    co_await sleep_for_chore(executor_, kTick);
    look();
  }
}

void DecisionBroadcast::look() {
  using gossip::Verdict;
  servers_.note_tick(executor_.now());
  for (const auto& [id, server] : servers_.all()) {
    const std::string_view state = servers_.state(id, executor_.now());
    const gossip::NodeId node{id.bytes};
    const gossip::Member* member = gossip_.swim() != nullptr ? gossip_.swim()->table().find(node) : nullptr;
    if (member == nullptr) continue;  // until the gossip knows the server
    // The last announcement, perhaps of an earlier process of this master.
    const Verdict before = member->record.verdict;
    Verdict now = before;
    if (state == "lost") {
      now = Verdict::lost;
    } else if (state == "up") {
      const std::optional<bool> drained = drained_(id);
      if (drained == true) now = Verdict::drained;
      if (drained == false && before != Verdict::none) now = Verdict::back;
      if (!drained && before == Verdict::lost) now = Verdict::back;
    }
    if (now != before) (void)gossip_.announce(node, now);
  }
}

}  // namespace gfs::master
