// A Raft message. The log entries are carried separately, because the algorithm needs only their indices and terms.
//
// Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "master/state/consensus/members.h"

namespace gfs::master::raft {

struct Message {
  enum class Kind : std::uint8_t {
    ask_vote = 1,  // `index`, `log_term`: the end of the candidate's log
    vote = 2,      // `granted`. In a trial, `at` is 1 if the voter may have forgotten a term (Settings::term_skip)
    append = 3,    // `count` entries of `entries_term` after the entry (`index`, `log_term`); 0: a heartbeat
    appended = 4,  // if `granted`, the log matches and is durable up to `index`. Otherwise entry `at` is missing,
                   // and (`index`, `log_term`) is the last entry that may still match
    install = 5,   // entries were compacted: fetch the checkpoint at (`index`, `log_term`) with `members`
    campaign = 6,  // leadership transfer: start an election immediately
  };

  Kind kind{};
  MasterId from, to;
  std::uint64_t term = 0;  // the sender's term; in a trial, the term of the proposed election
  bool trial = false;      // a pre-vote, which changes no state and cannot depose a leader
  bool handed = false;     // ask_vote: the leader itself asked for this election
  bool granted = false;
  std::uint64_t index = 0, log_term = 0;
  std::uint64_t at = 0;
  std::uint64_t entries_term = 0;
  std::uint64_t count = 0;
  std::uint64_t commit = 0;        // append: the leader's last committed entry
  std::int64_t stamp = 0;          // the leader's clock when it sent this; echoed in replies
  std::vector<MembersAt> members;  // append: the membership changes among its entries; install: one membership

  bool operator==(const Message&) const = default;
};

}  // namespace gfs::master::raft
