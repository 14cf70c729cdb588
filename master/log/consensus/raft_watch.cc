// RaftDriver: how the members of the group are doing, and what this master concludes from it.
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/log/consensus/raft_driver.h"
#include "master/log/consensus/recovery_error.h"
#include "master/log/consensus/superseded_file.h"

namespace gfs::master {

namespace {

constexpr Duration kStall = 60ms, kLongStall = 250ms;
constexpr Duration kSlowWrite = 500ms;  // a leader whose disk takes longer, and a follower's does not, hands over, ...
constexpr Duration kTransferInterval = 10s;  // ... but not more often than this
constexpr Duration kCountServersEvery = 250ms, kCutOffFor = 3s;

}  // namespace

// ---- measurements

void RaftDriver::watch_loop() {
  const Instant before = std::exchange(ran_, now());
  if (before == Instant{}) return;
  if (now() - before > kLongStall) stalled_ = now();  // no timer is that far ahead
  // A follower's first timer after a heartbeat is close to its election timeout.
  const bool has_slept = !raft_.leads() && tick_due_ - before > kStall;
  const Duration pause = now() - std::max(before, tick_due_ - busy_tick());
  if (pause > (has_slept ? kStall / 2 : kStall) && !MUTANT("fixed_election_timeout")) raft_.note_stall(now());
}

void RaftDriver::update_slack() {
  const std::uint64_t failed = std::max<std::uint64_t>(elections_, 1) - 1;
  if (!MUTANT("fixed_election_timeout")) raft_.set_slack(timing_.slack(failed, now()));
}

// A time in which this process was stopped says nothing about the others.
void RaftDriver::measure(const raft::Message& message) {
  using enum raft::Message::Kind;
  const Instant sent{Duration(message.stamp)};
  if ((message.kind == vote || message.kind == appended) && message.stamp != 0 && sent >= stalled_ && sent <= now())
    timing_.note_round_trip(now() - sent, now());
  if ((message.kind != append && message.kind != install) || message.term < raft_.term()) return;
  const auto [term, before] = std::exchange(leader_heard_, {message.term, now()});
  if (term == message.term && before > stalled_) timing_.note_gap(now() - before, now());
  update_slack();  // for the timeout that this message starts
}

void RaftDriver::watch_progress() {
  followers_.observe();
  followers_.note_fill(raft_.self(), disk_fill());
  if (!raft_.leads()) {
    if (raft_.told().at == Instant{}) return;
    if (!applied_) applied_.emplace(raft_.told().commit, now());
    applied_->observe(parts_.recent.last(), raft_.told().commit, now());
    return;
  }
  applied_.reset();
}

bool RaftDriver::current() const {
  if (raft_.alone()) return true;
  if (raft_.leads()) return leads() && now() - raft_.confirmed(now()) < followers_.answer_window();
  return raft_.leader().value != 0 && now() - raft_.told().at < followers_.lag_max() && applied_ &&
         applied_->reached() && applied_->lag(now()) < followers_.lag_max();
}

// ---- handing over

void RaftDriver::transfer_leadership(MasterId heir) {
  last_transfer_ = now();
  // It may lack entries that are only here: then it cannot take over, and the others elect one of them.
  if (!raft_.hand_over(heir, now())) raft_.step_down(now());
}

void RaftDriver::watch_disk() {
  const MasterId heir = writing_ && raft_.leads() ? followers_.best_heir() : MasterId();
  if (heir.value == 0 || raft_.handing_over()) return;
  if (!overtaken_ && raft_.progress().at(heir).match > raft_.durable()) overtaken_ = now();
  // Where all disks are slow, another leader is no better.
  const Duration took = now() - write_began_;
  if (!overtaken_ || took <= kSlowWrite || took <= 4 * (*overtaken_ - write_began_)) return;
  if (last_transfer_ && now() - *last_transfer_ < kTransferInterval) return;
  PROBE("a leader with a slow disk gave the leadership away");
  log::warn("log_disk_slow", {{"ms", to_ms(took)}, {"then", "another master leads"}});
  transfer_leadership(heir);
}

DiskFill RaftDriver::disk_fill() const {
  if (disk_full_ || parts_.disk_watch.full() || parts_.reserve.spent()) return DiskFill::full;
  return parts_.disk_watch.nearly_full() ? DiskFill::nearly_full : DiskFill::enough;
}

// Without its reserve, a leader accepts only removals.
void RaftDriver::watch_space() {
  if (!leads() || !parts_.reserve.spent() || raft_.handing_over() || !followers_.others_suffice()) return;
  if (!last_transfer_ || now() - *last_transfer_ >= kTransferInterval) transfer_leadership(followers_.best_heir());
}

void RaftDriver::watch_servers() {
  if (now() - servers_counted_ < kCountServersEvery) return;
  servers_counted_ = now();
  witnesses_.forget([this](ServerId server) { return !parts_.state.servers().contains(server); });
  servers_heard_ = witnesses_.heard(now());
  const auto [better, servers] = followers_.hearing_more_than(2 * servers_heard_);
  if (better.value == 0 || !raft_.leads() || MUTANT("unreachable_leader_stays")) return cut_off_since_.reset();
  if (!cut_off_since_) cut_off_since_ = now();
  if (now() - *cut_off_since_ < kCutOffFor + round() || raft_.handing_over()) return;
  if (last_transfer_ && now() - *last_transfer_ < kTransferInterval) return;
  PROBE("a leader that chunkservers cannot reach gave the leadership away");
  log::warn("leader_cut_off", {{"servers_heard", servers_heard_},
                               {"heard_by_follower", servers},
                               {"then", "the master at " + address_of(better) + " leads"}});
  transfer_leadership(better);
}

// ---- witnesses

void RaftDriver::note_witness(ServerId server, const bus::LogPosition& seen) {
  if (raft_.alone() || !parts_.state.servers().contains(server)) return;
  if (seen.epoch > settings_.epoch) note_epoch(seen.epoch, "chunkserver " + server.text());
  witnesses_.note(server, seen, now());
}

void RaftDriver::note_heard(ServerId server) {
  if (!raft_.alone() && parts_.state.servers().contains(server)) witnesses_.note_heard(server, now());
}

void RaftDriver::note_visit(ServerId server, const bus::LogPosition& seen) {
  note_heard(server);
  note_witness(server, seen);
}

Result<> RaftDriver::check_complete(Duration lasting) const {
  const std::optional<Witnesses::Seen> seen = witnesses_.ahead(now() - lasting);
  if (!seen) return {};
  return fail(recovery_error(
      "this master's log lacks entries that chunkserver {} has seen ({}). Was a master's disk restored from an "
      "image? Start the master that has them; if it is lost, stop the others and start one with --recover-alone",
      seen->server, seen->position.text()));
}

void RaftDriver::note_epoch(std::uint64_t epoch, const std::string& witness) {
  if (epoch <= settings_.epoch || stopped_ || MUTANT("group_ignores_newer_epoch")) return;
  PROBE("a master found that its group is superseded");
  stopped_ = true;
  group_.spawn(
      end_superseded(recovery_error("this master is superseded: {} shows that the cluster continued in log epoch {} "
                                    "without it, and it has epoch {}. Empty its directory and let it join again",
                                    witness, epoch, settings_.epoch),
                     epoch));
}

void RaftDriver::note_outgrown() {
  if (std::exchange(stopped_, true)) return;
  group_.spawn(end_superseded(
      recovery_error("this master is superseded: its directory is from before the other masters joined. Was its disk "
                     "restored from an image? Empty its directory and let it join again"),
      settings_.epoch));
}

Task<> RaftDriver::end_superseded(Error why, std::uint64_t epoch) {
  // The witness may be off at the next start.
  const Result<> noted = co_await note_superseded(parts_.disk, why.message, epoch).outcome();
  if (!noted) log::warn("superseded_not_noted", {{"why", noted.error().text()}});
  end_with(std::move(why));
}

void RaftDriver::end_with(Error error) {
  stopped_ = true;
  executor().cancel(end_);
  end_ = executor().after(Duration::zero(), [this, error = std::move(error)] { callbacks_.fatal(error); });
}

}  // namespace gfs::master
