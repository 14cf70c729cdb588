// The log replication of Raft.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/mutant.h"
#include "base/probe.h"
#include "master/log/consensus/raft/raft.h"

namespace gfs::master::raft {

namespace {

constexpr std::size_t kFlightsMax = 4;  // unacknowledged messages with entries, per follower

std::int64_t stamp_of(Instant now) { return now.time_since_epoch().count(); }

const Members& members_at(const std::vector<MembersAt>& all, std::uint64_t index) {
  const auto after = std::ranges::upper_bound(all, index, {}, &MembersAt::index);
  return after == all.begin() ? after->members : (after - 1)->members;
}

}  // namespace

void Raft::set_members(std::uint64_t index, Members members) {
  if (index <= members_.back().index) return;
  members_.push_back({index, std::move(members)});
}

void Raft::add(std::uint64_t term, std::uint64_t count, const std::vector<MembersAt>& members) {
  const std::uint64_t before = log_.last();
  log_.append(term, count);
  for (const MembersAt& one : members) {
    if (one.index > before && one.index <= log_.last()) set_members(one.index, one.members);
  }
}

void Raft::cut(std::uint64_t index) {
  CHECK(index >= commit_, "committed entries stay");
  CHECK(index < log_.last() && (!leads() || progress_.empty()), "a leader never drops entries that it has sent");
  log_.cut(index);
  while (members_.size() > 1 && members_.back().index > index) members_.pop_back();
  if (submitted_ > index) truncate_after_ = std::min(truncate_after_.value_or(index), index);
  submitted_ = std::min(submitted_, index);
  durable_ = std::min(durable_, index);
  if (flight_ && !MUTANT("raft_trusts_replaced_write")) flight_->last = std::min(flight_->last, index);
}

Result<std::uint64_t> Raft::propose(std::uint64_t count) {
  if (!leads()) return fail(Code::unavailable, "this master does not lead");
  if (transfer_target_.value != 0) return fail(Code::unavailable, "this master hands the leadership over");
  const std::uint64_t first = log_.last() + 1;
  add(vote_.term, count, {});
  return first;
}

Result<std::uint64_t> Raft::propose(Members members) {
  const bool change_pending = (members_since() > commit_ || !settled()) && !MUTANT("raft_hasty_members");
  if (leads() && change_pending) return fail(Code::conflict, "the change of members before is not committed yet");
  if (voters_changed(this->members(), members) > 1 || members.voters.empty())
    return fail(Code::conflict, "one voter can come or go at a time, and one must stay");
  Result<std::uint64_t> index = propose(1);
  if (!index) return index;
  alone_ = false;
  set_members(*index, std::move(members));
  trusted_since_.reset();
  update_followers();
  return index;
}

Result<> Raft::hand_over(MasterId to, Instant now) {
  if (!leads()) return fail(Code::unavailable, "this master does not lead");
  const auto target = progress_.find(to);
  if (!members().votes(to) || target == progress_.end())
    return fail(Code::invalid_argument, "only another voter can take the leadership over");
  transfer_target_ = to;
  transfer_deadline_ = now + settings_.election_max + slack_.election;
  prompt_transfer_target();
  return {};
}

// Tells the transfer target to campaign. Repeated after each of its replies, because the message may be lost.
void Raft::prompt_transfer_target() {
  const auto target = progress_.find(transfer_target_);
  if (target == progress_.end() || target->second.match < log_.last()) return;
  transfer_sent_ = true;
  out_.push_back(message(Message::Kind::campaign, transfer_target_));
}

std::optional<Raft::Write> Raft::next_write() {
  const bool vote = !alone_ && vote_ != vote_written_;
  if (flight_ || (!vote && !truncate_after_ && submitted_ == log_.last())) return std::nullopt;
  Write write;
  if (vote) write.vote = vote_;
  write.keep = std::exchange(truncate_after_, std::nullopt);
  write.first = submitted_ + 1;
  write.last = submitted_ = log_.last();
  flight_ = Flight{alone_ ? Vote{} : vote_, submitted_};
  return write;
}

void Raft::written(Instant now) {
  CHECK(flight_, "one write at a time");
  durable_ = flight_->last;
  CHECK(vote_.term >= flight_->vote.term, "the term never falls");
  const bool voted = std::exchange(vote_written_, flight_->vote) != flight_->vote;
  flight_.reset();
  if (voted && !leads() && vote_.given.value != 0 && !MUTANT("fixed_election_timeout")) wait_for_election(now);
  if (role_ == Role::candidate && vote_written_ == vote_) {
    votes_[self_] = true;
    count_votes(now);
  }
  if (leads()) return commit_by_majority(now);
  if (ack_pending_) send_ack();
}

std::uint64_t Raft::ack_index() const {
  const std::uint64_t here = MUTANT("raft_answers_before_sync") ? log_.last() : durable_;
  return std::min(here, std::max(matched_, commit_));
}

void Raft::send_ack() {
  if (leader_.value == 0) return;
  Message answer = message(Message::Kind::appended, leader_);
  answer.granted = true;
  answer.index = ack_index();
  answer.stamp = stamp_;
  ack_pending_ = answer.index < matched_;
  out_.push_back(std::move(answer));
}

bool Raft::contradicts_commit(const Message& ask) const {
  const std::uint64_t last = std::min(ask.index + ask.count, commit_);
  if (last < ask.index || last <= log_.base()) return false;
  return log_.term_at(last) != (last == ask.index ? ask.log_term : ask.entries_term);
}

Raft::Range Raft::on_append(const Message& ask, Instant now) {
  const std::uint64_t end = ask.index + ask.count;
  const bool ordered = ask.entries_term >= ask.log_term && ask.entries_term <= ask.term;
  if (ask.count > 0 && !ordered) return {};
  diverged_ = diverged_ || contradicts_commit(ask);
  if (diverged_) return {};
  Message answer = message(Message::Kind::appended, ask.from);
  answer.stamp = ask.stamp;
  answer.at = ask.index;
  const bool joins = ask.index <= commit_ || (log_.has(ask.index) && log_.term_at(ask.index) == ask.log_term);
  if (!joins && !MUTANT("raft_gaps_accepted")) {
    answer.index = log_.last_up_to(ask.index, ask.log_term);
    answer.log_term = log_.term_at(answer.index);
    out_.push_back(std::move(answer));
    return {};
  }
  wanted_.reset();  // another leader may have a longer log
  Range taken;
  // Find the first entry that is missing here or has a conflicting term.
  std::uint64_t first = std::max(ask.index, commit_) + 1;
  while (first <= end && log_.has(first) && log_.term_at(first) == ask.entries_term && !MUTANT("raft_cuts_what_fits"))
    first = log_.end_of_term(first) + 1;
  if (first <= end) {
    // Ignore invalid messages: a gap, a decreasing term, or entries that contradict this leader's earlier entries.
    const bool changed = first <= matched_ && !MUTANT("raft_cuts_what_fits");
    if (first > log_.last() + 1 || log_.term_at(first - 1) > ask.entries_term || changed) return {};
    if (first <= log_.last()) {
      PROBE("a follower dropped entries that were never committed");
      cut(first - 1);
    }
    add(ask.entries_term, end - first + 1, ask.members);
    taken = {first, end};
  }
  matched_ = std::max(matched_, end);
  commit_to(std::min(ask.commit, matched_));
  leader_commit_ = {ask.commit, now};
  answer.granted = true;
  answer.index = ack_index();
  ack_pending_ = answer.index < matched_;
  // New entries are acknowledged only once, when they are durable.
  if (taken.empty() || !ack_pending_) out_.push_back(std::move(answer));
  return taken;
}

void Raft::on_appended(const Message& answer, Instant now) {
  const auto found = progress_.find(answer.from);
  if (!leads() || found == progress_.end() || answer.index > log_.last()) return;
  Progress& follower = found->second;
  follower.heard = std::max(follower.heard, std::min(now, Instant(Duration(answer.stamp))));
  if (!answer.granted) return on_rejected(follower, answer, now);
  if (answer.index > follower.match) follower.matched = now;
  follower.match = std::max(follower.match, answer.index);
  if (follower.state == Progress::State::probing && answer.at + 1 == follower.next)
    follower.state = Progress::State::streaming;
  follower.next = std::max(follower.next, follower.match + 1);
  while (!follower.flights.empty() && follower.flights.front() <= follower.match) follower.flights.pop_front();
  if (follower.state == Progress::State::installing && follower.match >= log_.base()) {
    follower.state = Progress::State::probing;
    follower.next = follower.match + 1;
    beat(answer.from, now);
  }
  commit_by_majority(now);
  if (transfer_target_ == answer.from) prompt_transfer_target();
}

void Raft::on_rejected(Progress& follower, const Message& answer, Instant now) {
  // The follower lacks an entry that it acknowledged before this request was sent: its disk was restored from an image.
  if (answer.at <= follower.match && answer.stamp > stamp_of(follower.matched) && !MUTANT("follower_never_reseeded")) {
    PROBE("a follower went back in time");
    follower.match = 0;
  }
  // Ignore replies to outdated messages.
  if (answer.at <= follower.match || follower.state == Progress::State::installing) return;
  if (follower.state == Progress::State::probing && answer.at + 1 != follower.next) return;
  const std::uint64_t agreed = log_.last_up_to(answer.index, answer.log_term);
  follower.next = std::max(follower.match + 1, std::min(agreed + 1, answer.at));
  follower.flights.clear();
  follower.state = follower.next <= log_.base() ? Progress::State::installing : Progress::State::probing;
  beat(answer.from, now);
}

void Raft::on_install(const Message& ask, Instant now) {
  if (ask.index > commit_ && log_.has(ask.index) && log_.term_at(ask.index) == ask.log_term) {
    // The log already contains that entry, so the checkpoint is not needed.
    matched_ = std::max(matched_, ask.index);
    commit_to(ask.index);
  }
  const bool new_one = ask.index > commit_ && (!wanted_ || wanted_->index < ask.index || wanted_->from != ask.from);
  if (new_one && !ask.members.empty())
    wanted_ = Checkpoint{ask.index, ask.log_term, ask.members.front().members, ask.from};
  leader_heard_at_ = now;
  send_ack();
}

void Raft::installed(const Checkpoint& checkpoint, Instant) {
  CHECK(!flight_, "nothing is written while a checkpoint takes the log's place");
  wanted_.reset();
  log_ = TermLog(checkpoint.index, checkpoint.term);
  members_ = {{checkpoint.index, checkpoint.members}};
  commit_ = matched_ = durable_ = submitted_ = checkpoint_ = checkpoint.index;
  truncate_after_.reset();
  send_ack();
}

void Raft::note_checkpoint(std::uint64_t index, std::uint64_t begin) {
  checkpoint_ = index;
  log_.compact(std::min({begin, index, commit_}));
  while (members_.size() > 1 && members_[1].index <= log_.base()) members_.erase(members_.begin());
  for (auto& [id, follower] : progress_) {
    if (follower.next > log_.base() || MUTANT("raft_sends_compacted")) continue;
    follower.state = Progress::State::installing;
    follower.flights.clear();
  }
}

void Raft::update_followers() {
  for (const std::vector<MasterId>* some : {&members().voters, &members().learners}) {
    for (MasterId id : *some) {
      if (id != self_ && !progress_.contains(id)) progress_[id].next = log_.last();
    }
  }
}

void Raft::commit_to(std::uint64_t index) {
  commit_ = std::max(commit_, index);
  if (wanted_ && wanted_->index <= commit_) wanted_.reset();  // installing it would discard committed entries
}

void Raft::commit_by_majority(Instant now) {
  const std::uint64_t reached = members().reached([&](MasterId voter) {
    if (voter == self_) return MUTANT("raft_leader_counts_early") ? log_.last() : durable_;
    const auto follower = progress_.find(voter);
    return follower == progress_.end() ? 0 : follower->second.match;
  });
  const bool own = log_.term_at(reached) == vote_.term || MUTANT("raft_commits_old_terms");
  if (reached <= commit_ || !own) return;
  const bool members_changed = members_since() > commit_ && members_since() <= reached;
  commit_to(reached);
  if (!members_changed) return;
  beat(now);  // also informs the removed members
  std::erase_if(progress_, [this](const auto& one) { return !members().has(one.first); });
  if (members().votes(self_)) return;
  PROBE("a leader left the group");
  follow(vote_.term, {}, now);
}

void Raft::beat(Instant now) {
  next_beat_ = now + settings_.heartbeat;
  for (const auto& [id, follower] : progress_) beat(id, now);
}

void Raft::beat(MasterId to, Instant now) {
  const Progress& follower = progress_.at(to);
  if (follower.state == Progress::State::installing) {
    Message ask = message(Message::Kind::install, to);
    ask.index = std::max(checkpoint_, log_.base());
    ask.log_term = log_.term_at(ask.index);
    ask.members = {{ask.index, members_at(members_, ask.index)}};
    ask.stamp = stamp_of(now);
    out_.push_back(std::move(ask));
    return;
  }
  Message ask = message(Message::Kind::append, to);
  ask.index = follower.next - 1;
  ask.log_term = log_.term_at(ask.index);
  ask.commit = commit_;
  ask.stamp = stamp_of(now);
  out_.push_back(std::move(ask));
}

Raft::Range Raft::due(MasterId to) const {
  const auto found = progress_.find(to);
  if (!leads() || found == progress_.end()) return {};
  const Progress& follower = found->second;
  // A single master first persists its vote in the write that adds a second member. Send nothing until then: if a crash
  // lost that write, the master would continue in the same term with entries that differ from those it had sent.
  const bool kept = vote_ == vote_written_ || MUTANT("raft_first_companion_early");
  const bool ready = kept && follower.state == Progress::State::streaming && follower.flights.size() < kFlightsMax;
  if (!ready || follower.next > log_.last()) return {};
  return {follower.next, log_.end_of_term(follower.next)};
}

Message Raft::append(MasterId to, std::uint64_t last, Instant now) {
  Progress& follower = progress_.at(to);
  CHECK(!due(to).empty() && last >= follower.next && last <= due(to).last, "only what is due is sent");
  Message ask = message(Message::Kind::append, to);
  ask.index = follower.next - 1;
  ask.log_term = log_.term_at(ask.index);
  ask.count = last - ask.index;
  ask.entries_term = log_.term_at(last);
  ask.commit = commit_;
  ask.stamp = stamp_of(now);
  for (const MembersAt& one : members_) {
    if (one.index > ask.index && one.index <= last) ask.members.push_back(one);
  }
  follower.next = last + 1;
  follower.flights.push_back(last);
  return ask;
}

}  // namespace gfs::master::raft
