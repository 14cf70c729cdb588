// What the masters of a group say to each other. The entries themselves travel beside the message: the algorithm needs
// only their indices and terms.
//
// Pure.
#pragma once

#include <cstdint>
#include <vector>

#include "master/consensus/raft/members.h"

namespace gfs::master::raft {

struct Message {
  enum class Kind : std::uint8_t {
    ask_vote = 1,  // `index`, `log_term`: the end of the candidate's log
    vote = 2,      // `granted`. In a trial, `at` is 1 if the voter may have forgotten a term (Settings::term_skip)
    append = 3,    // `count` entries of `entries_term` after the entry (`index`, `log_term`); 0: a heartbeat
    appended = 4,  // `granted`: up to `index` the log is the leader's, and durable. Else it has no entry `at`, and ...
                   // ... (`index`, `log_term`) is where both may still agree
    install = 5,   // the log begins later: fetch the checkpoint of the entry (`index`, `log_term`) with `members`
    campaign = 6,  // take over: begin an election at once
  };

  Kind kind{};
  MasterId from, to;
  std::uint64_t term = 0;  // of the sender; of the election that a trial is for
  bool trial = false;      // votes: asked before the election, which would depose a leader. Changes nothing
  bool handed = false;     // ask_vote: the leader itself asked for this election
  bool granted = false;
  std::uint64_t index = 0, log_term = 0;
  std::uint64_t at = 0;
  std::uint64_t entries_term = 0;
  std::uint64_t count = 0;
  std::uint64_t commit = 0;        // append: the leader's last committed entry
  std::int64_t stamp = 0;          // the leader's clock when it sent this; answers repeat it
  std::vector<MembersAt> members;  // append: those among its entries; install: one

  bool operator==(const Message&) const = default;
};

}  // namespace gfs::master::raft
