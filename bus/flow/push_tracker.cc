#include "bus/flow/push_tracker.h"

#include <algorithm>

#include "base/mutant.h"

namespace gfs::bus {

namespace {

constexpr Duration kPushTick = 150ms;
constexpr Duration kPushReportEvery = 400ms;
constexpr Duration kPushReportValid = 2s;
constexpr Duration kPushStalled = 3s;  // longer than three retransmissions of a lost packet
constexpr std::size_t kMovingMax = 65536;

}  // namespace

void PushTracker::note_pushed(const Address& to, Push push, Duration grace) {
  if (MUTANT("moving_bytes_resent")) return;
  links_[to].entries.push_back({push, executor_.now() + grace});
  schedule();
}

void PushTracker::note_moving(RequestId id) {
  if (moving_.size() < kMovingMax || moving_.contains(id)) moving_[id] = executor_.now() + kPushReportValid;
  schedule();
}

PushTracker::State PushTracker::state(RequestId id) const {
  if (moving_.contains(id)) return State::moving;
  const auto is_queued = [&, now = executor_.now()](const Entry& one) {
    return one.push.id == id && now < one.grace_end;
  };
  for (const auto& [to, link] : links_) {
    if (std::ranges::any_of(link.entries, is_queued)) return State::queued;
  }
  return State::gone;
}

bool PushTracker::is_sending(const Address& to, const Push& push) const {
  if (!moving_.contains(push.id)) return false;
  const auto link = links_.find(to);
  return link != links_.end() && std::ranges::count(link->second.entries, push, &Entry::push) > 0;
}

void PushTracker::schedule() {
  if (timer_ == 0) timer_ = executor_.after(kPushTick, [this] { tick(); });
}

void PushTracker::tick() {
  timer_ = 0;
  const Instant now = executor_.now();
  std::vector<Push> reports;
  for (auto& [to, link] : links_) update(to, link, reports);
  std::erase_if(links_, [now](const auto& one) { return one.second.entries.empty() && now >= one.second.stalls_at; });
  std::erase_if(moving_, [now](const auto& one) { return one.second <= now; });
  if (!links_.empty() || !moving_.empty()) schedule();
  if (on_moving && !reports.empty()) on_moving(reports);
}

void PushTracker::update(const Address& to, Link& link, std::vector<Push>& reports) {
  const Instant now = executor_.now();
  const Bus::Traffic traffic = bus_.traffic(to);
  if (traffic.link != link.seen.link) {
    link.seen = traffic;
    link.stalls_at = now;
  } else if (traffic.left >= link.seen.left + Bus::Traffic::kProgress) {
    link.seen = traffic;
    link.stalls_at = now + kPushStalled;
  }
  for (Entry& entry : link.entries) {
    if (!entry.first_seen) {
      entry.first_seen = traffic;
    } else if (now < link.stalls_at && entry.first_seen->link == traffic.link) {
      note_moving(entry.push.id);
      if (!traffic.still_holds(*entry.first_seen) || (entry.reported && now < *entry.reported + kPushReportEvery))
        continue;
      entry.reported = now;
      reports.push_back(entry.push);
    }
  }
  std::erase_if(link.entries, [&](const Entry& one) { return !traffic.still_holds(one.first_seen.value_or(traffic)); });
}

}  // namespace gfs::bus
