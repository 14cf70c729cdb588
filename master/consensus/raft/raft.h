// Raft: how the masters of a group agree on one log. The algorithm alone: messages, time and finished writes go in;
// messages, entries to write and the committed index come out.
//
//   receive(), tick(), propose()   may change what is to be written, sent and committed
//   next_write(), written()        one write at a time: first the vote, then what is cut off, then new entries
//   take_messages()                waits for the vote's write: nobody hears of a term that a power cut could undo
//   due(), append()                entries for a follower; the caller adds their bytes
//
// An entry is committed when a majority of the voters has it on disk and its term is the leader's own. A leader begins
// with an empty entry, so that this holds soon.
//
// * A master asks on trial before it stands for election, and nobody votes against a leader that he has just heard. So
//   a master that was cut off deposes nobody when it returns.
// * A leader that no majority has answered for `election_max` steps down.
// * The owner lengthens these times on slow disks and links (Slack). The lease does not depend on that.
// * The lease: until it ends no other leader can exist, by clocks that differ in speed by at most 1 %.
// * Members change one voter at a time, and count from the moment at which the entry is in the log.
// * A master that never had another member stays leader in its term, without an election.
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
#include "master/consensus/raft/describe.h"
#include "master/consensus/raft/members.h"
#include "master/consensus/raft/message.h"
#include "master/consensus/raft/term_log.h"

namespace gfs::master::raft {

struct Vote {
  std::uint64_t term = 0;
  MasterId given;  // 0: nobody got it in this term
  bool operator==(const Vote&) const = default;
};

struct Settings {
  Duration heartbeat = 30ms;
  Duration election_min = 150ms, election_max = 300ms;  // without a word from the leader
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

// What a master knows of a follower.
struct Progress {
  enum class State : std::uint8_t { streaming, probing, installing };
  State state = State::streaming;
  std::uint64_t match = 0;            // its log is the leader's up to here, on its disk
  std::uint64_t next = 1;             // the next entry for it
  std::deque<std::uint64_t> flights;  // last entries of messages without an answer
  Instant heard{};                    // the leader's clock when it sent what the follower answered last
  Instant matched{};                  // the leader's clock when `match` last rose
  bool operator==(const Progress&) const = default;
};

class Raft {
 public:
  // What was on the disk at the start.
  struct Kept {
    Vote vote;
    TermLog log;
    std::vector<MembersAt> members;  // the last one up to the log's base, and those of later entries
    std::uint64_t commit = 0;        // known to be committed
    bool alone = false;              // it never had another member
  };
  struct Write {
    std::optional<Vote> vote;
    std::optional<std::uint64_t> keep;  // entries after this one go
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
  // Returns the entries of the message that are new in this log; older entries from there on are gone.
  Range receive(const Message& message, Instant now);
  // Adds entries, whose bytes the caller has; returns the first. unavailable: this is no leader, or it hands over.
  Result<std::uint64_t> propose(std::uint64_t count);
  // The next entry sets the members. unavailable; conflict: the change before is not committed yet, or this one changes
  // more than one voter.
  Result<std::uint64_t> propose(Members members);
  // Takes back the last entries, which could not be written. Only a master without other members can do that.
  void withdraw(std::uint64_t last);
  // Hands the leadership over as soon as that voter has everything. invalid_argument: it is none.
  Result<> hand_over(MasterId to, Instant now);
  void campaign(bool handed, Instant now);
  // Becomes follower: its disk fails, or is too slow.
  void step_down(Instant now);
  // The connection to this master broke: if it leads, nobody has to wait for it longer than its lease may last.
  void note_gone(MasterId master);
  void set_slack(Slack slack) { slack_ = slack; }
  // This process did not run for a while, so the silence of others means nothing yet: their messages may be queued.
  void note_stall(Instant now);
  // Called before each tick while this master could not write a log, or must not lead. A silent leader is still
  // forgotten in time, so that clients are not sent to it.
  void abstain(Instant now);

  // Nothing while a write is under way, or if there is nothing to write.
  std::optional<Write> next_write();
  void written(Instant now);
  std::vector<Message> take_messages();

  // The entries that the follower should get now: all of one term.
  Range due(MasterId to) const;
  // The message for them, up to `last`.
  Message append(MasterId to, std::uint64_t last, Instant now);

  // There is a checkpoint of this entry. Followers that lack entries up to `begin` get it.
  void note_checkpoint(std::uint64_t index, std::uint64_t begin);
  // The checkpoint that this master has to fetch before it can follow.
  const std::optional<Checkpoint>& wanted() const { return wanted_; }
  // It is here, and the log begins after it.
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
  bool handing_over() const { return heir_.value != 0; }
  bool alone() const { return alone_; }
  // A leader has other entries than those that are committed here: a majority has lost part of its log.
  bool diverged() const { return diverged_; }
  // What this master heard last of how far its leader had committed, and when. Never: Instant{}.
  struct Known {
    std::uint64_t commit = 0;
    Instant at{};
  };
  const Known& told() const { return told_; }
  // An entry of this term is committed: everything that was acknowledged before is known.
  bool settled() const { return alone_ || log_.term_at(commit_) == vote_.term; }
  // At that time this was the leader: a majority has confirmed it since.
  Instant confirmed(Instant now) const;
  bool has_lease(Instant now) const;
  // All that decides what it will do, besides time and chance.
  void describe(const NameOf& name, Numbers& out) const;

 private:
  bool hears_leader(Instant now) const;
  bool stands() const;
  bool yields_to(const Message& ask, Instant now);
  void follow(std::uint64_t term, MasterId leader, Instant now);
  void lead(Instant now);
  void try_election(Instant now);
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
  void call_heir();
  void commit_by_majority(Instant now);
  void commit_to(std::uint64_t index);
  void beat(Instant now);
  void beat(MasterId to, Instant now);
  // The entries that are certainly those of the leader, and on this disk.
  std::uint64_t sure() const;
  void tell_sure();
  Message message(Message::Kind kind, MasterId to) const;

  // Set once.
  MasterId self_;
  Settings settings_;

  // State: what must be on the disk.
  Vote vote_;
  TermLog log_;
  std::vector<MembersAt> members_;
  bool alone_;

  // State: what is there.
  Vote vote_written_;
  std::uint64_t durable_ = 0;         // entries up to here are on the disk
  std::uint64_t given_ = 0;           // and those up to here were given to it
  std::optional<std::uint64_t> cut_;  // what lies behind this entry there must go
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
  bool skips_terms_ = false;  // in the election that is being tried
  Role role_ = Role::follower;
  MasterId leader_;
  std::uint64_t commit_ = 0;
  std::uint64_t matched_ = 0;  // the log is that of the leader of this term up to here
  bool owes_ = false;          // the leader is to hear when more of it is on the disk
  std::int64_t stamp_ = 0;     // of the leader's last message
  Instant heard_{};            // the leader, or the start: what was heard before that is forgotten
  Known told_;
  Instant patience_{};  // then there is an election
  std::map<MasterId, bool> votes_;
  std::vector<Message> out_;
  std::optional<Checkpoint> wanted_;

  // State: as the leader.
  std::map<MasterId, Progress> progress_;
  // Since then a majority has to answer. Nothing: since the next tick, as there are new voters.
  std::optional<Instant> trusted_since_;
  Instant next_beat_{};
  MasterId heir_;
  Instant heir_until_{};
  bool handed_ = false;  // in this term another one was told to take over: the lease is worth nothing
  std::uint64_t checkpoint_ = 0;
};

}  // namespace gfs::master::raft
