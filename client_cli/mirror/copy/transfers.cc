#include "client_cli/mirror/copy/transfers.h"

#include <algorithm>

namespace gfs::mirror {

Task<> Transfers::run() {
  while (true) {
    if (context_.online) {
      start(Lane::log);
      start(Lane::file);
    }
    co_await context_.backlog.changed();
  }
}

void Transfers::start(Lane lane) {
  constexpr std::size_t kConcurrentFiles = 4;
  constexpr std::size_t kConcurrentLogs = 8;
  const auto is_copying = [lane](const auto& one) { return one.second.lane == lane && one.second.followed == nullptr; };
  const auto copying = static_cast<std::size_t>(std::ranges::count_if(active_, is_copying));
  const std::size_t most = lane == Lane::log ? kConcurrentLogs : kConcurrentFiles;
  const std::size_t free = most - std::min(most, copying);
  const auto is_idle = [this](const Work& work) {
    return !active_.contains(work.name) && !copiers_.small.is_storing(work.name);
  };
  for (Work& work : context_.backlog.take(lane, free, is_idle)) {
    const std::string name = work.name;
    active_[name] = {lane, tasks_.next_id()};
    tasks_.spawn(lane == Lane::log ? copy_log(std::move(work)) : copy_file(std::move(work)),
                 [this, name](const Result<>&) {
                   active_.erase(name);
                   context_.backlog.wake();
                 });
  }
}

Task<> Transfers::copy_file(Work work) {
  const Result<Copied> copied = co_await copiers_.files.copy(work).outcome();
  if (!copied && is_lack_of_space(copied.error().code)) (void)co_await copiers_.files.yield_space(work).outcome();
  conclude(work, copied);
}

Task<> Transfers::copy_log(Work work) {
  LogShipper shipper(context_, copiers_.staging, bursts_, compared_logs_, work.name);
  const bool is_damaged = (co_await copiers_.staging.finds_damage(work.name, work).outcome()).value_or(false);
  const Result<Copied> copied = co_await shipper.copy(work.doubt, is_damaged).outcome();
  conclude(work, copied);
  if (copied != Copied::done || !context_.continuous() || !make_room_for(shipper)) co_return;
  active_.at(work.name).followed = &shipper;
  const Result<> followed = co_await shipper.follow().outcome();
  active_.at(work.name).followed = nullptr;
  if (!followed) context_.finish({.name = work.name}, followed);
}

void Transfers::conclude(const Work& work, const Result<Copied>& result) {
  if (result == Copied::compare_again) return context_.pass_on(Lane::compare, work);
  if (result == Copied::later) return context_.backlog.postpone(work, work.not_before);
  if (result == Copied::held) return context_.backlog.hold(work);
  context_.finish(work, result ? Result<>() : fail(result.error()));
}

bool Transfers::make_room_for(const LogShipper& shipper) {
  std::size_t followed = 0;
  const std::pair<const std::string, Active>* idlest = nullptr;
  for (const auto& one : active_) {
    if (one.second.followed == nullptr) continue;
    ++followed;
    if (idlest == nullptr || one.second.followed->last_active() < idlest->second.followed->last_active()) idlest = &one;
  }
  if (followed < kFollowedMax) return true;
  if (shipper.last_active() <= idlest->second.followed->last_active()) return false;
  const std::string name = idlest->first;
  tasks_.cancel(idlest->second.task);
  active_.erase(name);
  context_.backlog.recall(name);
  return true;
}

void Transfers::recall(const std::string& name) {
  for (auto at = active_.begin(); at != active_.end();) {
    const auto current = at++;
    if (!is_at_or_below(current->first, name)) continue;
    // A followed log has no work in the backlog that would bring it back.
    if (current->second.followed != nullptr) context_.backlog.add(Lane::compare, {.name = current->first});
    tasks_.cancel(current->second.task);
    active_.erase(current);
  }
  context_.backlog.recall(name);
}

bool Transfers::wake(const std::string& name, bool chunk_changed) {
  const auto found = active_.find(name);
  if (found == active_.end() || found->second.followed == nullptr) return false;
  found->second.followed->wake(chunk_changed);
  return true;
}

}  // namespace gfs::mirror
