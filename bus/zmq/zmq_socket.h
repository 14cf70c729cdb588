// ZmqSocket: one ZeroMQ socket on the event loop. It has our options, never blocks, and its frames are Bytes.
//
// It stands on cppzmq (zmq::socket_t, zmq::message_t) and adds the loop's edge-triggered descriptor, the limits, and
// Results: cppzmq throws, nothing here does.
//
// Received frames are not copied: the Bytes keep the ZeroMQ message alive. Sent Bytes from 8 KiB on are not copied
// either: ZeroMQ's I/O thread drops its reference when they have left. Smaller ones are copied, which is cheaper.
//
// Owned by ZmqLink or ZmqReceiver; the loop's thread.
#pragma once

#include <array>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <zmq.hpp>

#include "base/runtime/event_loop.h"
#include "bus/bus.h"
#include "bus/security/key.h"

namespace gfs::bus {

// The frames of one message. Frames after the fourth are read and thrown away, but counted.
class Parts {
 public:
  std::size_t count() const { return count_; }
  std::size_t size() const { return frames_[0].size() + frames_[1].size() + frames_[2].size() + frames_[3].size(); }
  const Bytes& operator[](std::size_t i) const { return frames_[i]; }
  // The remote host as ZeroMQ knows it, for logs; may be empty.
  std::string from() const { return property("Peer-Address"); }
  // The key that the door let in, as text; empty: there was no door.
  std::string user() const { return property("User-Id"); }
  // Of the connection that it came over; -1: not known. ZeroMQ's: it may be another one's by now.
  int descriptor() const;

 private:
  friend class ZmqSocket;
  struct Message;
  std::string property(const char* name) const;
  std::shared_ptr<Message> message_;
  std::array<Bytes, 4> frames_;
  std::size_t count_ = 0;
};

// A silent connection is pinged, and closed if nothing at all comes: the peer lost power, or a firewall forgot the
// connection, and neither is ever reported. Calls on it then end as lost_link.
//
// The limit is not shorter, because a process may stand still for 5 s (a disk, a swap, a debugger) right before its next
// ping, and then go on as before. A lost link would make the outcome of all its requests unknown, and the peer would
// still carry out what the kernel had buffered for it. Nobody waits for this limit: gossip and heartbeats find a dead
// server in a second or two.
//
// ZeroMQ counts only whole frames as life. Where frames are large and the network may be slow, it gets kFrameTime;
// silence is then found by the dialling side, which looks at bytes (ZmqLink), and by the kernel, if the peer's kernel
// has gone, too.
inline constexpr Duration kPingEvery = BusLimits().ping_dialled;
inline constexpr Duration kPongWait = 6s;
inline constexpr Duration kSilenceMax = kPingEvery + kPongWait;  // from the last sign of life to the end
inline constexpr Duration kFrameTime = 5min;

struct SocketOptions {
  std::size_t frame_max = 0;
  std::size_t messages_max = 0;  // high-water mark, per peer and direction
  bool slow_frames = false;      // a frame may take up to kFrameTime
  // With keys: a listener lets in whom its door lets in (ZapDoor::domain), a dialler reaches the owner of `peer` only.
  const KeyPair* own = nullptr;
  PublicKey peer = {};
  std::string domain = {};
  Duration handshake = BusLimits().handshake;  // a peer that says nothing holds a descriptor for so long
  Duration ping_every = kPingEvery;
  std::string token = {};  // a dialler presents it instead of a key
};

// Bytes of this process that ZeroMQ holds uncopied, on their way out. ZeroMQ's own limits count messages, not bytes.
std::size_t bytes_lent_to_zmq();

enum class Sent { ok, full, no_peer, failed };

class ZmqSocket {
 public:
  explicit ZmqSocket(EventLoop& loop) : loop_(loop) {}
  ZmqSocket(const ZmqSocket&) = delete;
  ZmqSocket& operator=(const ZmqSocket&) = delete;
  ~ZmqSocket() { close(); }

  // `readable` is called on edges. overloaded: this process is out of sockets or descriptors.
  Result<> open(zmq::socket_type type, const SocketOptions& options, std::function<void()> readable);
  void close();
  bool is_open() const { return socket_.handle() != nullptr; }

  // Gives the address really bound. invalid_argument, in_use, read_only (no permission), overloaded.
  Result<Address> bind(const Address& address);
  // For a listener with keys: connections at this further address present a token, and are not encrypted.
  Result<Address> bind_for_tokens(const Address& address);
  void unbind(const Address& address);
  Result<> connect(const Address& address);
  // Opens `events` as a PAIR that receives this socket's connection events, one message each.
  Result<> monitor_into(ZmqSocket& events, std::function<void()> readable);

  // For a SUB socket: topics that begin with `prefix`.
  Result<> subscribe(const std::string& prefix);
  Result<> unsubscribe(const std::string& prefix);

  // All frames or none.
  Sent send(std::span<const Bytes* const> frames);
  // False: there is no message, and ZeroMQ's pending commands have been processed.
  bool receive(Parts& parts);
  // Both process pending commands. Whether send() would find room; whether there is room or a message.
  bool writable();
  bool readable_or_writable();

 private:
  int events();

  EventLoop& loop_;
  zmq::socket_t socket_;
  EventLoop::WatchId watch_ = 0;
};

}  // namespace gfs::bus
