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
// Each host has a network card (tests/sim/environment/sim_links.h) and a CPU (tests/sim/environment/sim_cpu.h), which have no limits by default.
// tests/sim/environment/sim_stream.h describes how a message passes them.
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
#include "bus/bus.h"
#include "bus/security/refusals.h"
#include "tests/sim/environment/sim_executor.h"
#include "tests/sim/environment/sim_stream.h"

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
  // One direction. Messages that have passed the network cards still arrive, and the other queued messages wait.
  void block(const std::string& from, const std::string& to);
  void unblock(const std::string& from, const std::string& to);
  // Unblocks everything and removes the faults of set_faults(); delays stay.
  void clear_faults();

  // Stops the processes of the host: no message reaches them until resume(). The caller stops their executors.
  void pause(const std::string& host);
  // As pause(), but the host's kernel moves no bytes either.
  void power_off(const std::string& host);
  void resume(const std::string& host);

  // Sets the hardware of the hosts that have not been used yet.
  void set_default_speeds(SimLinks::Speed link, SimCpu::Speed cpu);
  void set_link(const std::string& host, SimLinks::Speed speed) { links_.set_speed(*hardware(host).card, speed); }
  // Bytes per second into the host, and as many out of it. 0: no limit.
  void set_rate(const std::string& host, std::uint64_t rate) {
    set_link(host, {rate, hardware(host).card->speed.queue});
  }
  void set_cpu(const std::string& host, SimCpu::Speed speed) { hardware(host).cpu.set_speed(speed); }
  // Puts `host` on the machine of `owner`: its new connections use that card, and traffic between the two is free.
  void share_link(const std::string& host, const std::string& owner) { hardware(host).card = hardware(owner).card; }
  // The bytes that have passed the host's card, and those that all cards have sent.
  std::uint64_t bytes_sent(const std::string& host) { return hardware(host).card->out.bytes; }
  std::uint64_t bytes_received(const std::string& host) { return hardware(host).card->in.bytes; }
  std::uint64_t bytes_on_wire() const;

  // Additional faults for single messages, chosen by their content. An empty function removes them.
  struct Odds {
    double loss = 0;
    double repeat = 0;
    double late = 0;
    Duration delay{};  // added for this message and for all later ones on its connection
    // If the message is lost, TCP's retransmissions would be lost too. Later messages still arrive, but Bus::traffic()
    // shows no progress on the connection for 6 s.
    bool black_hole = false;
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

  // The two streams of a connection. Only pings come back on a data or event connection.
  struct Connection {
    std::shared_ptr<SimStream> there, back;
    bool established = false;  // both ends have been able to answer
    void close() const;
    bool is_open() const { return there->state() == SimStream::State::open && back->state() == SimStream::State::open; }
    Bus::Traffic traffic(std::uint64_t number, Duration ping) const;
  };

  SimHost& hardware(const std::string& host);
  Connection connect(const SimBus& dialler, const SimBus& listener);
  // Applies blocks, pauses and power failures to a connection, or to those of a host (null: of all hosts).
  void update(Connection& connection) const;
  void update_connections(const SimHost* host);
  SimStream::State state_of(const SimStream& stream) const;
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
  // Closes the connection after kSilence, as its dialler would.
  void give_up(const Lane& lane);
  // Sends one message, and decides whether it is lost or repeated, and when it arrives. Returns the number of arrivals.
  std::size_t carry(const Lane& lane, const Connection& connection, const SimBus& from, const SimBus& to, Frames frames,
                    Arrive arrive);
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
  SimLinks::Speed default_link_;
  SimCpu::Speed default_cpu_;
  std::map<std::string, SimHost> hosts_;
  SimLinks links_;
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
  bool is_own_host(const Address& address) override;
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
    SimNetwork::Connection connection;
    std::size_t on_the_way = 0;
    bool watched = false;  // a silence timer runs
    bool gone = false;     // lost, but this paused process does not know it yet
  };
  // A connection to a data address.
  struct DataLink {
    std::uint64_t number = 0;
    SimNetwork::ProcessId target = 0;
    SimNetwork::Connection connection;
    std::size_t on_the_way = 0;
    std::uint64_t held_bytes = 0;  // they wait for the key of the address
    bool watched = false;          // a silence timer runs
  };
  // An attempt that will fail: there is no listener, or the connection is blocked.
  struct Dialling {
    std::uint64_t number = 0;
    std::size_t waiting = 0;
    bool waits_for_key = false;     // then it may still succeed, ...
    std::vector<Frames> held = {};  // ... and these are sent
    std::uint64_t given = 0;
  };

  Result<> check(const Frames& frames) const;
  // `number` is for a connection that this call creates; 0: the next free number.
  Result<> send_dialled(const Address& to, Frames frames, std::uint64_t number = 0);
  Result<> send_routed(const std::string& route, Frames frames);
  Result<> send_pushed(const Address& to, Frames frames);
  // Returns the connection to this address, which is created if there is none.
  DataLink& data_link_to(const Address& to, const SimBus& target);
  // Null if the connection or its process is gone.
  static DataLink* find_data_link(SimBus* bus, const Address& to, std::uint64_t number);
  void close_data_link(const Address& to);
  // Closes the connection if its peer is silent now and after kSilence.
  void watch_data_link(const Address& to, DataLink& link);
  void for_each_connection(const std::function<void(SimNetwork::ProcessId target, SimNetwork::Connection&)>& visit);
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
  void refuse_dial(const Address& to, std::size_t size, Duration after, LinkLoss why);
  void watch_silence(const Address& to);
  void lose_link(const Address& to, const std::string& reason);
  void on_target_ended(SimNetwork::ProcessId target);
  Result<> claim(std::map<Address, SimNetwork::ProcessId>& listeners, Address& address);

  // Set once.
  SimNetwork& network_;
  Executor& node_;
  const std::string host_;
  const std::uint32_t host_hash_;  // for the trace
  SimHost& hardware_;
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
  std::map<Address, DataLink> data_links_;
  std::map<SimNetwork::ProcessId, SimNetwork::Connection> subscribers_;
  BusCounters counters_;
};

}  // namespace gfs::bus
