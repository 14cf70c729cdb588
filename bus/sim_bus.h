// SimBus: the Bus of a simulated node. SimNetwork: the network between them, in virtual time.
//
// All delays, losses and repeats come from one seed. A host is a name, used for partitions. A SimBus is one process on
// a host, and destroying it ends the process: the nodes that dialled it are notified a little later, and messages on
// the way are lost.
//
// Messages of one connection keep their order, as with TCP, and a repeat comes after the first copy. A late message
// arrives out of order, as if over an earlier connection. A blocked direction loses messages silently. After 6 s of
// silence the dialler closes the connection, as ZeroMQ's heartbeats do.
//
// A paused host answers nothing, and is as silent as a blocked one. But messages sent to it before the sender closed
// the connection are kept, as the kernel does, and arrive when the host continues, however long after.
//
// As on real machines, tcp://127.0.0.1:PORT is another listener on each host, and a node that listens on
// tcp://0.0.0.0:PORT is dialled at tcp://HOST:PORT.
//
// A host with a rate has a slow network card: it carries one message at a time in each direction, of all connections
// together, and the receiver's end can tell how much of it has come (Bus::traffic).
//
// Owned by a test or the simulator; outlives its buses. One thread.
#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/random.h"
#include "base/runtime/sim_executor.h"
#include "bus/bus.h"
#include "bus/security/refusals.h"

namespace gfs::bus {

class SimBus;

class SimNetwork {
 public:
  struct Faults {
    Duration delay_min = 100us;
    Duration delay_max = 400us;
    double slow = 0.001;  // share of messages that take up to 100 ms
    double loss = 0;
    // Share of packets that TCP has to send again, after 200 ms, 400 ms ...; later messages on the connection wait.
    // After 6 s the dialler closes the connection. The packets of a dial are sent again after 1 s.
    double resent = 0;
    double repeat = 0;
    double late = 0;  // share of messages that arrive out of order, up to `late_max` later
    Duration late_max = 10s;
  };
  struct Counters {
    std::uint64_t delivered = 0, lost = 0, blocked = 0, repeated = 0, late = 0;
  };

  SimNetwork(SimExecutor& world, std::uint64_t seed);

  // From the next message on.
  void set_faults(Faults faults) { faults_ = faults; }
  // One direction. Messages on the way still arrive.
  void block(const std::string& from, const std::string& to) { blocked_.emplace(from, to); }
  void unblock(const std::string& from, const std::string& to) { blocked_.erase({from, to}); }
  // Bytes per second into the host, and as many out of it. 0: no limit.
  void set_rate(const std::string& host, std::uint64_t rate) {
    rate == 0 ? void(rates_.erase(host)) : void(rates_[host] = rate);
  }
  // Unblocks everything and removes the faults of set_faults(); delays stay.
  void clear_faults();

  // Stops the processes of the host: no message reaches them until resume(). The caller stops their executors.
  void pause(const std::string& host);
  void resume(const std::string& host);

  // Additional faults for single messages, chosen by their content. An empty function removes them.
  struct Odds {
    double loss = 0;
    double repeat = 0;
    double late = 0;
    Duration delay{};  // added for this message and for all later ones on its connection
  };
  using MessageFaults = std::function<Odds(const std::string& from, const std::string& to, const Frames&)>;
  void set_message_faults(MessageFaults faults) { message_faults_ = std::move(faults); }

  // A hash over time, hosts and content of every delivery and loss: equal for equal seeds.
  std::uint64_t trace_hash() const { return trace_; }
  const Counters& counters() const { return counters_; }

 private:
  friend class SimBus;
  using ProcessId = std::uint64_t;

  struct Subscription {
    ProcessId subscriber = 0;
    Address publisher;
    std::string prefix;
    auto operator<=>(const Subscription&) const = default;
  };
  // One direction of one connection: its messages keep their order.
  struct Lane {
    enum class Kind : std::uint8_t { there, back, data, events };
    ProcessId dialler = 0;
    std::uint64_t link = 0;
    ProcessId listener = 0;
    Kind kind = Kind::there;
    auto operator<=>(const Lane&) const = default;
  };
  struct LaneHash {
    std::size_t operator()(const Lane& lane) const;
  };
  using Arrive = std::function<void(const Lane&, Frames)>;
  // A message on its way.
  struct Delivery {
    Lane lane;
    std::uint32_t from = 0, to = 0;  // host marks
    Frames frames;
    Arrive arrive;
  };
  // Messages and notifications that wait for a paused host.
  struct PausedHost {
    std::deque<std::function<void()>> held;
    std::map<Lane, std::size_t> bytes;
  };

  // What one direction of a connection has carried over slow network cards.
  struct Slow {
    struct Passage {
      Instant begin, end;
      std::size_t size = 0;
    };
    std::deque<Passage> passing;
    std::uint64_t given = 0;
    std::uint64_t passed = 0;  // before those in `passing`
    Instant free{};            // when the last one has passed
    bool asked = false;        // for on_room()
  };

  ProcessId add(SimBus* bus);
  void remove(ProcessId process);
  SimBus* find(ProcessId process) const;  // null: it has ended, or never existed
  // An address that means this machine names its host, too.
  static Address name_on(const std::string& host, const Address& address);
  // The one that a process on `host` reaches at this address.
  SimBus* listener(const std::map<Address, ProcessId>& listeners, const std::string& host,
                   const Address& address) const;
  bool is_blocked(const std::string& from, const std::string& to) const {
    return !blocked_.empty() && blocked_.contains({from, to});
  }
  bool is_cut(const std::string& one, const std::string& other) const {
    return is_blocked(one, other) || is_blocked(other, one);
  }
  bool is_paused(std::uint32_t mark) const { return !paused_.empty() && paused_.contains(mark); }
  // No answer can come now: a direction is blocked, or one of the hosts is paused.
  bool is_silent(const SimBus& one, const std::string& other) const;
  // Runs it now, or when the paused host continues.
  void on_host(std::uint32_t mark, std::function<void()> action);
  Duration delay();
  // The time that sending `packets` again takes, if all must arrive one after the other.
  Duration resends(Duration first, int packets);
  // When a message that is sent now has passed the network cards of both hosts.
  Instant pass(const Lane& lane, const std::string& from, const std::string& to, std::size_t size);
  // How much has passed in this direction until now, parts of messages included.
  std::uint64_t passed(const Lane& lane);
  // Closes the connection after kSilence, as its dialler would.
  void give_up(const Lane& lane);
  // Sends one message, and decides whether it is lost or repeated, and when it arrives. Returns the number of arrivals.
  std::size_t carry(const Lane& lane, const SimBus& from, const SimBus& to, Frames frames, Arrive arrive);
  void deliver(Delivery delivery);
  void trace(std::uint64_t what, const SimBus& from, const SimBus& to, const Frames& frames);
  void mix(std::uint64_t value);

  static constexpr Duration kSilence = 6s;

  SimExecutor& world_;
  Random random_;
  Faults faults_;
  Counters counters_;
  std::uint64_t trace_ = 0xcbf29ce484222325;
  std::uint64_t last_port_ = 40000;
  std::vector<SimBus*> processes_;                        // by ProcessId - 1; null: it has ended
  std::map<Address, ProcessId> control_, data_, events_;  // the listener of each address
  std::set<std::pair<std::string, std::string>> blocked_;
  std::map<std::uint32_t, PausedHost> paused_;  // by host mark
  MessageFaults message_faults_;
  std::unordered_map<Lane, Instant, LaneHash> lanes_;  // last arrival
  std::map<std::string, std::uint64_t> rates_;
  std::map<std::pair<std::string, bool>, Instant> cards_;  // when they are free, by host; true: out of it
  std::map<Lane, Slow> slow_;
  std::set<Subscription> subscriptions_;
};

class SimBus final : public Bus {
 public:
  // `node` is the executor of the same process: both end together.
  SimBus(SimNetwork& network, Executor& node, std::string host, BusLimits limits = {});
  ~SimBus() override;

  void attach(Receiver* receiver) override { receiver_ = receiver; }
  Result<ListenAt> listen(const ListenAt& at) override;
  Result<> send(const Peer& to, Frames frames) override;
  Result<> push(const Address& to, Frames frames) override;
  Duration round_trip() const override { return 2 * network_.faults_.delay_min; }
  Result<> publish(std::string topic, Frames frames) override;
  Result<> subscribe(const Address& publisher, std::string prefix) override;
  Result<> unsubscribe(const Address& publisher, std::string prefix) override;
  void hang_up(const Peer& peer) override;
  bool heard() const override;
  Traffic traffic(const Address& to) const override;
  bool is_alive(const Address& to) const override;
  bool crowded(const Peer& to) override;
  BusCounters counters() const override { return counters_; }
  Ends ends(const Address& to) const override;

  // The machine gets another address, `tcp://ADDRESS:PORT`; at first it is its host's name. Nobody reaches it at the old
  // one any more, and at the new one only where it listens on a wildcard. Connections that it dialled stay.
  void move_to(std::string address);

  // Its connections have this key from now on.
  void use_key(std::shared_ptr<const Identity> identity) { identity_ = std::move(identity); }
  // Instead, as ZmqBus does it: handshakes take round trips, and succeed only if each end accepts the key of the other.
  // The ports beside the usual ones, for a cluster that changes over to keys, are not simulated.
  void use_keys(Keyring& keys);
  std::unique_ptr<Bus> sibling(Keyring& keys, BusLimits limits) override;

  const std::string& host() const { return host_; }

 private:
  friend class SimNetwork;

  // A dialled connection to one process. Its number and our process id make the route that the listener sees.
  struct Link {
    std::uint64_t number = 0;
    SimNetwork::ProcessId target = 0;
    std::string target_host;
    std::size_t on_the_way = 0;
    bool watched = false;  // a silence timer runs
    bool gone = false;     // lost, but this paused process does not know it yet
  };
  // An attempt that will fail: there is no listener, or the connection is blocked.
  struct Dialling {
    std::uint64_t number = 0;
    std::size_t waiting = 0;
    bool waits_for_key = false;     // then it may still succeed, ...
    std::vector<Frames> held = {};  // ... and these are sent
  };

  Result<> check(const Frames& frames) const;
  Result<> count_sent(Result<> sent, std::size_t size);
  Result<> send_dialled(const Address& to, Frames frames);
  Result<> send_routed(const std::string& route, Frames frames);
  Result<> send_pushed(const Address& to, Frames frames);
  // Null if the connection is gone.
  std::pair<const Address, Link>* link_by_number(std::uint64_t link);
  void forget_link(const Address& to);
  // The receiver for a message of this size; null if none is attached.
  Receiver* receiving(std::size_t size);
  // Sends the held messages as soon as the key of the address is known, or cannot be found.
  void wait_for_key(const Address& to);
  // The time that the handshake with this listener takes, and why it fails (nothing: it succeeds).
  std::pair<Duration, std::optional<LinkLoss>> shake_hands(const Address& to, const SimBus& listener);
  // Sets the sender as this process knows it. False: its key is not accepted any more.
  bool identify(Frames& frames) const;
  void refuse_dial(const Address& to, Duration after, LinkLoss why);
  void watch_silence(const Address& to);
  void lose_link(const Address& to, const std::string& reason);
  void on_target_ended(SimNetwork::ProcessId target);
  Result<> claim(std::map<Address, SimNetwork::ProcessId>& listeners, Address& address);

  // Set once.
  SimNetwork& network_;
  Executor& node_;
  const std::string host_;
  const std::uint32_t host_hash_;  // for the trace
  const BusLimits limits_;
  const SimNetwork::ProcessId process_;
  Receiver* receiver_ = nullptr;
  std::shared_ptr<const Identity> identity_;  // null: there are no keys
  Keyring* keys_ = nullptr;
  Refusals refusals_;

  // State.
  std::string address_;  // of the machine
  ListenAt listening_;
  bool listens_ = false;
  std::uint64_t last_link_ = 0;
  std::map<Address, Link> links_;
  std::unordered_map<std::uint64_t, std::pair<const Address, Link>*> links_by_number_;  // links_ by number
  std::map<Address, Dialling> dialling_;
  std::map<Address, std::size_t> pushed_;  // on the way to data addresses
  BusCounters counters_;
};

}  // namespace gfs::bus
