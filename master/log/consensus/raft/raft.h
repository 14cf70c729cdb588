// Raft: the consensus algorithm with which the masters agree on one log, without any I/O. Its inputs are messages, time
// and completed writes. Its outputs are messages, entries to write and the commit index.
//
//   receive(), tick(), propose()   may change what is to be written, sent and committed
//   next_write(), written()        one write at a time: first the vote, then a truncation, then new entries
//   take_messages()                holds messages until the vote is durable, so a crash cannot undo an announced term
//   due(), append()                entries for a follower; the caller adds their bytes
//
// An entry is committed when a majority of the voters has it on disk and its term is the leader's own. A leader begins
// with an empty entry, so that this holds soon.
//
// * A master holds a pre-vote (a trial) before an election, and no master votes while it hears from a leader. A master
//   that returns from a partition therefore cannot depose the leader.
// * A leader steps down if no majority has replied for `election_max`.
// * The owner extends these timeouts on slow disks and links (Slack). That does not affect the lease.
// * No other leader can exist until the lease expires, provided that clock rates differ by at most 1 %.
// * The membership changes by one voter at a time, and a change takes effect as soon as its entry is in the log.
// * A master that has always been alone remains the leader of its term, without an election.
//
// Pure; copies are independent. Owned by RaftDriver.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "base/random.h"
#include "base/result.h"
#include "base/time.h"
#include "master/log/consensus/raft/describe.h"
#include "master/log/consensus/raft/message.h"
#include "master/log/consensus/raft/term_log.h"
#include "master/state/consensus/members.h"

namespace gfs::master::raft {

struct Vote {
  std::uint64_t term = 0;
  MasterId given;  // the candidate voted for in this term; 0: none
  bool operator==(const Vote&) const = default;
};

struct Settings {
  Duration heartbeat = 30ms;
  Duration election_min = 150ms, election_max = 300ms;  // the range of the election timeout
  // A master that has heard no leader since its start may have been restored from an image, and have forgotten a term.
  // An election that needs such a master skips up to this many terms at random, so that two logs do not get different
  // entries with the same term, which could not be told apart.
  std::uint64_t term_skip = 0;
  bool operator==(const Settings&) const = default;
};

// What is added to the times of the settings, from measurements (timing.h).
struct Slack {
  Duration silence{};   // before a follower begins an election
  Duration election{};  // for the messages and syncs of an election or a handover
  Duration quorum{};    // before a leader that no majority answers steps down
};

enum class Role : std::uint8_t { follower, trying, candidate, leader };

// The leader's view of a follower.
struct Progress {
  enum class State : std::uint8_t { streaming, probing, installing };
  State state = State::streaming;
  std::uint64_t match = 0;            // the last entry that is known to match and be durable there
  std::uint64_t next = 1;             // the next entry to send
  std::deque<std::uint64_t> flights;  // the last entry of each unacknowledged message
  Instant heard{};                    // when the leader sent the latest message that the follower has answered
  Instant matched{};                  // the leader's clock when `match` last rose
  bool operator==(const Progress&) const = default;
};

class Raft {
 public:
  // The persistent state at startup.
  struct Kept {
    Vote vote;
    TermLog log;
    std::vector<MembersAt> members;  // the membership at the log's base, followed by later changes
    std::uint64_t commit = 0;        // known to be committed
    bool alone = false;              // it never had another member
  };
  struct Write {
    std::optional<Vote> vote;
    std::optional<std::uint64_t> keep;  // truncate the log after this entry
    std::uint64_t first = 1, last = 0;  // new entries; none if last < first
  };
  struct Range {
    std::uint64_t first = 1, last = 0;
    bool empty() const { return last < first; }
  };
  struct Checkpoint {
    std::uint64_t index = 0, term = 0;
    Members members;
    MasterId from;
    bool operator==(const Checkpoint&) const = default;
  };

  Raft(MasterId self, Kept kept, Settings settings, std::uint64_t seed, Instant now);

  void tick(Instant now);
  // A leader sends heartbeats at its first tick from this time on.
  Instant next_beat() const { return next_beat_; }
  // Returns the range of the message's entries that were added to the log. They replace any entries from that index on.
  Range receive(const Message& message, Instant now);
  // Appends entries, whose contents the caller keeps, and returns the first index. Fails with unavailable if this
  // master is not the leader or is transferring the leadership.
  Result<std::uint64_t> propose(std::uint64_t count);
  // Appends a membership change. Also fails with conflict if the previous change is not committed yet, or if more than
  // one voter would change.
  Result<std::uint64_t> propose(Members members);
  // Transfers the leadership as soon as `to` has caught up. Fails with invalid_argument unless it is another voter.
  Result<> hand_over(MasterId to, Instant now);
  void campaign(bool handed, Instant now);
  // Makes the leader a follower, because its disk is failing or too slow.
  void step_down(Instant now);
  // Reports a broken connection. If `master` is the leader, an election starts soon after its lease must have expired.
  void note_gone(MasterId master);
  void set_slack(Slack slack) { slack_ = slack; }
  // This process did not run for a while, so the silence of others means nothing yet: their messages may be queued.
  void note_stall(Instant now);
  // Called before each tick while this master could not write a log, or must not lead. A silent leader is still
  // forgotten in time, so that clients are not sent to it.
  void abstain(Instant now);

  // Returns nullopt while a write is in progress, or if there is nothing to write.
  std::optional<Write> next_write();
  void written(Instant now);
  std::vector<Message> take_messages();

  // Returns the entries to send to a follower now. They all have the same term.
  Range due(MasterId to) const;
  // Builds the message for the due entries up to `last`.
  Message append(MasterId to, std::uint64_t last, Instant now);

  // Reports a checkpoint at `index`. Followers that lack entries up to `begin` must install it.
  void note_checkpoint(std::uint64_t index, std::uint64_t begin);
  // The checkpoint that this master has to fetch before it can follow.
  const std::optional<Checkpoint>& wanted() const { return wanted_; }
  // Reports that the checkpoint is installed, and that the log now starts after it.
  void installed(const Checkpoint& checkpoint, Instant now);

  MasterId self() const { return self_; }
  Role role() const { return role_; }
  bool leads() const { return role_ == Role::leader; }
  MasterId leader() const { return leader_; }  // 0: not known
  std::uint64_t term() const { return vote_.term; }
  const Vote& vote() const { return vote_; }
  std::uint64_t last() const { return log_.last(); }
  std::uint64_t commit() const { return commit_; }
  std::uint64_t durable() const { return durable_; }
  const TermLog& log() const { return log_; }
  const Members& members() const { return members_.back().members; }
  std::uint64_t members_since() const { return members_.back().index; }
  const std::map<MasterId, Progress>& progress() const { return progress_; }
  bool handing_over() const { return transfer_target_.value != 0; }
  bool alone() const { return alone_; }
  // A leader has other entries than those that are committed here: a majority has lost part of its log.
  bool diverged() const { return diverged_; }
  // The commit index that the leader last announced, and when. The time is Instant{} if there was no announcement.
  struct Known {
    std::uint64_t commit = 0;
    Instant at{};
  };
  const Known& told() const { return leader_commit_; }
  // Whether an entry of this term is committed, so that the commit index covers all acknowledged changes.
  bool settled() const { return alone_ || log_.term_at(commit_) == vote_.term; }
  // Returns the latest time for which a majority has confirmed that this master was the leader.
  Instant confirmed(Instant now) const;
  bool has_lease(Instant now) const;
  // Encodes all state that determines the future behaviour, except time and randomness.
  void describe(const NameOf& name, Numbers& out) const;

 private:
  bool hears_leader(Instant now) const;
  bool may_campaign() const;
  bool yields_to(const Message& ask, Instant now);
  void follow(std::uint64_t term, MasterId leader, Instant now);
  void lead(Instant now);
  void start_pre_vote(Instant now);
  void ask_votes(bool trial, bool handed);
  void count_votes(Instant now);
  void wait_for_leader(Instant now);
  void wait_for_election(Instant now);
  bool contradicts_commit(const Message& append) const;

  void on_ask_vote(const Message& message, Instant now);
  void on_vote(const Message& message, Instant now);
  Range on_append(const Message& message, Instant now);
  void on_appended(const Message& message, Instant now);
  void on_install(const Message& message, Instant now);
  void on_rejected(Progress& follower, const Message& message, Instant now);

  void add(std::uint64_t term, std::uint64_t count, const std::vector<MembersAt>& members);
  void cut(std::uint64_t index);
  void set_members(std::uint64_t index, Members members);
  void update_followers();
  void prompt_transfer_target();
  void commit_by_majority(Instant now);
  void commit_to(std::uint64_t index);
  void beat(Instant now);
  void beat(MasterId to, Instant now);
  // Returns the last index that is durable here and known to match the leader's log.
  std::uint64_t ack_index() const;
  void send_ack();
  Message message(Message::Kind kind, MasterId to) const;

  // Set once.
  MasterId self_;
  Settings settings_;

  // State that must be persisted.
  Vote vote_;
  TermLog log_;
  std::vector<MembersAt> members_;
  bool alone_;

  // State of the disk.
  Vote vote_written_;
  std::uint64_t durable_ = 0;                    // entries up to here are on the disk
  std::uint64_t submitted_ = 0;                  // entries up to here were returned by next_write()
  std::optional<std::uint64_t> truncate_after_;  // the log on disk must be truncated after this entry
  struct Flight {
    Vote vote;
    std::uint64_t last = 0;
    bool operator==(const Flight&) const = default;
  };
  std::optional<Flight> flight_;

  // State: the group.
  Random random_;
  Slack slack_;
  bool diverged_ = false;
  bool may_have_forgotten_ = settings_.term_skip > 0;
  bool skips_terms_ = false;  // applies to the election after the current pre-vote
  Role role_ = Role::follower;
  MasterId leader_;
  std::uint64_t commit_ = 0;
  std::uint64_t matched_ = 0;  // the log matches the current leader's up to here
  bool ack_pending_ = false;   // send an acknowledgement when more entries are durable
  std::int64_t stamp_ = 0;     // of the leader's last message
  Instant leader_heard_at_{};  // initially the start time, because a lease from before a restart may still be valid
  Known leader_commit_;
  Instant election_deadline_{};
  std::map<MasterId, bool> votes_;
  std::vector<Message> out_;
  std::optional<Checkpoint> wanted_;

  // State: as the leader.
  std::map<MasterId, Progress> progress_;
  // The start of the quorum timeout. It is reset when the voters change, and then starts at the next tick.
  std::optional<Instant> trusted_since_;
  Instant next_beat_{};
  MasterId transfer_target_;
  Instant transfer_deadline_{};
  bool transfer_sent_ = false;  // another master was told to campaign in this term, which voids the lease
  std::uint64_t checkpoint_ = 0;
};

}  // namespace gfs::master::raft
