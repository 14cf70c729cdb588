// ZmqBus: the Bus of real nodes, on ZeroMQ sockets over tcp, ipc and inproc.
//
//   control   one ROUTER to listen; one DEALER for each dialled peer, with all its calls, matched by id
//   data      one PULL, always drained; one PUSH for each downstream (a PUSH with two peers would alternate)
//   events    one XPUB; one SUB for each publisher
//
// On the wire: [envelope][body] or [envelope][body][payload]; with keys and over inproc also both in one (Form). A
// ROUTER puts the route before them, an event begins with its topic. A message with another number of frames or over a
// limit is dropped, counted and logged with its peer.
//
// The first message to an address dials it (ZmqLink). An unused connection is closed (UnusedLinks). A route
// is the id that our ROUTER gave to a connection; messages of peers that choose their own id are refused.
//
// With keys all connections are CURVE: encrypted, and each end proves its key. A message then says who sent it, and a key
// that is revoked gets nothing any more, also on its open connections. A client on the same machine can exchange its key
// for a token, and then gets the same rights on a Unix socket without encryption.
//
// Names of hosts are looked up here (HostCache), and ZeroMQ gets numbers. A subscription follows its publisher's name
// to another address, and takes the one that control connections to the same host use.
//
// Only listen() may block, for up to 0.1 s if the address is in use. The composition root owns the bus, and destroys it
// outside the bus's callbacks and before the loop.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>

#include "base/random.h"
#include "base/runtime/event_loop.h"
#include "bus/bus.h"
#include "bus/names/host_cache.h"
#include "bus/names/own_hosts.h"
#include "bus/security/keyring.h"
#include "bus/security/refusals.h"
#include "bus/zmq/embedded_sockets.h"
#include "bus/zmq/keys/socket_files.h"
#include "bus/zmq/keys/zap_door.h"
#include "bus/zmq/unused_links.h"
#include "bus/zmq/zmq_link.h"
#include "bus/zmq/zmq_poller.h"
#include "bus/zmq/zmq_receiver.h"

namespace gfs::bus {

class ZmqBus final : public Bus, private ZmqLink::Owner {
 public:
  ZmqBus(EventLoop& loop, Random& random, BusLimits limits = {}, NameService& names = NameService::system());
  ~ZmqBus() override;

  // From now on only the owners of keys connect, and are reached. Before everything else; inproc stays open.
  void use_keys(Keyring& keys);

  void attach(Receiver* receiver) override { receiver_ = receiver; }
  Result<ListenAt> listen(const ListenAt& at) override;
  // At another place, too; one at most. Nothing is left of a failure.
  Result<> listen_too(const ListenAt& at);
  // At one of the places. Also ends the connections that came there.
  void stop_listening(const ListenAt& at);
  Result<> send(const Peer& to, Frames frames) override;
  Result<> push(const Address& to, Frames frames) override;
  void connect_ahead(const Address& to, Port port) override;
  Duration round_trip() const override { return round_trip_; }
  std::optional<Duration> round_trip_to(const Address& to) const override;
  bool is_own_host(const Address& address) override;
  Result<GetLocalSockets::Reply> offer_local_sockets(const Identity& client) override;
  void use_local_sockets(const ListenAt& node, const GetLocalSockets::Reply& offer) override;
  bool uses_local_sockets(const ListenAt& node) const override;
  Result<> publish(std::string topic, Frames frames) override;
  Result<> subscribe(const Address& publisher, std::string prefix) override;
  Result<> unsubscribe(const Address& publisher, std::string prefix) override;
  void hang_up(const Peer& peer) override;
  bool heard() const override { return !subscribed_.empty(); }
  Traffic traffic(const Address& to) const override;
  bool is_alive(const Address& to) const override;
  bool crowded(const Peer& to) override;
  std::string sender_host() const override;
  BusCounters counters() const override { return counters_; }
  ConnectionPool pool() const override;
  Ends ends(const Address& to) const override;
  std::unique_ptr<Bus> sibling(Keyring& keys, BusLimits limits) override;

  // Whether the owner of a known key is connected there, at its control or data address. If not, this node begins to
  // connect, at most every few seconds; nobody is told if that fails.
  bool reaches(const Address& to, bool data);

 private:
  using Links = std::map<Address, std::shared_ptr<ZmqLink>>;
  struct Subscription {
    std::shared_ptr<ZmqReceiver> receiver;
    std::set<std::string> prefixes;
    Address dialled;     // empty: the publisher's name is not known yet
    PublicKey key;       // that answers there
    bool picks = false;  // a prefix is longer than what was subscribed to
    InprocRegistry::ObserverId observer = 0;
    std::shared_ptr<ZmqSocket> handshakes;  // with keys: ZeroMQ gives up after one that has failed
  };

  // Whose connection it is, in a cluster with keys.
  struct Route {
    PublicKey key;
    std::string user;                        // the same, as ZeroMQ says it
    std::shared_ptr<const Identity> sender;  // as the keys said in this generation
    std::uint64_t generation = 0;
    Instant heard{};
    int descriptor = -1;
    std::string peer;    // of the descriptor
    bool joins = false;  // it takes joined frames
  };

  Address locate(const Address& peer) override { return embedded_sockets_.locate(peer); }
  void on_link_up(ZmqLink& link) override;
  void on_link_message(ZmqLink& link, const Parts& parts) override;
  void on_link_down(ZmqLink& link, const LinkLoss& loss) override;

  Result<Address> open_listener(std::shared_ptr<ZmqReceiver>& listener, zmq::socket_type type, const Address& address,
                                const SocketOptions& options, ZmqReceiver::Take take);
  // The sockets that listen, each with its address there.
  std::array<std::pair<std::shared_ptr<ZmqReceiver>*, Address>, 3> listeners(const ListenAt& at);
  // The messages of a listener are from somebody whose key was let in.
  bool guards(const Address& address) const { return keys_ != nullptr && !address.starts_with("inproc://"); }
  // Null: the key is not let in any more.
  std::shared_ptr<const Identity> sender_of(const Parts& parts) const;
  const std::shared_ptr<const Identity>& sender_on(Route& route) const;
  void follow_keys(bool revoked);
  void follow_publishers();
  Result<> watch_handshakes(const Address& publisher, Subscription& subscription, ZmqSocket& socket);
  void close_revoked();
  // Returns false unless the only key for this address is one that an earlier process has seen.
  bool connect_recalled(const Address& to);
  Result<ListenAt> bind_local_sockets();
  void switch_to_local(ZmqLink& link);
  Result<> open_events();
  Address event_address(const Address& publisher);
  void publish_again();
  void on_routed(const Parts& parts);
  void on_pulled(const Parts& parts);
  void on_subscribed(const Parts& parts);
  void on_published(const Address& publisher, const Parts& parts);

  Result<> check_size(const Frames& frames) const;
  Result<> send_back(const std::string& route, const Frames& frames);
  // The link to this address, which is dialled if there is none.
  Result<ZmqLink*> link_to(ZmqLink::Kind kind, const Address& to);
  Result<> send_on_link(ZmqLink::Kind kind, const Address& to, Frames frames);
  Links& links(ZmqLink::Kind kind) { return kind == ZmqLink::Kind::control ? controls_ : pushes_; }

  // The frames from `first` on. False: they are no valid message; it is counted and logged.
  bool take_frames(const Parts& parts, std::size_t first, const Peer& peer, Frames& frames, bool may_join = false);
  void refuse(const Parts& parts, const Peer& peer, std::string_view why);
  Result<> connect_subscription(const Address& publisher, Subscription& subscription);
  Address number_of(const Address& publisher);
  // Nil: it is not known yet.
  PublicKey key_of(const Address& publisher) const;
  void follow_host(const std::string& host);
  bool is_busy(const ZmqLink& link) const;
  void sweep();

  // Set once.
  EventLoop& loop_;
  Random& random_;
  NameService& names_;
  const BusLimits limits_;
  Receiver* receiver_ = nullptr;
  Keyring* keys_ = nullptr;  // the cluster has none
  Keyring::ObserverId key_observer_ = 0;

  // State.
  ListenAt listening_, listening_too_;
  std::unordered_map<std::string, Route> routes_;
  const Parts* routed_ = nullptr;  // the message that the receiver is handling
  std::unique_ptr<ZapDoor> door_, event_door_;
  BusCounters counters_;
  HostCache hosts_;
  OwnHosts own_hosts_;
  EmbeddedSockets embedded_sockets_;
  ZmqPoller poller_;
  std::shared_ptr<ZmqReceiver> router_;
  std::shared_ptr<ZmqReceiver> pull_;
  std::shared_ptr<ZmqReceiver> xpub_;
  Links controls_;
  Links pushes_;
  // A local link until it is connected, and then the link that it has replaced, on which replies may still arrive.
  Links spares_;
  SocketFiles socket_files_;
  std::optional<Result<ListenAt>> local_sockets_;  // bound for the first client that asks
  UnusedLinks unused_{limits_};
  Duration round_trip_{};                                             // the longest of the links
  std::unordered_map<std::string, std::shared_ptr<LentBytes>> lent_;  // large answers on their way, by route
  std::map<Address, Instant> tried_;                                  // by reaches(): not again before this time
  Refusals refusals_;
  std::map<Address, Instant> resting_;  // a dial has just failed: no other one before this time
  std::map<Address, Subscription> subscriptions_;
  std::set<std::string> subscribed_;  // prefixes that have a subscriber here
  TimerId sweep_timer_ = 0;
  std::shared_ptr<bool> alive_;  // for callbacks that other threads posted
};

}  // namespace gfs::bus
