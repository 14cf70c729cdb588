#include "master/log/consensus/raft_driver.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "base/runtime/chores.h"
#include "master/log/consensus/group_message.h"
#include "master/log/consensus/recovery_error.h"
#include "master/log/monitoring/counters.h"
#include "master/state/consensus/group_members.h"

namespace gfs::master {

namespace {

constexpr std::size_t kApplyAtOnce = 256;  // entries in one turn of the loop
constexpr Duration kIdleAfter = 1s;
constexpr std::size_t kAddressMax = 256, kAddressesMax = 256;
constexpr Duration kTurnsWithin = 1min;

// Derives the id of a cluster's first master from the cluster id.
MasterId founder_of(ClusterId cluster) {
  std::uint64_t id = 0;
  for (std::size_t i = 0; i < 8; ++i) id = id << 8 | cluster.bytes[i];
  return {std::max<std::uint64_t>(id, 1)};
}

raft::Raft make_raft(ClusterId cluster, const std::optional<GroupPlace>& place, Checkpointer::Rest& rest,
                     raft::Settings settings, Random& random, Instant now) {
  const MasterId self = place ? place->self : founder_of(cluster);
  raft::Raft::Kept kept;
  if (place) kept.vote = place->vote;
  kept.log = std::move(rest.terms);
  kept.members = std::move(rest.members);
  kept.commit = rest.applied;
  kept.alone = !place;
  // Until the log names any members, the first master is the only voter.
  for (raft::MembersAt& one : kept.members) {
    if (one.members.size() == 0 && self == founder_of(cluster)) one.members.voters = {self};
  }
  return {self, std::move(kept), settings, random.next(), now};
}

}  // namespace

RaftDriver::RaftDriver(Parts parts, Settings settings, Callbacks callbacks, std::optional<GroupPlace> place,
                       Checkpointer::Rest rest)
    : parts_(parts),
      settings_(std::move(settings)),
      callbacks_(std::move(callbacks)),
      raft_(make_raft(settings_.cluster, place, rest, settings_.raft, parts_.endpoint.random(), now())),
      tail_begin_(rest.applied + 1),
      tail_(std::move(rest.open)) {}

RaftDriver::~RaftDriver() {
  for (TimerId one : {timer_, change_, end_}) executor().cancel(one);
}

void RaftDriver::serve() {
  parts_.endpoint.serve<&RaftDriver::hear>(*this);
  parts_.endpoint.on_link_lost([this](const bus::Peer& peer, const bus::LinkLoss&) {
    if (peer.address == leader()) raft_.note_gone(raft_.leader());
  });
}

void RaftDriver::start() {
  if (raft_.alone()) {
    phase_ = Phase::leading;  // no callback is needed
    lead_term_ = raft_.term();
  }
  if (!raft_.alone()) parts_.log.note_committed(raft_.commit());
  parts_.endpoint.leader().delay_while([this] {
    if (raft_.has_lease(now()) || MUTANT("answers_without_lease")) return false;
    note_busy();  // the reply waits for a round of heartbeats
    return true;
  });
  turn();
}

Task<> RaftDriver::stop() {
  stopped_ = true;
  for (TimerId* one : {&timer_, &change_}) executor().cancel(std::exchange(*one, 0));
  co_await group_.idle();
}

const std::string& RaftDriver::entry(std::uint64_t index) const {
  return index >= tail_begin_ ? tail_[index - tail_begin_] : parts_.recent.at(index);
}

// Matches tail_ to the Raft log, in which the algorithm drops entries and adds the empty entry of a new leader.
void RaftDriver::align() {
  while (tail_begin_ <= parts_.recent.last() && !tail_.empty()) {
    tail_.pop_front();
    ++tail_begin_;
  }
  if (tail_.empty()) tail_begin_ = parts_.recent.last() + 1;
  while (tail_end() > raft_.last() && !tail_.empty()) tail_.pop_back();
  while (tail_end() < raft_.last()) tail_.emplace_back();
}

void RaftDriver::turn() {
  if (stopped_) return;
  align();
  for (const raft::Message& one : raft_.take_messages()) send(one);
  begin_write();
  send_entries();
  if (!raft_.alone()) parts_.log.note_committed(raft_.commit());
  if (raft_.wanted() && !fetching_) {
    fetching_ = true;
    group_.spawn(fetch(*raft_.wanted()));
  }
  update_leadership();
  if (may_apply() && !applying_) {
    applying_ = true;
    group_.spawn(apply_committed());
  }
  if (raft_.has_lease(now())) parts_.endpoint.leader().release();
  // Over a long link there is never a lease. An answer then waits for a round of heartbeats after its request.
  if (phase_ == Phase::leading && raft_.leads() && raft_.term() == lead_term_ && !raft_.alone() &&
      !MUTANT("answers_only_with_lease"))
    parts_.endpoint.leader().confirm(raft_.confirmed(now()));
  if (raft_.commit() < raft_.last() || writing_ || raft_.handing_over()) note_busy();
  schedule_tick();
  // This comes last, because it may resume the journal immediately.
  const bool done = appending_ && phase_ == Phase::leading && raft_.leads() && raft_.term() == lead_term_ &&
                    std::min(raft_.commit(), raft_.durable()) >= appending_->last;
  if (done) std::exchange(appending_, std::nullopt)->done.set({});
}

void RaftDriver::note_busy() {
  busy_until_ = now() + kIdleAfter;
  schedule_tick();
}

void RaftDriver::schedule_tick() {
  if (stopped_ || raft_.alone()) return;
  Instant due = std::max(now(), ticked_ + busy_tick());
  if (raft_.leads() && now() >= busy_until_) {
    const Instant beaten = raft_.next_beat() - settings_.raft.heartbeat;
    due = std::max({now(), next_chore(beaten, kChoreStep), raft_.next_beat()});
  }
  if (!raft_.leads() && raft_.leader().value != 0)
    due = std::max(due, leader_heard_.second + kChoreStep + 2 * busy_tick());
  if (timer_ != 0 && tick_due_ <= due) return;
  executor().cancel(timer_);
  tick_due_ = due;
  timer_ = executor().at(due, [this] { tick(); });
}

void RaftDriver::tick() {
  executor().cancel(std::exchange(timer_, 0));
  ticked_ = now();
  if (stopped_) return;
  watch_loop();
  if (std::exchange(counted_term_, raft_.term()) != raft_.term()) ++elections_;
  if (raft_.leader().value != 0 && raft_.settled()) elections_ = 0;
  update_slack();
  const bool fit = !disk_full_ && surveyed_ && !witnesses_.ahead();
  if (!fit) raft_.abstain(now());
  watch_progress();
  watch_servers();
  watch_disk();
  watch_space();
  raft_.tick(now());
  turn();
}

void RaftDriver::update_leadership() {
  if (raft_.leader().value != 0 && raft_.leader() != last_leader_) {
    if (last_leader_.value != 0) ++counted.leader_changes;
    last_leader_ = raft_.leader();
    led_since_ = led_since();
  }
  const bool leads = raft_.leads() && (phase_ != Phase::leading || raft_.term() == lead_term_);
  if (phase_ == Phase::leading && !leads) {
    phase_ = Phase::ending;
    log::warn("leadership_lost", {{"term", lead_term_}, {"leader", leader()}});
    // Deferred, because this call may come from one of the leader's components.
    executor().cancel(change_);
    change_ = executor().after(Duration::zero(), [this] {
      callbacks_.lead(false);
      appending_.reset();  // its waiter is gone, although its entries may still be committed
      phase_ = Phase::following;
      turn();
    });
  }
  const bool ready = leads && raft_.settled() && parts_.recent.last() >= raft_.commit() && !applying_;
  if (phase_ != Phase::following || !ready) return;
  phase_ = Phase::leading;
  lead_term_ = raft_.term();
  log::info("leadership_won", {{"term", lead_term_}, {"index", raft_.commit()}});
  change_ = executor().after(Duration::zero(), [this, term = lead_term_] {
    if (phase_ == Phase::leading && term == lead_term_) callbacks_.lead(true);
  });
}

bus::Address RaftDriver::address_of(MasterId master) const {
  if (master == raft_.self() && !settings_.address.empty()) return settings_.address;
  if (const auto told = addresses_.find(master); told != addresses_.end()) return told->second;
  const auto& masters = parts_.state.masters();
  const auto known = std::ranges::find(masters, master, &bus::MasterInfo::id);
  return known == masters.end() ? bus::Address() : known->address;
}

void RaftDriver::send(const raft::Message& message, std::vector<std::uint32_t> sizes, std::string entries) {
  const bus::Address to = address_of(message.to);
  if (to.empty()) return;
  bus::GroupMessage out = packed(message);
  out.address = settings_.address;
  out.epoch = settings_.epoch;
  out.servers = servers_heard_;
  out.full = disk_fill() == DiskFill::full;
  out.nearly_full = disk_fill() == DiskFill::nearly_full;
  out.short_of_space = raft_.leads() && followers_.short_of_space();
  if (settings_.measure_heap) out.memory_mib = (settings_.measure_heap().limit + (1 << 20) - 1) >> 20;
  if (message.kind == raft::Message::Kind::ask_vote) out.stamp = now().time_since_epoch().count();
  out.sizes = std::move(sizes);
  out.payload = Bytes::of(std::move(entries));
  // Ignore errors, because Raft tolerates lost messages.
  (void)parts_.endpoint.cast(bus::Peer::at(to), std::move(out));
}

HeapUse RaftDriver::heap() const {
  HeapUse heap = settings_.measure_heap ? settings_.measure_heap() : HeapUse();
  for (const auto& [master, mib] : memory_mib_) {
    if (mib > 0 && mib <= heap.limit >> 20 && raft_.members().has(master)) heap.limit = mib << 20;
  }
  return heap;
}

void RaftDriver::send_entries() {
  if (!raft_.leads() || raft_.alone()) return;
  std::vector<MasterId> followers;
  for (const auto& [id, progress] : raft_.progress()) followers.push_back(id);
  for (MasterId id : followers) send_entries(id);
}

void RaftDriver::send_entries(MasterId to) {
  for (raft::Raft::Range due = raft_.due(to); !due.empty(); due = raft_.due(to)) {
    if (due.first <= parts_.recent.last() && !parts_.recent.has(due.first)) {
      if (reading_.insert(to).second) group_.spawn(send_older(to, due.first));
      return;
    }
    if (reading_.contains(to)) return;
    std::vector<std::uint32_t> sizes;
    std::string entries;
    std::uint64_t last = due.first - 1;
    while (last < due.last && sizes.size() < kEntriesAtOnce) {
      const std::string& next = entry(last + 1);
      if (!sizes.empty() && entries.size() + next.size() > kBytesAtOnce) break;
      sizes.push_back(static_cast<std::uint32_t>(next.size()));
      entries += next;
      ++last;
    }
    send(raft_.append(to, last, now()), std::move(sizes), std::move(entries));
  }
}

// Sends entries that are no longer in memory, by reading them from the log files.
Task<> RaftDriver::send_older(MasterId to, std::uint64_t first) {
  std::shared_ptr<EntryReader>& reader = readers_[to];
  if (!reader) reader = std::make_shared<EntryReader>();
  Result<LogEntries::Piece> piece = co_await parts_.entries.read_after(first - 1, kBytesAtOnce, reader).outcome();
  if (!piece) co_await executor().sleep(100ms);
  reading_.erase(to);
  const raft::Raft::Range due = raft_.due(to);
  if (piece && due.first == first && !due.empty()) {
    const std::uint64_t last = std::min(due.last, first + piece->sizes.size() - 1);
    piece->sizes.resize(last - first + 1);
    std::size_t bytes = 0;
    for (std::uint32_t size : piece->sizes) bytes += size;
    send(raft_.append(to, last, now()), piece->sizes, std::string(piece->payload.view().substr(0, bytes)));
  }
  turn();
}

Task<bus::Done> RaftDriver::hear(bus::GroupMessage message, bus::Caller) {
  if (stopped_ || raft_.alone() || message.from == raft_.self()) co_return bus::Done{};
  if (message.epoch > settings_.epoch) {
    note_epoch(message.epoch, "the master at " + message.address.substr(0, kAddressMax));
    co_return bus::Done{};
  }
  const std::optional<raft::Message> heard = unpacked(message);
  if (!heard) co_await fail(Code::malformed, "master {}: a message with wrong sizes", message.from);
  if (message.epoch < settings_.epoch) {
    // Reply, so that the sender learns of the newer epoch.
    raft::Message answer;
    answer.kind = raft::Message::Kind::vote;
    answer.from = raft_.self();
    answer.to = message.from;
    note_address(message.from, message.address);
    send(answer);
    co_return bus::Done{};
  }
  note_address(message.from, message.address);
  watch_loop();
  measure(*heard);
  followers_.note_servers(message.from, message.servers);
  const DiskFill unless_full = message.nearly_full ? DiskFill::nearly_full : DiskFill::enough;
  followers_.note_fill(message.from, message.full ? DiskFill::full : unless_full);
  if (message.from == raft_.leader()) reserve_needed_ = message.short_of_space;
  if (raft_.members().has(message.from)) memory_mib_[message.from] = message.memory_mib;
  align();
  const auto match = [&] {
    return raft_.progress().contains(message.from) ? raft_.progress().at(message.from).match : 0;
  };
  const std::uint64_t matched = match();
  const raft::Raft::Range taken = raft_.receive(*heard, now());
  if (raft_.leads() && raft_.progress().contains(message.from) && match() < matched) {
    log::error("master_went_back",
               {{"master", address_of(message.from)}, {"had", matched}, {"then", "it is reseeded"}});
    followers_.forget(message.from);
  }
  if (raft_.diverged()) {
    end_with(recovery_error(
        "the logs of the group have diverged: the leader lacks committed entries that this master has. To keep "
        "them, stop the other masters and start this one with --recover-alone; to drop them, empty its directory"));
    co_return bus::Done{};
  }
  if (!taken.empty()) {
    CHECK(taken.first > parts_.recent.last(), "an applied entry is never replaced");
    while (tail_end() >= taken.first && !tail_.empty()) tail_.pop_back();
    std::size_t at = 0;
    for (std::uint64_t index = heard->index + 1; const std::uint32_t size : message.sizes) {
      if (index++ >= taken.first) tail_.emplace_back(message.payload.view().substr(at, size));
      at += size;
    }
  }
  turn();
  if (!raft_.leads() && now() >= ticked_ + busy_tick()) tick();
  co_return bus::Done{};
}

bool RaftDriver::may_apply() const {
  return phase_ == Phase::following && parts_.recent.last() < std::min(raft_.commit(), raft_.durable());
}

Task<> RaftDriver::apply_committed() {
  for (std::size_t count = 0; may_apply() && !stopped_; ++count) {
    const std::uint64_t index = parts_.recent.last() + 1;
    align();
    CHECK(index == tail_begin_ && !tail_.empty(), "entries are applied in order");
    std::string text = std::move(tail_.front());  // it is on the disk, and will be in `recent`
    if (!text.empty()) {
      Result<Op> op = decode_op(Bytes::borrowed(text.data(), text.size()));
      if (!op) {
        tail_.front() = std::move(text);
        callbacks_.fatal(std::move(op).error());
        co_return;
      }
      parts_.state.apply(*op, index);
    }
    parts_.recent.add(index, std::move(text));
    if (count % kApplyAtOnce != kApplyAtOnce - 1) continue;
    align();
    callbacks_.applied();
    co_await executor().sleep(Duration::zero());
  }
  applying_ = false;
  align();
  callbacks_.applied();
  turn();
}

void RaftDriver::note_address(MasterId master, const bus::Address& address) {
  if (master == raft_.self() || !address.contains("://") || address.size() > kAddressMax) return;
  if (addresses_.size() >= kAddressesMax)
    std::erase_if(addresses_, [this](const auto& one) { return !raft_.members().has(one.first); });
  const bus::Address before = std::exchange(addresses_[master], address);
  if (before.empty() || before == address || !raft_.members().has(master)) return;
  Move& move = moves_[master];
  const bool returns = move.from == address && now() - move.at < kTurnsWithin;
  move = {before, now(), returns ? move.returns + 1 : 0};
}

bus::Address RaftDriver::other_address_of(MasterId master) const {
  const auto move = moves_.find(master);
  const bool takes_turns = move != moves_.end() && move->second.returns >= 3 && now() - move->second.at < kTurnsWithin;
  return takes_turns ? move->second.from : bus::Address();
}

Result<> RaftDriver::hand_over(MasterId to) {
  Result<> begun = raft_.hand_over(to, now());
  if (begun) log::info("leadership_handed_over", {{"to", address_of(to)}, {"term", raft_.term()}});
  turn();
  return begun;
}

}  // namespace gfs::master
