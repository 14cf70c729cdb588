// RaftDriver: how the members of the group are doing, and what this master concludes from it.
#include <algorithm>
#include <utility>

#include "base/log.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/consensus/raft_driver.h"
#include "master/consensus/recovery_error.h"
#include "master/consensus/superseded_file.h"

namespace gfs::master {

namespace {

constexpr Duration kAnswerWindow = 1s, kLagWindow = 3s, kLearnerWindow = 10s;
constexpr Duration kStall = 60ms, kLongStall = 250ms;
constexpr Duration kSlowWrite = 500ms;  // a leader whose disk takes longer, and a follower's does not, hands over, ...
constexpr Duration kGiveAwayEvery = 10s;  // ... but not more often than this
constexpr Duration kCountServersEvery = 250ms, kCutOffFor = 3s;

}  // namespace

// ---- measurements

void RaftDriver::watch_loop() {
  const Duration pause = ran_ == Instant{} ? Duration::zero() : now() - ran_;
  ran_ = now();
  if (pause > kLongStall) stalled_ = now();
  if (pause > kStall && !MUTANT("fixed_election_timeout")) raft_.note_stall(now());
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
}

void RaftDriver::watch_progress() {
  if (!raft_.leads()) {
    followers_.clear();
    if (raft_.told().at == Instant{}) return;
    if (!applied_) applied_.emplace(raft_.told().commit, now());
    applied_->observe(parts_.recent.last(), raft_.told().commit, now());
    return;
  }
  applied_.reset();
  std::erase_if(followers_, [this](const auto& one) { return !raft_.progress().contains(one.first); });
  for (const auto& [id, progress] : raft_.progress()) {
    CatchUp& log = followers_.try_emplace(id, Follower{{raft_.last(), now()}}).first->second.log;
    log.observe(progress.match, raft_.last(), now());
  }
}

Duration RaftDriver::lag_max() const { return kLagWindow + 2 * round(); }

// ---- the other masters

bool RaftDriver::answers(MasterId master) const {
  if (master == raft_.self()) return true;
  const auto follower = raft_.progress().find(master);
  return follower != raft_.progress().end() &&
         now() - follower->second.heard < kAnswerWindow + timing_.round_trip(now());
}

bool RaftDriver::keeps_up(MasterId master) const {
  const auto follower = followers_.find(master);
  if (follower == followers_.end() || MUTANT("lagging_follower_is_spare")) return answers(master);
  // One that has not taken a single entry from this leader may have been stuck for long.
  return answers(master) &&
         follower->second.log.lag(now()) < (follower->second.log.reached() ? lag_max() : kAnswerWindow + round());
}

bool RaftDriver::caught_up(MasterId master) const {
  const auto follower = followers_.find(master);
  return follower != followers_.end() && follower->second.log.reached() && keeps_up(master);
}

bool RaftDriver::any_lagging() const {
  return std::ranges::any_of(followers_, [this](const auto& one) {
    if (raft_.members().votes(one.first)) return answers(one.first) && !keeps_up(one.first);
    return one.second.log.lag(now()) > kLearnerWindow + lag_max();
  });
}

std::size_t RaftDriver::useful(MasterId without) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(raft_.members().voters, [&](MasterId one) { return one != without && keeps_up(one); }));
}

std::size_t RaftDriver::spare() const {
  const std::size_t up = useful(), needed = raft_.members().majority();
  return up > needed ? up - needed : 0;
}

MasterId RaftDriver::best_heir() const {
  MasterId best;
  std::uint64_t match = 0;
  for (const auto& [id, follower] : raft_.progress()) {
    const bool heard = now() - follower.heard < settings_.raft.election_max + timing_.round_trip(now());
    if (!raft_.members().votes(id) || !heard || !keeps_up(id) || (best.value != 0 && follower.match <= match)) continue;
    best = id;
    match = follower.match;
  }
  return best;
}

bool RaftDriver::current() const {
  if (raft_.alone()) return true;
  if (raft_.leads()) return leads() && now() - raft_.confirmed(now()) < kAnswerWindow + timing_.round_trip(now());
  return raft_.leader().value != 0 && now() - raft_.told().at < lag_max() && applied_ && applied_->reached() &&
         applied_->lag(now()) < lag_max();
}

// ---- handing over

void RaftDriver::give_away(MasterId heir) {
  gave_away_ = now();
  // It may lack entries that are only here: then it cannot take over, and the others elect one of them.
  if (!raft_.hand_over(heir, now())) raft_.step_down(now());
}

void RaftDriver::watch_disk() {
  const MasterId heir = writing_ && raft_.leads() ? best_heir() : MasterId();
  if (heir.value == 0 || raft_.handing_over()) return;
  if (!overtaken_ && raft_.progress().at(heir).match > raft_.durable()) overtaken_ = now();
  // Where all disks are slow, another leader is no better.
  const Duration took = now() - write_began_;
  if (!overtaken_ || took <= kSlowWrite || took <= 4 * (*overtaken_ - write_began_)) return;
  if (gave_away_ && now() - *gave_away_ < kGiveAwayEvery) return;
  PROBE("a leader with a slow disk gave the leadership away");
  log::warn("log_disk_slow", {{"ms", to_ms(took)}, {"then", "another master leads"}});
  give_away(heir);
}

void RaftDriver::watch_servers() {
  if (now() - servers_counted_ < kCountServersEvery) return;
  servers_counted_ = now();
  witnesses_.forget([this](ServerId server) { return !parts_.state.servers().contains(server); });
  servers_heard_ = witnesses_.heard(now());
  const auto better = std::ranges::find_if(followers_, [this](const auto& one) {
    return one.second.servers > 2 * servers_heard_ && raft_.members().votes(one.first) && caught_up(one.first);
  });
  if (better == followers_.end() || !raft_.leads() || MUTANT("unreachable_leader_stays")) return cut_off_since_.reset();
  if (!cut_off_since_) cut_off_since_ = now();
  if (now() - *cut_off_since_ < kCutOffFor + round() || raft_.handing_over()) return;
  if (gave_away_ && now() - *gave_away_ < kGiveAwayEvery) return;
  PROBE("a leader that chunkservers cannot reach gave the leadership away");
  log::warn("leader_cut_off", {{"servers_heard", servers_heard_},
                               {"heard_by_follower", better->second.servers},
                               {"then", "the master at " + address_of(better->first) + " leads"}});
  give_away(better->first);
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
  group_.spawn(end_superseded(
      recovery_error(
          "this master is superseded: {} shows that the cluster went on in log epoch {} without it, and it has "
          "epoch {}. Empty its directory and let it join again",
          witness, epoch, settings_.epoch),
      epoch));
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
