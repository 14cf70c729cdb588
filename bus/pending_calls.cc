#include "bus/pending_calls.h"

#include <algorithm>
#include <utility>

#include "base/map_lookup.h"

namespace gfs::bus {

namespace {

constexpr int kChecksPerDeadline = 4;

// An answer to a call that began so much later shows that the earlier one is not delayed by the connection.
constexpr Duration kOvertaken = 2s;

// Peers whose latest reply is remembered.
constexpr std::size_t kHeardMax = 4096;

}  // namespace

PendingCalls::PendingCalls(Executor& executor, Bus& bus, GiveUp give_up)
    : executor_(executor),
      bus_(bus),
      give_up_(std::move(give_up)),
      deadlines_(executor, [this](std::uint64_t id) { on_deadline(id); }) {}

void PendingCalls::add(std::uint64_t id, Call call) {
  call.begun = call.noticed = call.advanced = executor_.now();
  call.deadline =
      deadlines_.set(call.begun + (call.longest > Duration::zero() ? call.waits / kChecksPerDeadline : call.waits), id);
  pending_.emplace(id, std::move(call));
}

const PendingCalls::Call* PendingCalls::find(std::uint64_t id) const { return find_or_null(pending_, id); }

PendingCalls::Call PendingCalls::take_answered(std::uint64_t id) {
  Call call = std::move(pending_.extract(id).mapped());
  deadlines_.remove(call.deadline);
  note_reply(call.peer, id, call.begun);
  return call;
}

void PendingCalls::note_reply(const Peer& from, std::uint64_t id, Instant begun) {
  Heard& heard = note_heard(from, begun);
  heard.answered = heard.at;
  heard.id = std::max(heard.id, id);
}

void PendingCalls::note_in_progress(const Peer& from, const std::vector<std::uint64_t>& ids) {
  for (const std::uint64_t id : ids) {
    const auto found = pending_.find(id);
    if (found == pending_.end() || found->second.peer != from) continue;
    Call& call = found->second;
    call.noticed = call.advanced = note_heard(from, call.begun).at;
    note_progress(call.kind, call.noticed);
  }
}

PendingCalls::Heard& PendingCalls::note_heard(const Peer& peer, Instant begun) {
  if (heard_.size() >= kHeardMax) heard_.clear();
  Heard& heard = heard_[peer];
  heard.at = executor_.now();
  heard.begun = std::max(heard.begun, begun);
  return heard;
}

void PendingCalls::note_progress(std::string_view kind, Instant at) {
  Instant& of_kind = advanced_[std::string(kind)];
  of_kind = std::max(of_kind, at);
}

Instant PendingCalls::last_progress(std::string_view kind) const { return find_or(advanced_, kind, Instant::min()); }

Instant PendingCalls::last_heard(const Peer& peer) const {
  const auto found = heard_.find(peer);
  return found == heard_.end() ? Instant::min() : found->second.at;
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
  const auto heard = heard_.find(Peer::at(peer));
  if (seen.link == 0 || (heard != heard_.end() && heard->second.begun > begun)) return false;
  if (before.link == 0) return seen.quiet < within;
  return seen.link == before.link && seen.come + seen.left >= before.come + before.left + Bus::Traffic::kProgress;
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
  if (pending.longest > Duration::zero() && pending.peer.dialled()) give_up_(pending.peer.address, {id});
  pending.end(fail(Code::deadline, "{} to {}: no answer within {} ms", pending.kind, pending.peer.text(),
                   to_ms(pending.waits)));
}

bool PendingCalls::goes_on(std::uint64_t id, Call& call) {
  if (call.longest == Duration::zero()) return false;
  const Instant now = executor_.now();
  const auto found = heard_.find(call.peer);
  const Heard heard = found == heard_.end() ? Heard() : found->second;
  if (heard.id < id) call.advanced = std::max(call.advanced, heard.answered);
  if (call.peer.dialled()) check_connection(call);
  const bool overtaken = heard.begun > call.noticed + kOvertaken;
  const Instant progress = overtaken ? call.advanced : std::max(call.advanced, call.received);
  if (progress > call.begun) note_progress(call.kind, progress);
  const Instant due = std::min(progress + call.waits, call.begun + call.longest);
  if (now >= due) return false;
  call.deadline = deadlines_.set(std::min(due, now + std::max<Duration>(call.waits / kChecksPerDeadline, 1ms)), id);
  return true;
}

// The kernel of a hung peer acknowledges later requests too, so only the bytes up to this one count.
void PendingCalls::check_connection(Call& call) const {
  const Bus::Traffic now = bus_.traffic(call.peer.address);
  if (now.link != call.seen.link) call.first_seen = call.seen = now;
  const std::uint64_t least = Bus::Traffic::kProgress * (1 + call.waits / 10s);  // pings add up during a long deadline
  const bool sends = call.seen.still_holds(call.first_seen) && now.left >= call.seen.left + least;
  const bool receives = now.come >= call.seen.come + least;
  if (sends || receives) call.seen = now;
  if (sends) call.advanced = executor_.now();
  if (receives) call.received = executor_.now();
}

}  // namespace gfs::bus
