// NodeBus: the Bus of a daemon. It combines a plain and an encrypted ZmqBus, so that a running cluster can enable keys.
//
//                    plain connections        connections with keys
//   no keys          regular ports
//   migrating        regular ports            side ports (regular + 5)
//   keys required                             regular ports
//
// The keyring determines the phase. During the migration, messages to a peer use the encrypted bus if that peer accepts
// this node's key, and the plain bus otherwise. A node that restarts during the migration requires keys on both sets of
// ports until it learns the current phase.
//
// Owned by the composition root, like a ZmqBus.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "bus/zmq/zmq_bus.h"

namespace gfs::bus {

class NodeBus final : public Bus {
 public:
  NodeBus(EventLoop& loop, Random& random, Keyring& keys, BusLimits limits = {});
  ~NodeBus() override;

  void attach(Receiver* receiver) override { receiver_ = receiver; }
  Result<ListenAt> listen(const ListenAt& at) override;
  Result<> send(const Peer& to, Frames frames) override;
  Result<> push(const Address& to, Frames frames) override;
  void connect_ahead(const Address& to, Port port) override;
  Duration round_trip() const override;
  std::optional<Duration> round_trip_to(const Address& to) const override;
  Result<GetLocalSockets::Reply> offer_local_sockets(const Identity& client) override {
    return keyed().offer_local_sockets(client);
  }
  Result<> publish(std::string topic, Frames frames) override;
  Result<> subscribe(const Address& publisher, std::string prefix) override;
  Result<> unsubscribe(const Address& publisher, std::string prefix) override;
  void hang_up(const Peer& peer) override;
  bool heard() const override;
  Traffic traffic(const Address& to) const override;
  bool crowded(const Peer& to) override;
  std::string sender_host() const override;
  BusCounters counters() const override;
  ConnectionPool pool() const override;
  Ends ends(const Address& to) const override;
  std::unique_ptr<Bus> sibling(Keyring& keys, BusLimits limits) override { return keyed().sibling(keys, limits); }

 private:
  // Receives from one of the two buses, and forwards to the receiver of the NodeBus.
  struct Forwarder final : Receiver {
    Forwarder(NodeBus& owner_of, bool keyed_of) : owner(owner_of), keyed(keyed_of) {}
    void on_message(const Peer& from, Frames frames) override;
    void on_data(Frames frames) override;
    void on_event(const Address& publisher, std::string topic, Frames frames) override;
    void on_link_lost(const Peer& peer, const LinkLoss& loss) override;
    void on_room(const Peer& peer) override;

    NodeBus& owner;
    const bool keyed;
  };

  // Records which bus carries outgoing messages to an address during the migration.
  struct BusChoice {
    bool keyed = false;
    Instant last_plain_send{};  // when a message last used the plain bus
    // Whether a reply may still be outstanding on the plain bus.
    bool may_await_plain_reply(Instant now) const;
  };

  void follow_keys();
  Result<> update_listeners();
  void close_plain_bus();
  ZmqBus& plain();
  ZmqBus& keyed();
  ZmqBus& choose_bus(const Address& to, bool data);
  const ZmqBus& current_bus(const Address& to) const;
  // Returns the bus of an incoming connection, or null if that bus is closed. Removes the tag from the peer's route.
  ZmqBus* reply_bus(Peer& peer);
  ZmqBus& event_bus() { return keys_.used() && !keys_.beside() ? keyed() : plain(); }

  // Set once.
  EventLoop& loop_;
  Random& random_;
  Keyring& keys_;
  const BusLimits limits_;
  Receiver* receiver_ = nullptr;
  Keyring::ObserverId observer_ = 0;

  // State.
  std::optional<ListenAt> ports_;  // the regular ports
  bool plain_listens_ = false;
  bool keyed_listens_ = false, side_ports_bound_ = false;  // on the regular ports and on the side ports
  std::map<Address, BusChoice> choices_;
  std::set<std::pair<Address, std::string>> subscribed_;
  BusCounters closed_counters_;  // the totals of plain buses that have been closed
  TimerId retry_timer_ = 0;
  Forwarder plain_forwarder_{*this, false}, keyed_forwarder_{*this, true};
  std::optional<ZmqBus> plain_, keyed_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace gfs::bus
