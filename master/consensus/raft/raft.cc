#include "master/consensus/raft/raft.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "base/probe.h"

namespace gfs::master::raft {

namespace {

constexpr Duration kLeaseMargin = 10ms;
// No master is configured to stay loyal for less, so the lease holds also where settings differ.
constexpr Duration kLoyalMin = Settings().election_min;
constexpr std::uint64_t kNumbersEnd = std::uint64_t{1} << 62;  // no group gets there, and sums do not overflow

bool is_sound(const Message& message) {
  for (std::uint64_t number : {message.term, message.index, message.log_term, message.at, message.entries_term,
                               message.count, message.commit}) {
    if (number >= kNumbersEnd) return false;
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
      given_(log_.last()),
      random_(seed),
      commit_(std::clamp(kept.commit, log_.base(), log_.last())),  // it may know of entries that never came here
      heard_(MUTANT("raft_restart_forgets_leader") ? Instant{} : now) {
  CHECK(!members_.empty(), "a master knows the members of its group");
  if (vote_.term < log_.last_term()) vote_ = vote_written_ = {log_.last_term(), {}};
  wait_for_leader(now);
  // Nobody else can lead. A leader that is about to leave the group can, until the change is committed.
  if (members().voters == std::vector{self_} && members_since() <= commit_) patience_ = now;
  if (!alone_) return;
  CHECK(members().lone(self_), "whoever never had another member is alone");
  role_ = Role::leader;
  leader_ = self_;
  vote_.term = std::max<std::uint64_t>(vote_.term, 1);
  vote_.given = self_;
  vote_written_ = {};  // and never, while it is alone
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
  patience_ = now + settings_.election_min + slack_.silence +
              Duration(static_cast<Duration::rep>(random_.unit() * static_cast<double>(spread.count())));
}

void Raft::wait_for_election(Instant now) {
  wait_for_leader(now);
  if (slack_.election > Duration::zero()) patience_ += random_.jitter(2 * slack_.election);
}

void Raft::abstain(Instant now) {
  if (leads() || now < patience_) return;
  follow(vote_.term, {}, now);
  wait_for_leader(now);
}

void Raft::note_stall(Instant now) {
  if (leads()) trusted_since_ = now;
  patience_ = std::max(patience_, now + 2 * settings_.heartbeat);
}

bool Raft::hears_leader(Instant now) const { return leads() || now < heard_ + settings_.election_min; }

void Raft::follow(std::uint64_t term, MasterId leader, Instant now) {
  if (term > vote_.term) {
    vote_ = {term, {}};
    matched_ = 0;
    owes_ = false;
  }
  if (role_ != Role::follower) wait_for_leader(now);
  role_ = Role::follower;
  leader_ = leader;
  progress_.clear();
  votes_.clear();
  heir_ = {};
  handed_ = false;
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
    if (heir_.value != 0 && now >= heir_until_) {
      heir_ = {};
      // It was told to take over, and may still do so: in this term there is no lease any more.
      if (handed_) {
        PROBE("a leader stepped down as its heir did not take over");
        follow(vote_.term, {}, now);
        return;
      }
    }
    if (now >= next_beat_) beat(now);
    return;
  }
  if (now < patience_) return;
  // Its vote has not even left yet; the time counts from the end of that write.
  if (vote_ != vote_written_ && !MUTANT("fixed_election_timeout")) return;
  wait_for_election(now);
  if (stands()) try_election(now);
}

// Whoever has the change that removes it in its log may be the only one with a complete log, until that is committed.
bool Raft::stands() const {
  if (wanted_) return false;
  const bool leaves = members_since() > commit_ && members_.size() > 1 && members_.rbegin()[1].members.votes(self_);
  return members().votes(self_) || leaves;
}

void Raft::try_election(Instant now) {
  if (MUTANT("raft_no_trial")) return campaign(false, now);
  role_ = Role::trying;
  leader_ = {};
  votes_ = {{self_, true}};
  skips_terms_ = may_have_forgotten_;
  ask_votes(true, false);
  count_votes(now);
}

void Raft::campaign(bool handed, Instant now) {
  if (!stands() || leads()) return;
  role_ = Role::candidate;
  leader_ = {};
  const bool skips = std::exchange(skips_terms_, false) && !handed && !MUTANT("forgotten_term_reused");
  vote_ = {vote_.term + 1 + (skips ? random_.below(settings_.term_skip + 1) : 0), self_};
  matched_ = 0;
  owes_ = false;
  votes_.clear();  // its own counts when it is on the disk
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
  heir_ = {};
  handed_ = false;
  progress_.clear();
  add(vote_.term, 1, {});
  update_followers();
  beat(now);
}

// Two that try at the same time would take the votes from each other: the one with the longer log goes on, as the other
// cannot win. If they are equal it is the one with the lower id.
bool Raft::yields_to(const Message& ask, Instant now) {
  const bool equal = std::pair(ask.log_term, ask.index) == std::pair(log_.last_term(), log_.last());
  if (role_ == Role::trying && equal && self_ < ask.from) return false;
  if (role_ == Role::trying) {
    role_ = Role::follower;
    votes_.clear();
  }
  patience_ = std::max(patience_, now + settings_.election_min / 3 + slack_.election);
  return true;
}

void Raft::note_gone(MasterId master) {
  if (role_ != Role::follower || master != leader_ || master.value == 0) return;
  // One after the other.
  const std::vector<MasterId>& voters = members().voters;
  const auto rank = std::ranges::count_if(voters, [&](MasterId one) { return one < self_ && one != master; });
  patience_ = std::min(patience_, heard_ + settings_.election_min + settings_.heartbeat * (1 + 2 * rank) / 3);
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
    // A refusal may have brought it to this term while an earlier leader still has a lease from it.
    const bool loyal = !ask.handed && hears_leader(now) && !MUTANT("raft_loyal_in_one_term_only");
    vote.granted = complete && !loyal && (free || MUTANT("raft_votes_twice"));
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
  if (message.to != self_ || message.from == self_ || alone_ || !is_sound(message)) return {};
  const bool ask = message.kind == ask_vote, leads_there = message.kind == append || message.kind == install;
  // A trial is about a term that has not begun. Its refusal shows the term of whoever refused.
  const bool real = !message.trial || (!ask && !(message.kind == vote && message.granted));
  if (real && message.term > vote_.term) {
    // Whoever left the group cannot depose its leader by an answer.
    if (leads() && !ask && !leads_there && !progress_.contains(message.from)) return {};
    // Whoever hears a leader deposes it only if it asks for that.
    if (ask && !message.handed && hears_leader(now)) return {};
    follow(message.term, leads_there ? message.from : MasterId{}, now);
  }
  if (real && message.term < vote_.term) {
    if (!ask && !leads_there) return {};
    // The sender learns the term, and steps down or tries again.
    out_.push_back(this->message(ask ? vote : appended, message.from));
    return {};
  }
  if (leads_there) {
    if (leads()) return {};
    if (role_ != Role::follower || leader_ != message.from) follow(message.term, message.from, now);
    heard_ = now;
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
  if (handed_ && !MUTANT("raft_lease_after_handover")) return false;
  const Duration length = std::min(settings_.election_min, kLoyalMin) * 100 / 101 - kLeaseMargin;
  return now < confirmed(now) + length * (MUTANT("raft_long_lease") ? 10 : 1);
}

std::vector<Message> Raft::take_messages() {
  if (!alone_ && vote_ != vote_written_ && !MUTANT("raft_vote_not_durable")) return {};
  return std::exchange(out_, {});
}

}  // namespace gfs::master::raft
