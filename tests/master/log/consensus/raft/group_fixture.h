// Group: some masters in virtual time, with disks that power cuts interrupt and a network that loses, repeats, delays and
// reorders messages. After each step the invariants are checked (tests/raft_check/invariants.h).
//
// There are two ways to use it. run() advances time, so leaders send heartbeats and followers time out. deliver() does
// everything that needs no time. With kNoClocks, a live leader does not block votes, and campaign() selects the leader.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/random.h"
#include "tests/raft_check/node.h"

namespace gfs::master::raft {

inline constexpr Settings kNoClocks{.heartbeat = 0ms, .election_min = 0ms, .election_max = 0ms};

inline Members members_of(std::vector<std::uint64_t> voters, std::vector<std::uint64_t> learners = {}) {
  Members out;
  for (std::uint64_t id : voters) out.voters.push_back({id});
  for (std::uint64_t id : learners) out.learners.push_back({id});
  return out;
}

class Group {
 public:
  struct Faults {
    double lost = 0, repeated = 0, late = 0;
    Duration delay = 1ms, late_by = 400ms;
    Duration write = 1ms;  // at most
  };
  struct Clock {
    double speed = 1;
    Duration ahead = 1h;
  };

  // Creates the masters 1 to `voters`. A group of one starts as a single master.
  explicit Group(std::size_t voters, Settings settings = {}, std::uint64_t seed = 1);

  // Adds a master with an empty disk, which is not a member yet.
  void create(std::uint64_t id);
  void set_clock(std::uint64_t id, Clock clock) { seats_.at(id).clock = clock; }
  Faults faults;
  std::function<bool(const Message&)> loses;  // selects the messages to drop

  void run(Duration time);
  void deliver();
  void campaign(std::uint64_t id);
  void beat(std::uint64_t id);
  // Gives the index, or 0 if it was refused.
  std::uint64_t propose(std::uint64_t id, std::uint64_t value);
  std::uint64_t propose(std::uint64_t id, const Members& members);
  bool hand_over(std::uint64_t from, std::uint64_t to);
  void compact(std::uint64_t id, std::uint64_t trailing = 0);
  void step_down(std::uint64_t id);

  // `parts` is the number of parts of the write in progress that survive.
  void crash(std::uint64_t id, std::size_t parts = 0);
  void start(std::uint64_t id, std::uint64_t commit = 0);
  // While it is stuck a disk finishes no write.
  void stick(std::uint64_t id, bool stuck = true) { seats_.at(id).stuck = stuck; }
  void finish_write(std::uint64_t id);

  void cut(std::uint64_t a, std::uint64_t b);
  void isolate(std::uint64_t id);
  void connect() { cuts_.clear(); }
  // Delivers an arbitrary message immediately.
  void inject(const Message& message);
  // Takes the messages that wait for this master out of the network.
  std::vector<Packet> take_packets(std::uint64_t to);
  void put_packet(const Packet& packet) { receive(packet); }

  Node& operator[](std::uint64_t id) { return seats_.at(id).node; }
  const Raft& raft(std::uint64_t id) const { return seats_.at(id).node.raft(); }
  // Returns the leader of the latest term, or 0.
  std::uint64_t leader() const;
  // Terms of its entries, or their values: "1 1 2".
  std::string terms(std::uint64_t id) const;
  std::string values(std::uint64_t id) const;
  bool has(std::uint64_t id) const { return seats_.contains(id); }
  std::vector<std::uint64_t> ids() const;
  // A line for each master.
  std::string show() const;
  Instant local(std::uint64_t id) const;
  Duration now() const { return now_; }
  Random& random() { return random_; }
  const std::string& wrong() const { return wrong_; }
  const Invariants& invariants() const { return invariants_; }

 private:
  struct Seat {
    Node node;
    Clock clock;
    std::optional<Duration> written;  // when the write in progress completes
    bool stuck = false;
  };

  bool is_cut(MasterId a, MasterId b) const;
  void receive(const Packet& packet);
  void after(Seat& seat, bool quiet = false);
  void check();
  Duration up_to(Duration most);

  const Settings settings_;
  Random random_;
  Duration now_{};
  std::map<std::uint64_t, Seat> seats_;
  std::multimap<Duration, Packet> network_;  // by arrival
  std::set<std::pair<std::uint64_t, std::uint64_t>> cuts_;
  Invariants invariants_;
  std::string wrong_;
};

// A group whose test fails if an invariant does not hold.
class SoundGroup : public Group {
 public:
  using Group::Group;
  SoundGroup(const SoundGroup&) = delete;
  SoundGroup& operator=(const SoundGroup&) = delete;
  ~SoundGroup() { EXPECT_EQ(wrong(), ""); }
};

}  // namespace gfs::master::raft
