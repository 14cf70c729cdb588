// Bus: the interface of one node to the message bus, with three kinds of conversations and what each may lose.
//
//   send      control: requests, replies, orders, casts   DEALER dials a ROUTER; both ends may send requests
//   push      pipeline: bulk data, one way                PUSH -> PULL; may lose messages silently
//   publish   notices to subscribers                      XPUB -> SUB; drops messages for slow subscribers
//
// bus/endpoint.h builds typed calls with deadlines on send().
//
// There are two: ZmqBus (bus/zmq/zmq_bus.h: real sockets) and SimBus (tests/sim/environment/sim_bus.h: virtual time, seeded faults).
// tests/bus/bus_contract_test.cc tests the promises below on both.
//
// Delivery promises
// * A message arrives whole (all its frames) or not at all, and is never altered. One ZeroMQ connection keeps the order
//   of messages. SimBus can also repeat and reorder them, if its faults say so.
// * send() queues a message and never blocks. Only an answer shows that it arrived. When a dialled connection fails or
//   breaks, on_link_lost() is called once, and all messages without an answer are lost (never_connected: certainly not
//   delivered; else unknown). A message is never kept for a later connection.
// * A dialled node does not notice a lost connection until it sends on it (unreachable).
// * push() and publish() promise nothing after they return ok.
// * A slow connection is no lost one: as long as bytes of a message move, however large it is, the connection stays.
//
// Limits: the bus checks queue lengths, frame sizes and frame counts. A message that exceeds them is refused when sent
// (overloaded, too_large), and dropped, counted and logged with its peer when received.
//
// Thread: the executor's, callbacks included. Callbacks never run inside send/push/publish.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/result.h"
#include "base/time.h"
#include "bus/messages/client/local_sockets.h"
#include "bus/messages/types.h"

namespace gfs::bus {

struct Identity;
class Keyring;

// One message. The envelope describes the body. Chunk data travels in the payload and is never packed.
struct Frames {
  Bytes envelope;
  Bytes body;
  Bytes payload;
  // Who sent a received message, by its connection's key. Null: there are no keys.
  std::shared_ptr<const Identity> sender = {};
  std::size_t size() const { return envelope.size() + body.size() + payload.size(); }
};

// The other end of a control message: an address that this node dials, or a connection that a peer made to it (a
// route). A route is opaque and valid for one connection: a peer that reconnects has a new one.
struct Peer {
  Address address;
  std::string route;
  // The sender of a request: it uses the public protocol, as its replies must. This does not distinguish two peers.
  bool is_public = false;

  static Peer at(Address address) { return {std::move(address), {}}; }
  static Peer on(std::string route) { return {{}, std::move(route)}; }
  bool dialled() const { return !address.empty(); }
  bool empty() const { return address.empty() && route.empty(); }
  bool operator==(const Peer& other) const { return address == other.address && route == other.route; }
  std::strong_ordering operator<=>(const Peer& other) const {
    return address != other.address ? address <=> other.address : route <=> other.route;
  }
  // For logs: the address, or the route in hex.
  std::string text() const;
};

struct LinkLoss {
  bool never_connected = false;  // no message since the last loss has left this process
  std::string reason;            // "connection refused", ...
  Cause cause = Cause::unknown;
};

// Where a node listens; empty ones are not opened. Real addresses may say port 0 ("tcp://127.0.0.1:0").
struct ListenAt {
  Address control;
  Address data;
  Address events;
};

struct BusLimits {
  std::size_t frame_max = (1u << 20) + (64u << 10);  // body or payload of one message
  std::size_t envelope_max = 4096;
  std::size_t queue_max = 10000;      // control messages waiting per peer
  std::size_t data_queue_max = 4096;  // fragments waiting per downstream, with at most 64 * frame_max bytes
  std::size_t event_queue_max = 65536;
  Duration unused = 10min;             // a dialled connection without use for this long is closed
  std::size_t connections_max = 2048;  // dialled ones for control, and as many for data
  Duration handshake = 10s;            // the longest that a handshake may take
  // Takes the place of `unused`, except for an address that was dialled again within `unused` of being closed.
  Duration unused_at_first = Duration::max();
  Duration ping_dialled = 2s;   // between pings on a dialled connection
  Duration ping_accepted = 2s;  // the same for an accepted control connection
};

// invalid_argument: it cannot be the setting handshake_timeout.
Result<> check_handshake_timeout(Duration timeout);

struct BusCounters {
  std::uint64_t sent = 0, received = 0, bytes_sent = 0, bytes_received = 0;
  std::uint64_t refused = 0;        // received messages over a limit or with a wrong frame count
  std::uint64_t undeliverable = 0;  // sends that found no peer or a full queue
  std::uint64_t connections = 0;    // dialled connections made since the start

  // Counts an attempt to send, and passes its result on.
  Result<> count_sent(Result<> result, std::size_t size) {
    if (result) {
      ++sent;
      bytes_sent += size;
    } else if (result.error().code == Code::unreachable || result.error().code == Code::overloaded) {
      ++undeliverable;
    }
    return result;
  }
};

// The connections that a node has dialled and that are open now.
struct ConnectionPool {
  struct Part {
    std::size_t open = 0;
    std::size_t waiting = 0;  // messages that their sockets have not taken yet
  };
  Part control, data;
  std::size_t open_max = 0;  // of each
};

class Bus {
 public:
  class Receiver {
   public:
    virtual ~Receiver() = default;
    virtual void on_message(const Peer& from, Frames frames) = 0;
    virtual void on_data(Frames frames) = 0;
    virtual void on_event(const Address& publisher, std::string topic, Frames frames) = 0;
    virtual void on_link_lost(const Peer& peer, const LinkLoss& loss) = 0;
    // Once after crowded() was true: the large messages for this peer have left, or were lost.
    virtual void on_room(const Peer&) {}
    // While this is true, the connection does not count as unused.
    virtual bool awaits_reply(const Peer&) const { return false; }
  };

  virtual ~Bus() = default;

  // Once, before anything else; the receiver outlives the bus or detaches with nullptr.
  virtual void attach(Receiver* receiver) = 0;

  // Returns the addresses really bound (ports filled in). in_use (with the address), invalid_argument.
  virtual Result<ListenAt> listen(const ListenAt& at) = 0;

  // unreachable (a route whose peer is gone), overloaded, too_large, invalid_argument (an address that cannot be
  // dialled).
  virtual Result<> send(const Peer& to, Frames frames) = 0;

  // To a node's data address. overloaded: the queue is full, also while the connection is being made.
  virtual Result<> push(const Address& to, Frames frames) = 0;

  // Begins to connect to an address that will probably be used soon, so that the handshake overlaps with other work.
  // This is only a hint, and a failure is not reported.
  enum class Port : std::uint8_t { control, data };
  virtual void connect_ahead(const Address&, Port) {}
  // The round-trip time to the most distant peer that this node is connected to; zero if it is not known.
  virtual Duration round_trip() const { return {}; }
  // The same for the control connection to one address; nothing until its handshake has ended.
  virtual std::optional<Duration> round_trip_to(const Address&) const { return std::nullopt; }
  // The best estimate of that, also without a connection.
  Duration distance(const Address& to) const { return round_trip_to(to).value_or(round_trip()); }

  // Whether the host in this address is one of this machine's network interfaces, as far as is known without waiting.
  virtual bool is_own_host(const Address&) { return false; }

  // Lets the owner of this key connect without encryption, from this machine. Errors: as for GetLocalSockets.
  virtual Result<GetLocalSockets::Reply> offer_local_sockets(const Identity&) {
    return fail(Code::refused, "this node has no local sockets");
  }
  // Dials the sockets that the node at these addresses has offered. Messages take them once they are connected, and may
  // overtake earlier ones then. A failure is not reported.
  virtual void use_local_sockets(const ListenAt&, const GetLocalSockets::Reply&) {}
  virtual bool uses_local_sockets(const ListenAt&) const { return false; }

  // Topics are matched by prefix.
  virtual Result<> publish(std::string topic, Frames frames) = 0;
  // Whether there is any subscriber. Without one, events need not be built.
  virtual bool heard() const = 0;
  virtual Result<> subscribe(const Address& publisher, std::string prefix) = 0;
  virtual Result<> unsubscribe(const Address& publisher, std::string prefix) = 0;

  // Closes a dialled connection. Requests without an answer are lost silently. The bus itself closes unused
  // connections.
  virtual void hang_up(const Peer& peer) = 0;

  // What moves on the connection to an address that this node dials, parts of messages included. The counts only rise,
  // until there is another connection.
  struct Traffic {
    std::uint64_t link = 0;     // the connection's number; 0: there is none
    std::uint64_t given = 0;    // taken by send() or push()
    std::uint64_t waiting = 0;  // of these, not yet received by the other end
    std::uint64_t left = 0;     // received by the other end
    std::uint64_t come = 0;     // received from there
    Duration quiet{};           // since something came

    static constexpr std::uint64_t kProgress = 1024;  // fewer bytes may be only the connection's pings
    // Whether some of the bytes that had been given at an earlier time have not arrived yet.
    bool still_holds(const Traffic& earlier) const {
      return link != 0 && link == earlier.link && waiting > given - earlier.given;
    }
  };
  virtual Traffic traffic(const Address&) const { return {}; }
  // Whether the control connection to this address answers its pings in time. False if that is not known.
  virtual bool is_alive(const Address&) const { return false; }
  // Whether large messages for a peer that dialled this node still wait here. Whoever keeps back the next one until
  // on_room() can still withdraw it.
  virtual bool crowded(const Peer&) { return false; }

  // Another bus of this process, which uses other keys. Null: this kind of bus has no keys.
  virtual std::unique_ptr<Bus> sibling(Keyring&, BusLimits) { return nullptr; }

  virtual BusCounters counters() const = 0;
  virtual ConnectionPool pool() const { return {}; }

  // The machines at both ends of the connection to an address that this node dials: "10.0.0.5", "fd00::5". Empty: there
  // is no connection now, or it is not over tcp.
  struct Ends {
    std::string here, there;
  };
  virtual Ends ends(const Address&) const { return {}; }
  // While Receiver::on_message() runs: the machine of the peer that has dialled this node. Empty: not known.
  virtual std::string sender_host() const { return {}; }
};

}  // namespace gfs::bus
