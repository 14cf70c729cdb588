#include "bus/zmq/zmq_socket.h"

#include <atomic>
#include <cerrno>
#include <optional>

#include "base/check.h"
#include "bus/zmq/zmq_context.h"

namespace gfs::bus {

namespace {

// From this size on lending the memory is cheaper than copying it; ZeroMQ copies the first 8 KiB of a frame anyway.
constexpr std::size_t kCopyBelow = 8192;

// Not 0: if a connection breaks while its closed socket has sent a part of a message, ZeroMQ takes back the other parts.
// Without a linger time they may be gone already, and it ends the process (session_base.cpp, "Resource temporarily
// unavailable").
constexpr Duration kLinger = 1s;

constexpr int kLocalKernelBuffer = 2 << 20;

constexpr int kMonitoredEvents = ZMQ_EVENT_CONNECTED | ZMQ_EVENT_CONNECT_RETRIED | ZMQ_EVENT_CLOSED |
                                 ZMQ_EVENT_DISCONNECTED | ZMQ_EVENT_HANDSHAKE_SUCCEEDED |
                                 ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL | ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL |
                                 ZMQ_EVENT_HANDSHAKE_FAILED_AUTH;

// Lent to ZeroMQ uncopied, and not given back yet.
std::atomic<std::size_t> lent_bytes = 0;

// Runs on ZeroMQ's I/O thread.
void drop_bytes(void*, void* hint) {
  auto* bytes = static_cast<Bytes*>(hint);
  lent_bytes -= bytes->size();
  delete bytes;
}

void fill(std::optional<zmq::message_t>& message, const Bytes& bytes) {
  if (bytes.size() < kCopyBelow) {
    message.emplace(static_cast<const void*>(bytes.data()), bytes.size());
    return;
  }
  auto share = std::make_unique<Bytes>(bytes);
  // ZeroMQ's interface is not const, but it only reads what it sends.
  message.emplace(const_cast<std::uint8_t*>(bytes.data()), bytes.size(), drop_bytes, share.get());
  lent_bytes += share.release()->size();
}

// cppzmq throws when a signal interrupts a call, non-blocking ones included. Nothing has happened then: call again.
template <class Call>
auto uninterrupted(const Call& call) {
  for (;;) {
    try {
      return call();
    } catch (const zmq::error_t& error) {
      if (error.num() != EINTR) throw;
    }
  }
}

Error error_of(const zmq::error_t& error, std::string_view doing) {
  std::string why = fmt::format("cannot {}: {}", doing, error.what());
  switch (error.num()) {
    case EADDRINUSE:
      return {Code::in_use, fmt::format("cannot {}: the address is in use", doing), {}};
    case EACCES:
    case EPERM:
    case EROFS:
      return {Code::read_only, std::move(why), {}};
    case EMFILE:
    case ENFILE:
    case ENOMEM:
      return {Code::overloaded, std::move(why), {}};
    default:
      return {Code::invalid_argument, std::move(why), {}};
  }
}

void set_keys(zmq::socket_t& socket, const SocketOptions& options) {
  namespace option = zmq::sockopt;
  const auto raw = [](const auto& key) { return zmq::buffer(key.bytes.data(), key.bytes.size()); };
  socket.set(option::curve_secretkey, raw(options.own->secret));
  if (options.peer.nil()) {
    socket.set(option::curve_server, true);
    socket.set(option::zap_domain, options.domain);
  } else {
    socket.set(option::curve_publickey, raw(options.own->key));
    socket.set(option::curve_serverkey, raw(options.peer));
  }
}

void set_options(zmq::socket_t& socket, zmq::socket_type type, const SocketOptions& options) {
  using zmq::socket_type;
  namespace option = zmq::sockopt;
  socket.set(option::linger, static_cast<int>(to_ms(kLinger)));
  socket.set(option::affinity, io_threads_for(static_cast<int>(type)));
  const int messages = static_cast<int>(options.messages_max);
  socket.set(option::sndhwm, messages);
  socket.set(option::rcvhwm, messages);
  if (type != socket_type::pair) {
    socket.set(option::handshake_ivl, static_cast<int>(to_ms(options.handshake)));
    socket.set(option::heartbeat_ivl, static_cast<int>(to_ms(options.ping_every)));
    const Duration patience = options.slow_frames ? kFrameTime : kPongWait;
    socket.set(option::heartbeat_timeout, static_cast<int>(to_ms(patience)));
    // The peer counts from our last ping, which may be as old as the next one is far.
    // libzmq truncates the milliseconds of a received TTL to 16 bits, so longer times are left to the peer's own pings.
    const std::int64_t ttl = to_ms(options.ping_every + patience);
    socket.set(option::heartbeat_ttl, ttl <= UINT16_MAX ? static_cast<int>(ttl) : 0);
    socket.set(option::tcp_maxrt, static_cast<int>(to_ms(kPingEvery + kSilenceMax)));
    // No message may wait for the next connection, so ZmqLink closes the socket when this one ends. ZeroMQ's options for
    // that (immediate, and no reconnecting) cut off a message that is being read, and end the process.
    const bool linked = type == socket_type::dealer || type == socket_type::push;
    socket.set(option::reconnect_ivl, linked ? 3600 * 1000 : 50);
    socket.set(option::reconnect_ivl_max, linked ? 0 : 2000);
    socket.set(option::connect_timeout, 2000);
    socket.set(option::tcp_keepalive, 1);
    socket.set(option::backlog, 1024);
    socket.set(option::maxmsgsize, static_cast<std::int64_t>(options.frame_max));
  }
  if (options.own != nullptr) set_keys(socket, options);
  if (!options.token.empty()) {
    socket.set(option::plain_username, "token");
    socket.set(option::plain_password, options.token);
  }
  // Without it a ROUTER drops messages for unknown peers silently.
  if (type == socket_type::router) socket.set(option::router_mandatory, true);
  if (type == socket_type::xpub) socket.set(option::xpub_verbose, true);
}

// The kernel sizes its buffers by what each connection carries. A size given here would end that: too little for long
// distances, too much for slow networks. Within a machine there is no network to adapt to, and large buffers save calls.
void set_buffers(zmq::socket_t& socket, const Address& address) {
  if (!address.starts_with("tcp://127.") && !address.starts_with("tcp://[::1]")) return;
  const auto type = static_cast<zmq::socket_type>(socket.get(zmq::sockopt::type));
  if (type == zmq::socket_type::sub || type == zmq::socket_type::xpub) return;
  socket.set(zmq::sockopt::sndbuf, kLocalKernelBuffer);
  socket.set(zmq::sockopt::rcvbuf, kLocalKernelBuffer);
}

void allow_ipv6(zmq::socket_t& socket, const Address& address) {
  if (address.find('[') != std::string::npos) socket.set(zmq::sockopt::ipv6, true);
}

// False: there is no frame.
bool receive_frame(zmq::socket_t& socket, zmq::message_t& frame) {
  try {
    return uninterrupted([&] { return socket.recv(frame, zmq::recv_flags::dontwait).has_value(); });
  } catch (const zmq::error_t&) {
    return false;
  }
}

}  // namespace

// Only the frames that are there are made: each message_t costs calls into libzmq.
struct Parts::Message {
  std::array<std::optional<zmq::message_t>, 4> part;
  std::size_t used = 0;
};

std::string Parts::property(const char* name) const {
  if (!message_ || message_->used == 0) return {};
  try {
    return message_->part[0]->gets(name);
  } catch (const zmq::error_t&) {
    return {};  // inproc: the message has no such property
  }
}

int Parts::descriptor() const {
  if (!message_ || message_->used < 2) return -1;
  return zmq_msg_get(message_->part[1]->handle(), ZMQ_SRCFD);
}

std::size_t bytes_lent_to_zmq() { return lent_bytes; }

Result<> ZmqSocket::open(zmq::socket_type type, const SocketOptions& options, std::function<void()> readable) {
  CHECK(!is_open(), "a socket is opened once");
  try {
    zmq::socket_t socket(shared_context(), type);
    set_options(socket, type, options);
    watch_ = loop_.watch(socket.get(zmq::sockopt::fd), true, std::move(readable));
    socket_ = std::move(socket);
    return {};
  } catch (const zmq::error_t& error) {
    return fail(error_of(error, "open a socket"));
  }
}

void ZmqSocket::close() {
  if (!is_open()) return;
  loop_.unwatch(watch_);
  // A closed socket lives on for a moment on ZeroMQ's threads. If it were still monitored, its I/O thread would wait
  // forever to report its end to a monitor that has gone, and every connection of the process would stand still.
  zmq_socket_monitor(socket_.handle(), nullptr, 0);
  socket_.close();
}

Result<Address> ZmqSocket::bind(const Address& address) {
  try {
    allow_ipv6(socket_, address);
    set_buffers(socket_, address);
    uninterrupted([&] { socket_.bind(address); });
    return socket_.get(zmq::sockopt::last_endpoint);
  } catch (const zmq::error_t& error) {
    return fail(error_of(error, "listen on " + address));
  }
}

// Each address keeps the options that the socket had when it was bound.
Result<Address> ZmqSocket::bind_for_tokens(const Address& address) {
  socket_.set(zmq::sockopt::plain_server, true);
  Result<Address> bound = bind(address);
  socket_.set(zmq::sockopt::curve_server, true);
  return bound;
}

void ZmqSocket::unbind(const Address& address) {
  if (!is_open()) return;
  try {
    uninterrupted([&] { socket_.unbind(address); });
  } catch (const zmq::error_t&) {
    // It was not bound.
  }
}

Result<> ZmqSocket::connect(const Address& address) {
  try {
    allow_ipv6(socket_, address);
    set_buffers(socket_, address);
    uninterrupted([&] { socket_.connect(address); });
    return {};
  } catch (const zmq::error_t& error) {
    return fail(error_of(error, "dial " + address));
  }
}

// zmq::monitor_t has no descriptor for the loop: it would need a thread for each link. So the events come through a
// ZmqSocket like messages, and only the two calls that start and stop them are libzmq's own.
Result<> ZmqSocket::monitor_into(ZmqSocket& events, std::function<void()> readable) {
  std::string name = next_monitor_address();
  if (zmq_socket_monitor(socket_.handle(), name.c_str(), kMonitoredEvents) != 0) {
    return fail(error_of(zmq::error_t(), "monitor a socket"));
  }
  Result<> opened = events.open(zmq::socket_type::pair, {.messages_max = 1000}, std::move(readable));
  if (!opened) return opened;
  return events.connect(name);
}

Result<> ZmqSocket::subscribe(const std::string& prefix) {
  try {
    socket_.set(zmq::sockopt::subscribe, prefix);
    return {};
  } catch (const zmq::error_t& error) {
    return fail(error_of(error, "subscribe to " + prefix));
  }
}

Result<> ZmqSocket::unsubscribe(const std::string& prefix) {
  try {
    socket_.set(zmq::sockopt::unsubscribe, prefix);
    return {};
  } catch (const zmq::error_t& error) {
    return fail(error_of(error, "unsubscribe from " + prefix));
  }
}

Sent ZmqSocket::send(std::span<const Bytes* const> frames) {
  CHECK(!frames.empty() && frames.size() <= 4, "a message has one to four frames");
  std::size_t accepted = 0;
  try {
    std::array<std::optional<zmq::message_t>, 4> messages;
    for (std::size_t i = 0; i < frames.size(); ++i) fill(messages[i], *frames[i]);
    for (; accepted < frames.size(); ++accepted) {
      auto flags = accepted + 1 < frames.size() ? zmq::send_flags::dontwait | zmq::send_flags::sndmore
                                                : zmq::send_flags::dontwait;
      auto send_it = [&] { return socket_.send(*messages[accepted], flags).has_value(); };
      bool sent = uninterrupted(send_it);
      // A send processes pending commands (a new connection, room again) only now and then. Do that, and try once more.
      if (!sent && accepted == 0 && writable()) sent = uninterrupted(send_it);
      if (!sent) return Sent::full;
    }
    return Sent::ok;
  } catch (const zmq::error_t& error) {
    // After the first frame ZeroMQ takes the others, or drops all of them with the broken connection.
    if (accepted > 0) return Sent::full;
    return error.num() == EHOSTUNREACH ? Sent::no_peer : Sent::failed;
  }
}

bool ZmqSocket::receive(Parts& parts) {
  zmq::message_t first;
  if (!receive_frame(socket_, first)) return false;
  auto message = std::make_shared<Parts::Message>();
  bool more = first.more();
  message->part[0].emplace(std::move(first));
  message->used = parts.count_ = 1;
  while (more) {
    const bool kept = message->used < message->part.size();
    zmq::message_t& frame = kept ? message->part[message->used++].emplace() : first;
    if (!receive_frame(socket_, frame)) return false;  // never: the frames of a message come together
    ++parts.count_;
    more = frame.more();
  }
  for (std::size_t i = 0; i < message->used; ++i) {
    parts.frames_[i] = Bytes(message, message->part[i]->data(), message->part[i]->size());
  }
  parts.message_ = std::move(message);
  return true;
}

int ZmqSocket::events() {
  try {
    return uninterrupted([&] { return socket_.get(zmq::sockopt::events); });
  } catch (const zmq::error_t&) {
    return 0;
  }
}

bool ZmqSocket::writable() { return (events() & ZMQ_POLLOUT) != 0; }

bool ZmqSocket::readable_or_writable() { return (events() & (ZMQ_POLLIN | ZMQ_POLLOUT)) != 0; }

}  // namespace gfs::bus
