// Swim: the failure detector of one member, without sockets and without a clock.
//
// Each period it pings one other member, and more often while there is news. If the member does not answer in time,
// helpers ping it too. If they get no answer either, it is *suspect*. All members learn that, the suspect included: it
// refutes the suspicion with a higher incarnation, or it is *dead* when its time is over. (Das, Gupta, Motivala: SWIM,
// 2002.) News travels on pings and acks. Now and then two members compare their tables, and dead members are contacted
// again, so that a cluster joins again after a partition.
//
// A member first doubts its own health (Dadgar, Phillips, Currey: Lifeguard, 2018):
// * The slower it seems to be itself, the longer it waits before it suspects another member (local health).
// * Helpers answer even if the target does not (nack).
// * The more members suspect one, the shorter its time to refute.
// * A suspect learns of the suspicion with the next message it is sent, whatever that is for.
// * After a stall of its own loop a member suspects nobody for that time.
// * A suspect that sent a message meanwhile gets more time, a few times.
//
//   advance(now) when next_wake() has passed, receive(message) for each message; after either take_outgoing() and
//   take_changes().
//
// The status of a member only decides what is tried first, never what is safe. Limited: members, rumours in a message,
// relays, parts of an exchange; what is over a limit is dropped and counted. One thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <variant>
#include <vector>

#include "base/monitoring/latencies.h"
#include "base/random.h"
#include "bus/bus.h"
#include "gossip/member_table.h"
#include "gossip/probe_order.h"
#include "gossip/rumor_queue.h"
#include "gossip/suspicion.h"

namespace gfs::gossip {

using Message = std::variant<bus::Ping, bus::Ack, bus::ProbeFor, bus::Nack, bus::Exchange>;

struct Outgoing {
  bus::Peer to;
  Message message;
};

// The status of a member has changed.
struct Change {
  NodeId node;
  std::optional<MemberStatus> before;  // none: it was unknown
  MemberStatus after = MemberStatus::alive;
  NodeId suspected_by;  // of a suspect
};

class Swim {
 public:
  struct Settings {
    SuspicionTimes suspicion;
    Duration answer = 200ms;        // time for an ack before helpers are asked; longer in bad health, as the period is
    Duration spread = 200ms;        // between two messages that are sent because there is news
    unsigned spread_to = 2;         // members that get such a message each time
    Duration exchange = 5s;         // between two comparisons of tables
    Duration rejoin = 2s;           // between two messages to a dead member or an unknown seed
    Duration forget_after = 3600s;  // dead members, and those that left
    unsigned helpers = 3;           // asked about a silent member
    unsigned health_max = 8;        // the worst
    double retransmit = 8;          // a rumour is sent this many times the log10 of the number of members
    std::size_t rumors_max = 6;     // in a message
    std::size_t fillers = 1;        // records of members without news, in a message with room: they carry the load
    std::size_t members_max = 10000;
    unsigned extensions_max = 3;
  };
  struct Counters {
    std::uint64_t pings = 0, acks = 0, failed = 0;  // of own probes
    std::uint64_t suspected = 0;                    // other members, by this one
    std::uint64_t refuted = 0;                      // suspicions of this member
    std::uint64_t died = 0;                         // suspicions that ran out here
    std::uint64_t stalls = 0;                       // of this process
    std::uint64_t conflicts = 0;                    // messages of another member with this one's id
    std::uint64_t refused = 0;                      // invalid messages and records
    Latencies round_trips;                          // of own probes
  };

  // `self`: node, role, address, rack, program. Its incarnation starts at 1.
  Swim(Random& random, MemberRecord self, Settings settings, Instant now);

  // Addresses to start with. Seeds whose members are not known are contacted again from time to time.
  void set_seeds(std::vector<bus::Address> seeds) { seeds_ = std::move(seeds); }
  // What this member says of itself from now on. A stamp that is not above the last one is raised.
  void set_load(std::uint64_t stamp, std::uint64_t used, std::uint64_t free, std::uint32_t load);
  // Others learn it with the next load.
  void set_address(bus::Address address) { self_.address = std::move(address); }
  // Spreads a master's decision on a member. Its number is at least `number`, and above that of every earlier decision.
  // False: the id is unknown.
  bool announce(NodeId node, Verdict verdict, std::uint64_t number);
  // Pings a member, and asks others to ping it, at once, to get news of it. No answer leads to no suspicion.
  void ask_about(NodeId node);
  // Announces that this member leaves; take_outgoing() has the messages.
  void leave(Instant now);

  void advance(Instant now);
  Instant next_wake() const { return wake_; }
  // `via`: where the answer goes.
  void receive(const Message& message, const bus::Peer& via, Instant now);

  std::vector<Outgoing> take_outgoing() { return std::exchange(outgoing_, {}); }
  std::vector<Change> take_changes() { return std::exchange(changes_, {}); }

  const MemberRecord& self() const { return self_; }
  const MemberTable& table() const { return table_; }
  unsigned health() const { return health_; }  // 0: good
  const Counters& counters() const { return counters_; }

 private:
  struct Probe {
    NodeId target;
    std::uint64_t sequence = 0;
    Instant patience{};  // then helpers are asked
    Instant end{};
    Instant begun{};
    std::set<NodeId> helpers;  // asked about it
    unsigned nacks = 0;
    bool helped = false;
  };
  // A ping that this member sends as a helper.
  struct Relay {
    bus::Peer to;
    NodeId asker, target;
    std::uint64_t sequence = 0;  // the asker's
    Instant nack{}, end{};
  };

  Duration scaled(Duration time) const { return time * (1 + health_); }
  std::size_t members() const { return table_.present() + 1; }
  std::size_t times_sent() const;
  void note_stall(Instant now);
  void set_wake();
  void improve() { health_ -= health_ > 0 ? 1 : 0; }
  void worsen(unsigned by) { health_ = std::min(settings_.health_max, health_ + by); }

  void begin_probe();
  void ask_helpers();
  std::set<NodeId> ask_others(const MemberRecord& target, std::uint64_t sequence);
  void fail_probe();
  void expire_suspicions();
  void expire_relays();
  void exchange_with_random_member();
  void rejoin();
  void spread();
  void ping_random_member();

  // Takes over what the sender says of itself. False: ignore the rest of the message.
  bool accept_sender(const MemberRecord& from, const bus::Believed& you);
  void learn(const MemberRecord& told, bool first_hand);
  void learn_of_self(MemberStatus status, std::uint64_t incarnation);
  MemberRecord as_suspicion(MemberRecord told, NodeId sender) const;
  void forget(const Member& member);
  void note_change(const Member& member, std::optional<MemberStatus> before);
  void suspect(Member& member);
  void set_deadline(Member& member);

  void on(const bus::Ping& ping, const bus::Peer& via);
  void on(const bus::Ack& ack, const bus::Peer& via);
  void on(const bus::ProbeFor& ask, const bus::Peer& via);
  void on(const bus::Nack& nack, const bus::Peer& via);
  void on(const bus::Exchange& exchange, const bus::Peer& via);

  bus::Believed believed(NodeId node) const;
  // Rumours for the receiver, without the `known` ones.
  std::vector<MemberRecord> news(NodeId receiver, const std::set<NodeId>& known = {});
  void send_ping(const bus::Peer& to, NodeId target, std::uint64_t sequence);
  template <class M>
  void send(const bus::Peer& to, NodeId receiver, M message);

  // Set once.
  Random& random_;
  const Settings settings_;
  std::vector<bus::Address> seeds_;

  // State.
  Instant now_;
  MemberRecord self_;
  MemberTable table_;
  ProbeOrder order_;
  RumorQueue rumors_;
  unsigned health_ = 0;
  std::uint64_t last_sequence_ = 0;
  std::optional<Probe> probe_;
  std::map<std::uint64_t, Relay> relays_;
  std::set<std::pair<Instant, NodeId>> deadlines_;  // Member::deadline: end of a suspicion, or time to forget
  Instant next_probe_, next_exchange_, next_rejoin_, next_spread_;
  Instant wake_;
  std::size_t next_filler_ = 0;
  std::vector<Outgoing> outgoing_;
  std::vector<Change> changes_;
  Counters counters_;
};

}  // namespace gfs::gossip
