#include "master/log/consensus/raft/raft.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::master::raft {

namespace {

constexpr Duration kLeaseMargin = 10ms;
// No master can be configured with a shorter election timeout, so the lease is safe even if their settings differ.
constexpr Duration kElectionTimeoutMin = Settings().election_min;
constexpr std::uint64_t kNumberLimit = std::uint64_t{1} << 62;  // never reached in practice; prevents overflow

bool numbers_in_range(const Message& message) {
  for (std::uint64_t number : {message.term, message.index, message.log_term, message.at, message.entries_term,
                               message.count, message.commit}) {
    if (number >= kNumberLimit) return false;
  }
  return true;
}

}  // namespace

Raft::Raft(MasterId self, Kept kept, Settings settings, std::uint64_t seed, Instant now)
    : self_(self),
      settings_(settings),
      vote_(kept.vote),
      log_(std::move(kept.log)),
      members_(std::move(kept.members)),
      alone_(kept.alone),
      vote_written_(kept.vote),
      durable_(log_.last()),
      submitted_(log_.last()),
      random_(seed),
      commit_(std::clamp(kept.commit, log_.base(), log_.last())),  // the commit index may be beyond the local log
      leader_heard_at_(MUTANT("raft_restart_forgets_leader") ? Instant{} : now) {
  CHECK(!members_.empty(), "a master knows the members of its group");
  if (vote_.term < log_.last_term()) vote_ = vote_written_ = {log_.last_term(), {}};
  wait_for_leader(now);
  // A sole voter can campaign immediately. Until the membership is committed, however, a removed voter may still lead.
  if (members().voters == std::vector{self_} && members_since() <= commit_) election_deadline_ = now;
  if (!alone_) return;
  CHECK(members().lone(self_), "whoever never had another member is alone");
  role_ = Role::leader;
  leader_ = self_;
  vote_.term = std::max<std::uint64_t>(vote_.term, 1);
  vote_.given = self_;
  vote_written_ = {};  // a single master never writes its vote
  commit_ = log_.last();
}

Message Raft::message(Message::Kind kind, MasterId to) const {
  Message out;
  out.kind = kind;
  out.from = self_;
  out.to = to;
  out.term = vote_.term;
  return out;
}

void Raft::wait_for_leader(Instant now) {
  const Duration spread = settings_.election_max - settings_.election_min;
  election_deadline_ = now + settings_.election_min + slack_.silence +
                       Duration(static_cast<Duration::rep>(random_.unit() * static_cast<double>(spread.count())));
}

void Raft::wait_for_election(Instant now) {
  wait_for_leader(now);
  if (slack_.election > Duration::zero()) election_deadline_ += random_.jitter(2 * slack_.election);
}

void Raft::abstain(Instant now) {
  if (leads() || now < election_deadline_) return;
  follow(vote_.term, {}, now);
  wait_for_leader(now);
}

void Raft::note_stall(Instant now) {
  if (leads()) trusted_since_ = now;
  election_deadline_ = std::max(election_deadline_, now + 2 * settings_.heartbeat);
}

bool Raft::hears_leader(Instant now) const { return leads() || now < leader_heard_at_ + settings_.election_min; }

void Raft::follow(std::uint64_t term, MasterId leader, Instant now) {
  if (term > vote_.term) {
    vote_ = {term, {}};
    matched_ = 0;
    ack_pending_ = false;
  }
  if (role_ != Role::follower) wait_for_leader(now);
  role_ = Role::follower;
  leader_ = leader;
  progress_.clear();
  votes_.clear();
  transfer_target_ = {};
  transfer_sent_ = false;
}

void Raft::step_down(Instant now) {
  if (!leads() || alone_) return;
  follow(vote_.term, {}, now);
}

void Raft::tick(Instant now) {
  if (leads()) {
    if (alone_) return;
    if (!trusted_since_) trusted_since_ = now;
    if (now - std::max(confirmed(now), *trusted_since_) > settings_.election_max + slack_.quorum) {
      PROBE("a leader that no majority heard stepped down");
      follow(vote_.term, {}, now);
      return;
    }
    if (transfer_target_.value != 0 && now >= transfer_deadline_) {
      transfer_target_ = {};
      // The target may still start its election, so this leader can never hold a lease again in this term.
      if (transfer_sent_) {
        PROBE("a leader stepped down as its heir did not take over");
        follow(vote_.term, {}, now);
        return;
      }
    }
    if (now >= next_beat_) beat(now);
    return;
  }
  if (now < election_deadline_) return;
  // The vote is not sent until it is durable, so the timeout starts when that write completes.
  if (vote_ != vote_written_ && !MUTANT("fixed_election_timeout")) return;
  wait_for_election(now);
  if (may_campaign()) start_pre_vote(now);
}

// A master may campaign until its own removal is committed, because it may be the only master with a complete log.
bool Raft::may_campaign() const {
  if (wanted_) return false;
  const bool leaves = members_since() > commit_ && members_.size() > 1 && members_.rbegin()[1].members.votes(self_);
  return members().votes(self_) || leaves;
}

void Raft::start_pre_vote(Instant now) {
  if (MUTANT("raft_no_trial")) return campaign(false, now);
  role_ = Role::trying;
  leader_ = {};
  votes_ = {{self_, true}};
  skips_terms_ = may_have_forgotten_;
  ask_votes(true, false);
  count_votes(now);
}

void Raft::campaign(bool handed, Instant now) {
  if (!may_campaign() || leads()) return;
  role_ = Role::candidate;
  leader_ = {};
  const bool skips = std::exchange(skips_terms_, false) && !handed && !MUTANT("forgotten_term_reused");
  vote_ = {vote_.term + 1 + (skips ? random_.below(settings_.term_skip + 1) : 0), self_};
  matched_ = 0;
  ack_pending_ = false;
  votes_.clear();  // its own vote counts once it is durable
  wait_for_election(now);
  ask_votes(false, handed);
}

void Raft::ask_votes(bool trial, bool handed) {
  for (MasterId voter : members().voters) {
    if (voter == self_) continue;
    Message ask = message(Message::Kind::ask_vote, voter);
    ask.term += trial ? 1 : 0;
    ask.trial = trial;
    ask.handed = handed;
    ask.index = log_.last();
    ask.log_term = log_.last_term();
    out_.push_back(std::move(ask));
  }
}

void Raft::count_votes(Instant now) {
  std::size_t granted = 0, refused = 0;
  for (MasterId voter : members().voters) {
    const auto vote = votes_.find(voter);
    if (vote == votes_.end()) continue;
    ++(vote->second ? granted : refused);
  }
  if (granted >= members().majority()) {
    if (role_ == Role::trying) return campaign(false, now);
    return lead(now);
  }
  if (members().voters.size() - refused >= members().majority()) return;
  follow(vote_.term, {}, now);
}

void Raft::lead(Instant now) {
  PROBE("a master was elected");
  role_ = Role::leader;
  leader_ = self_;
  may_have_forgotten_ = false;
  trusted_since_ = now;
  transfer_target_ = {};
  transfer_sent_ = false;
  progress_.clear();
  add(vote_.term, 1, {});
  update_followers();
  beat(now);
}

// Avoids a split vote between two simultaneous pre-votes. The master with the more recent log continues, because the
// other cannot win. With equal logs, the master with the lower id continues.
bool Raft::yields_to(const Message& ask, Instant now) {
  const bool equal = std::pair(ask.log_term, ask.index) == std::pair(log_.last_term(), log_.last());
  if (role_ == Role::trying && equal && self_ < ask.from) return false;
  if (role_ == Role::trying) {
    role_ = Role::follower;
    votes_.clear();
  }
  election_deadline_ = std::max(election_deadline_, now + settings_.election_min / 3 + slack_.election);
  return true;
}

void Raft::note_gone(MasterId master) {
  if (role_ != Role::follower || master != leader_ || master.value == 0) return;
  // Stagger the elections by id, to avoid a split vote.
  const std::vector<MasterId>& voters = members().voters;
  const auto rank = std::ranges::count_if(voters, [&](MasterId one) { return one < self_ && one != master; });
  election_deadline_ = std::min(election_deadline_,
                                leader_heard_at_ + settings_.election_min + settings_.heartbeat * (1 + 2 * rank) / 3);
}

void Raft::on_ask_vote(const Message& ask, Instant now) {
  const bool complete =
      std::pair(ask.log_term, ask.index) >= std::pair(log_.last_term(), log_.last()) || MUTANT("raft_any_log_wins");
  Message vote = message(Message::Kind::vote, ask.from);
  vote.trial = ask.trial;
  vote.stamp = ask.stamp;
  if (ask.trial) {
    vote.granted = complete && ask.term > vote_.term && !hears_leader(now) && yields_to(ask, now);
    if (vote.granted) vote.term = ask.term;
    vote.at = may_have_forgotten_ ? 1 : 0;
  } else {
    const bool free = vote_.given == ask.from || (vote_.given.value == 0 && leader_.value == 0);
    // A rejection may have moved this master to the new term while the previous leader's lease still depends on it.
    const bool leader_alive = !ask.handed && hears_leader(now) && !MUTANT("raft_loyal_in_one_term_only");
    vote.granted = complete && !leader_alive && (free || MUTANT("raft_votes_twice"));
    if (vote.granted) {
      vote_.given = ask.from;
      wait_for_election(now);
    }
  }
  out_.push_back(std::move(vote));
}

void Raft::on_vote(const Message& vote, Instant now) {
  if (role_ != (vote.trial ? Role::trying : Role::candidate)) return;
  if (vote.trial && vote.granted && vote.term != vote_.term + 1) return;
  if (!members().votes(vote.from)) return;
  votes_[vote.from] = vote.granted;
  if (vote.trial && vote.granted && vote.at != 0) skips_terms_ = true;
  count_votes(now);
}

Raft::Range Raft::receive(const Message& message, Instant now) {
  using enum Message::Kind;
  if (message.to != self_ || message.from == self_ || alone_ || !numbers_in_range(message)) return {};
  const bool ask = message.kind == ask_vote, from_leader = message.kind == append || message.kind == install;
  // Pre-vote requests and grants carry a future term. Only a rejection carries the sender's actual term.
  const bool real = !message.trial || (!ask && !(message.kind == vote && message.granted));
  if (real && message.term > vote_.term) {
    // A reply from a removed member must not depose the leader.
    if (leads() && !ask && !from_leader && !progress_.contains(message.from)) return {};
    // While the leader is alive, ignore vote requests unless the leader itself requested the election.
    if (ask && !message.handed && hears_leader(now)) return {};
    follow(message.term, from_leader ? message.from : MasterId{}, now);
  }
  if (real && message.term < vote_.term) {
    if (!ask && !from_leader) return {};
    // The sender learns the term, and steps down or tries again.
    out_.push_back(this->message(ask ? vote : appended, message.from));
    return {};
  }
  if (from_leader) {
    if (leads()) return {};
    if (role_ != Role::follower || leader_ != message.from) follow(message.term, message.from, now);
    leader_heard_at_ = now;
    may_have_forgotten_ = false;
    stamp_ = message.stamp;
    wait_for_leader(now);
  }
  switch (message.kind) {
    case ask_vote:
      on_ask_vote(message, now);
      break;
    case vote:
      on_vote(message, now);
      break;
    case append:
      return on_append(message, now);
    case appended:
      on_appended(message, now);
      break;
    case install:
      on_install(message, now);
      break;
    case campaign:
      if (message.from == leader_) this->campaign(true, now);
      break;
  }
  return {};
}

Instant Raft::confirmed(Instant now) const {
  return members().reached([&](MasterId voter) {
    if (voter == self_) return now;
    const auto follower = progress_.find(voter);
    return follower == progress_.end() ? Instant{} : follower->second.heard;
  });
}

bool Raft::has_lease(Instant now) const {
  if (!leads() || !settled()) return false;
  if (alone_) return true;
  if (transfer_sent_ && !MUTANT("raft_lease_after_handover")) return false;
  const Duration length = std::min(settings_.election_min, kElectionTimeoutMin) * 100 / 101 - kLeaseMargin;
  return now < confirmed(now) + length * (MUTANT("raft_long_lease") ? 10 : 1);
}

std::vector<Message> Raft::take_messages() {
  if (!alone_ && vote_ != vote_written_ && !MUTANT("raft_vote_not_durable")) return {};
  return std::exchange(out_, {});
}

}  // namespace gfs::master::raft
