#include "bus/pending_calls.h"

#include <algorithm>
#include <utility>

namespace gfs::bus {

namespace {

// Fewer bytes than this between two looks at a connection are no progress, only its heartbeats.
constexpr std::uint64_t kProgress = 1024;

// An answer to a call that began so much later shows that the earlier one is not delayed by the connection.
constexpr Duration kOvertaken = 2s;

// Peers with calls that have `longest`.
constexpr std::size_t kAnsweredMax = 4096;

}  // namespace

PendingCalls::PendingCalls(Executor& executor, Bus& bus, GiveUp give_up)
    : executor_(executor),
      bus_(bus),
      give_up_(std::move(give_up)),
      deadlines_(executor, [this](std::uint64_t id) { on_deadline(id); }) {}

void PendingCalls::add(std::uint64_t id, Call call) {
  call.begun = executor_.now();
  // The first look comes before the deadline, which then knows what has moved since.
  call.deadline = deadlines_.set(call.begun + (call.longest > Duration::zero() ? call.waits * 2 / 5 : call.waits), id);
  pending_.emplace(id, std::move(call));
}

const PendingCalls::Call* PendingCalls::find(std::uint64_t id) const {
  const auto found = pending_.find(id);
  return found == pending_.end() ? nullptr : &found->second;
}

PendingCalls::Call PendingCalls::take_answered(std::uint64_t id) {
  Call call = std::move(pending_.extract(id).mapped());
  deadlines_.remove(call.deadline);
  if (call.longest > Duration::zero()) {
    if (answered_.size() >= kAnsweredMax) answered_.clear();
    Instant& latest = answered_[call.peer.address];
    latest = std::max(latest, call.begun);
  }
  return call;
}

void PendingCalls::drop_abandoned(const Address& peer) {
  std::vector<std::uint64_t> ids;
  for (const auto& [id, pending] : pending_) {
    const bool gone = pending.longest > Duration::zero() && pending.promise.abandoned();
    if (gone && pending.peer.address == peer) ids.push_back(id);
  }
  std::sort(ids.begin(), ids.end());
  for (std::uint64_t id : ids) {
    deadlines_.remove(pending_.at(id).deadline);
    pending_.erase(id);
  }
  give_up_(peer, std::move(ids));
}

bool PendingCalls::coming(const Address& peer, Instant begun, Duration within, Bus::Traffic& seen) const {
  const Bus::Traffic before = std::exchange(seen, bus_.traffic(peer));
  auto answered = answered_.find(peer);
  if (seen.link == 0 || (answered != answered_.end() && answered->second > begun)) return false;
  if (before.link == 0) return seen.quiet < within;
  return seen.link == before.link && seen.come + seen.left >= before.come + before.left + kProgress;
}

std::optional<Instant> PendingCalls::waits_since(const Peer& peer, Instant after, bool long_polls) const {
  std::optional<Instant> oldest;
  for (const auto& [id, pending] : pending_) {
    if (pending.long_poll && !long_polls) continue;
    if (pending.peer == peer && pending.begun > after) oldest = std::min(oldest.value_or(pending.begun), pending.begun);
  }
  return oldest;
}

void PendingCalls::end_all(const Peer& peer, Code code, std::string_view why, Cause cause) {
  std::vector<std::uint64_t> ids;
  for (const auto& [id, pending] : pending_) {
    if (pending.peer == peer) ids.push_back(id);
  }
  std::sort(ids.begin(), ids.end());
  for (std::uint64_t id : ids) {
    auto found = pending_.find(id);
    if (found == pending_.end()) continue;
    Call pending = std::move(found->second);
    pending_.erase(found);
    deadlines_.remove(pending.deadline);
    pending.end(fail(Error{code, fmt::format("{} to {}: {}", pending.kind, peer.text(), why), {}, cause}));
  }
}

void PendingCalls::stop() {
  deadlines_.clear();
  stopped_.merge(pending_);
}

void PendingCalls::on_deadline(std::uint64_t id) {
  auto found = pending_.find(id);
  if (found == pending_.end() || goes_on(id, found->second)) return;
  Call pending = std::move(found->second);
  pending_.erase(found);
  ++timeouts_;
  if (pending.longest > Duration::zero()) give_up_(pending.peer.address, {id});
  pending.end(fail(Code::deadline, "{} to {}: no answer within {} ms", pending.kind, pending.peer.text(),
                   to_ms(pending.waits)));
}

bool PendingCalls::goes_on(std::uint64_t id, Call& call) {
  if (call.longest == Duration::zero()) return false;
  const Instant now = executor_.now();
  const Instant due = call.begun + call.waits, end = call.begun + call.longest;
  const bool moves = coming(call.peer.address, call.begun + kOvertaken, Duration::zero(), call.seen);
  if (now >= due && (!moves || now >= end)) return false;
  call.deadline = deadlines_.set(now < due ? due : std::min(now + call.waits, end), id);
  return true;
}

}  // namespace gfs::bus
