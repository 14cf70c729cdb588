// Scenarios that are shared by the test of a rule and the test of the mutant that breaks it.
#pragma once

#include "tests/master/log/consensus/raft/group_fixture.h"

namespace gfs::master::raft {

// Figure 8 of the Raft paper: a leader finds an entry of an earlier term on a majority, which another leader may still
// replace. So it must not count as committed. `group`: five masters without clocks.
inline void play_figure_eight(Group& group) {
  const auto has_entries = [](const Message& message) {
    return message.kind == Message::Kind::append && message.count > 0;
  };
  group.campaign(1);
  group.deliver();
  group.loses = [&](const Message& message) { return has_entries(message) && message.to.value != 2; };
  group.propose(1, 10);  // on 1 and 2
  group.deliver();
  group.crash(1);
  group.loses = has_entries;
  group.campaign(5);  // an entry of a later term, on 5 alone
  group.deliver();
  group.crash(5);
  group.start(1);
  group.loses = [&](const Message& message) { return has_entries(message) && message.entries_term > 1; };
  group.campaign(1);
  group.deliver();
  group.campaign(1);
  group.deliver();  // now 10 is on a majority
  group.beat(1);
  group.deliver();
  group.crash(1);
  group.crash(2);
  group.start(5);
  group.loses = nullptr;
  for (int i = 0; i < 3 && !group.raft(5).leads(); ++i) {
    group.campaign(5);
    group.deliver();
  }
}

// While the leader has its lease, `other` begins an election, and `voter` hears of the new term before it is asked.
inline void play_early_vote(Group& group, std::uint64_t voter, std::uint64_t other) {
  group.campaign(other);
  Message refusal;
  refusal.kind = Message::Kind::vote;
  refusal.from = {other};
  refusal.to = {voter};
  refusal.term = group.raft(other).term();
  group.inject(refusal);
  group.run(10ms);
}

// A voter restarts again and again, while one master is cut off from the leader. True if the leader stays.
inline bool play_forgetful_voter(Group& group) {
  group.run(1s);
  const std::uint64_t leader = group.leader(), voter = leader % 3 + 1, apart = voter % 3 + 1;
  group.cut(leader, apart);
  for (int i = 0; i < 100; ++i) {
    group.run(15ms);
    group.crash(voter);
    group.start(voter);
  }
  return group.leader() == leader;
}

// A master is cut off, and returns. True if the leader stays.
inline bool play_return(Group& group) {
  group.run(1s);
  const std::uint64_t leader = group.leader(), term = group.raft(leader).term();
  group.isolate(leader % 3 + 1);
  group.run(2s);
  group.connect();
  group.run(1s);
  return group.leader() == leader && group.raft(leader).term() == term;
}

}  // namespace gfs::master::raft
