#include "master/files/queues/group_turns.h"

#include <algorithm>

namespace gfs::master {

namespace {

constexpr std::size_t kWaitersMax = 4096;
// A member that is woken may have died. If it does not come within this time, the next one is woken.
constexpr Duration kTimeToCome = 250ms;
// Handing over the watch of a file costs several requests, so a member whose job is quick keeps it.
constexpr Duration kQuickJob = 20ms;

}  // namespace

Task<bool> GroupTurns::wait(Key key, ClientId member, Instant until) {
  Line& line = lines_[key];
  std::erase_if(line.waiters, [member](const Waiter& one) { return one.member == member || one.woken.abandoned(); });
  if (line.waiters.size() >= kWaitersMax)
    co_await fail(Code::overloaded, "{} members of the group {} are already waiting", kWaitersMax, key.second);
  if (line.holder == member) line.held_until = {};
  Future<void> woken = line.waiters.emplace_back(member).woken.future();
  dispatch(key, line);
  const auto await = [](Future<void> future) -> Task<> { co_await std::move(future); };
  Task<> turn = with_deadline(executor_, until, "wait for a turn", await(std::move(woken)));
  co_return (co_await std::move(turn).outcome()).has_value();
}

bool GroupTurns::claim(const Key& key, ClientId member, Instant until) {
  Line& line = lines_[key];
  if (line.holder != member && line.held_until > executor_.now()) return false;
  line.holder = member;
  line.held_until = until;
  return true;
}

// In a group on a file, the member that takes records also takes the turn, because the previous holder may have died.
void GroupTurns::pass_on(const Key& key, ClientId member) {
  const auto line = lines_.find(key);
  if (line == lines_.end()) return;
  if (state_.directory_groups().find(key) == nullptr) {
    line->second.holder = member;
    line->second.held_until = executor_.now() + kQuickJob;
  } else if (line->second.holder == member) {
    line->second.held_until = {};
  }
  dispatch(key, line->second);
}

void GroupTurns::leave(const Key& key, ClientId member) {
  const auto line = lines_.find(key);
  if (line == lines_.end()) return;
  std::erase_if(line->second.waiters, [member](const Waiter& one) { return one.member == member; });
  if (line->second.holder == member) line->second.held_until = {};
  dispatch(key, line->second);
}

void GroupTurns::update() {
  for (auto& [key, line] : lines_) dispatch(key, line);
  const Instant now = executor_.now();
  std::erase_if(lines_, [now](const auto& one) { return one.second.waiters.empty() && one.second.held_until <= now; });
}

void GroupTurns::dispatch(const Key& key, Line& line) {
  while (!line.waiters.empty() && line.waiters.back().woken.abandoned()) line.waiters.pop_back();
  if (line.waiters.empty()) return;
  const Instant now = executor_.now();
  Instant due = std::max(line.held_until, next_due(key, now));
  std::optional<Waiter> woken;
  if (due <= now) {
    woken = std::move(line.waiters.back());
    line.waiters.pop_back();
    line.holder = woken->member;
    due = line.held_until = now + kTimeToCome;
  }
  if (due < line.timer_at && !line.waiters.empty()) {
    line.timer_at = due;
    line.timer.emplace(executor_, due, [this, &key = lines_.find(key)->first, &line] {
      line.timer_at = Instant::max();
      dispatch(key, line);
    });
  }
  if (woken) woken->woken.set({});
}

// A member is also woken to find out that its group or its directory is gone.
Instant GroupTurns::next_due(const Key& key, Instant now) const {
  const DirectoryGroup* group = state_.directory_groups().find(key);
  if (group == nullptr || !is_live(state_.names(), key.first)) return now;
  const std::optional<WallMs> due = state_.restored().is_unsettled() ? std::nullopt : group->next_due();
  return due ? now + std::chrono::milliseconds(std::max<WallMs>(*due - state_.time_at(now), 0)) : Instant::max();
}

}  // namespace gfs::master
