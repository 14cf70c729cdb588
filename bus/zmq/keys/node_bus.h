// NodeBus: the Bus of a daemon, whose cluster may begin to use keys while it runs.
//
//                    everybody is let in      owners of keys are
//   no keys          at the node's own ports
//   changing over    at its own ports         five ports beside them
//   keys                                      at its own ports
//
// It follows the keyring. A connection goes over to keys when the other end has taken this node's key: until then, and
// whenever it does not, messages take the open way. A node that was stopped meanwhile takes keys at both places, and lets
// in nobody else, until it has heard how things are.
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
  Result<> publish(std::string topic, Frames frames) override;
  Result<> subscribe(const Address& publisher, std::string prefix) override;
  Result<> unsubscribe(const Address& publisher, std::string prefix) override;
  void hang_up(const Peer& peer) override;
  bool heard() const override;
  Traffic traffic(const Address& to) const override;
  bool crowded(const Peer& to) override;
  BusCounters counters() const override;
  ConnectionPool pool() const override;
  Ends ends(const Address& to) const override;
  std::unique_ptr<Bus> sibling(Keyring& keys, BusLimits limits) override { return keyed().sibling(keys, limits); }

 private:
  // What one of the two hears.
  struct Side final : Receiver {
    Side(NodeBus& owner_of, bool keyed_of) : owner(owner_of), keyed(keyed_of) {}
    void on_message(const Peer& from, Frames frames) override;
    void on_data(Frames frames) override;
    void on_event(const Address& publisher, std::string topic, Frames frames) override;
    void on_link_lost(const Peer& peer, const LinkLoss& loss) override;
    void on_room(const Peer& peer) override;

    NodeBus& owner;
    const bool keyed;
  };

  // While the cluster changes over: how messages get to an address that this node dials.
  struct Way {
    bool keyed = false;
    Instant open_at{};  // when the last one took the open way
    // An answer to one of them may be missing.
    bool waits(Instant now) const;
  };

  void follow_keys();
  Result<> open_doors();
  void shut_open_way();
  ZmqBus& open();
  ZmqBus& keyed();
  ZmqBus& way_to(const Address& to, bool data);
  const ZmqBus& way_now(const Address& to) const;
  // The bus of a peer's connection, and the peer as that bus knows it. Null: it is gone.
  ZmqBus* way_back(Peer& peer);
  ZmqBus& way_to_events() { return keys_.used() && !keys_.beside() ? keyed() : open(); }

  // Set once.
  EventLoop& loop_;
  Random& random_;
  Keyring& keys_;
  const BusLimits limits_;
  Receiver* receiver_ = nullptr;
  Keyring::ObserverId observer_ = 0;

  // State.
  std::optional<ListenAt> at_;  // the own ports
  bool open_listens_ = false;
  bool keyed_listens_ = false, keyed_beside_ = false;  // at the own ports, and beside them
  std::map<Address, Way> ways_;
  std::set<std::pair<Address, std::string>> subscribed_;
  BusCounters earlier_;  // of an open way that is shut
  TimerId again_ = 0;
  Side open_side_{*this, false}, keyed_side_{*this, true};
  std::optional<ZmqBus> open_, keyed_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace gfs::bus
