// ZmqLink: one connection that this node dialled, from its first message until it is refused, breaks or is closed.
//
//   resting ──► dialling ──► connected          resting: an attempt has just failed, the next one waits a little
//                   └────────────┴──► closed    closed is final: the next message makes a new link
//
// The rule: a message is never kept for a later connection. ZeroMQ itself would queue messages and reconnect, even to
// another process at the same address. So messages wait in our own queue until the handshake has succeeded, and the
// socket is closed when its connection breaks. A socket monitor reports what happens to the connection; inproc has no
// such events, see InprocRegistry.
//
// Over tcp it watches the bytes of the connection: as long as some come, or large frames leave, however slowly, the peer
// is alive. After a ping interval and kPongWait without any it is lost.
//
// Owned by ZmqBus; the loop's thread.
#pragma once

#include <algorithm>
#include <deque>
#include <optional>

#include "bus/bus.h"
#include "bus/security/keyring.h"
#include "bus/zmq/inproc_registry.h"
#include "bus/zmq/lent_bytes.h"
#include "bus/zmq/zmq_dialler.h"
#include "bus/zmq/zmq_poller.h"
#include "bus/zmq/zmq_socket.h"

namespace gfs::bus {

// The limit for ZeroMQ's own queues of pushed fragments. They count messages of any size, so they must be short.
inline std::size_t fragments_in_socket(const BusLimits& limits) {
  return std::min<std::size_t>(limits.data_queue_max, 16);
}

class ZmqLink final : public ZmqPoller::Source, private ZmqDialler::Owner {
 public:
  enum class Kind { control, data };  // DEALER, PUSH

  class Owner {
   public:
    // Returns the address at which this process reaches a peer.
    virtual Address locate(const Address& peer) = 0;
    virtual void on_link_up(ZmqLink& link) = 0;
    virtual void on_link_message(ZmqLink& link, const Parts& parts) = 0;
    // Once. The link is closed; the owner drops it.
    virtual void on_link_down(ZmqLink& link, const LinkLoss& loss) = 0;

   protected:
    ~Owner() = default;
  };

  // `keys`: null: the cluster has none. `local`: dials this socket instead of `address`; the owner of `peer` offered it.
  ZmqLink(ZmqPoller& poller, HostCache& hosts, Owner& owner, Kind kind, Address address, const BusLimits& limits,
          Keyring* keys = nullptr, LocalSocket local = {}, PublicKey peer = {});
  ~ZmqLink() override { close(); }

  // Dials, now or at `not_before`. overloaded: this process is out of sockets.
  Result<> start(Instant not_before);
  // Connects to a key that no list has confirmed yet. The link carries no messages until confirm() has succeeded.
  Result<> start_unconfirmed(const PublicKey& peer);
  bool is_confirmed() const { return confirmed_; }
  bool confirm();
  // overloaded: the queue is full.
  Result<> send(Frames frames);
  // Does not call the owner.
  void close();

  Kind kind() const { return kind_; }
  const Address& address() const { return address_; }
  bool is_local() const { return !local_.address.empty(); }
  bool waiting() const { return !queue_.empty(); }
  std::size_t queued() const { return queue_.size(); }
  bool is_connected() const { return state_ == State::connected; }
  Instant last_used() const { return last_used_; }
  // Whether anything was sent on it.
  bool used() const { return given_ > 0; }
  const Bus::Ends& ends() const { return ends_; }
  Bus::Traffic traffic() const;
  // As in Bus.
  bool is_alive() const;
  // The shortest one that the kernel has measured; zero if the link is not connected over tcp.
  Duration round_trip() const { return round_trip_; }

  // Whose key answers; nil: there are no keys.
  const PublicKey& peer() const { return peer_; }
  void revoked() { lose(false, "its key was revoked"); }
  // The peer joins frames, and takes them so.
  void note_joined() { joins_ = true; }

  bool handle(std::size_t budget) override;

 private:
  enum class State { resting, dialling, connected, losing, closed };

  Result<> dial();
  Result<> dial_with_next_key();
  Result<> dial_inproc();
  Result<> connect_to(const Address& address) override;
  void on_not_dialled(LinkLoss why) override;
  bool handshake_moves() override;
  LinkLoss closed_early() const;
  Result<> open_socket();
  void close_sockets();
  void connected();
  void flush();
  Sent pass_on(const Frames& frames);
  void look_for_life();
  void measure_round_trip();
  bool more_to_do();
  void read_events();
  void on_event(int event, int value);
  LinkLoss refusal(int event, int value) const;
  void lose(bool never_connected, std::string reason, Cause cause = Cause::unknown);
  void set_timer(Instant when, void (ZmqLink::*what)());
  void on_rest_over();
  void on_not_bound();
  std::size_t queue_max() const;
  Duration silence_max() const { return limits_.ping_dialled + kPongWait; }

  ZmqPoller& poller_;
  Owner& owner_;
  const Kind kind_;
  const Address address_;
  const Address located_;  // the same for this process
  const BusLimits limits_;
  const LocalSocket local_;

  State state_ = State::resting;
  bool events_waiting_ = false;  // the monitor's descriptor had an edge
  Bus::Ends ends_;               // once connected over IP
  Keyring* const keys_;
  PublicKey peer_;
  bool joins_ = false;
  std::vector<PublicKey> others_;  // that may answer instead
  bool confirmed_ = true;
  bool beside_ = false;              // it dials the port for keys beside the other one, ...
  std::optional<LinkLoss> why_not_;  // ... or, if that has failed for this reason, the port itself, or the other way
  Address dialled_;
  Instant reached_at_;                // when the transport was connected
  std::uint64_t handshake_come_ = 0;  // bytes, at the last call of handshake_moves()
  Instant last_used_;
  Instant last_heard_{};
  const std::uint64_t number_;      // of all connections of the process
  int descriptor_ = -1;             // of the tcp connection; ZeroMQ's
  std::uint64_t given_ = 0;         // bytes that send() took
  std::uint64_t come_ = 0;          // bytes of whole messages
  std::uint64_t left_at_look_ = 0;  // by look_for_life()
  bool was_sending_ = false;        // at that look
  Instant next_look_;
  Duration round_trip_{};
  Instant next_measurement_{};
  std::shared_ptr<LentBytes> lent_;
  std::deque<Frames> queue_;
  std::size_t queued_bytes_ = 0;
  TimerId timer_ = 0;
  InprocRegistry::ObserverId observer_ = 0;
  ZmqDialler dialler_;
  ZmqSocket socket_;
  ZmqSocket monitor_;
};

// CURVE encrypts each frame by itself, which costs as much as the rest of a small message. So with keys, a control message
// without a payload is one frame once both ends know that: size of the envelope u16, envelope, body. A node that dials
// offers it with an empty third frame, which a simple client does not send. Over inproc both ends are gfs,
// so they always join: each frame is memory that one thread allocates and another one frees.
enum class Form : std::uint8_t { apart, offers, joined };

// Sends a message: [before] envelope body [payload]. An empty payload is no frame.
Sent send_frames(ZmqSocket& socket, const Frames& frames, const Bytes* before = nullptr, Form form = Form::apart);
// False: these are not the bytes of a joined frame.
bool split_frame(const Bytes& joined, Frames& frames);

}  // namespace gfs::bus
