#include "bus/zmq/zmq_link.h"

#include <atomic>
#include <cstring>

#include "base/check.h"
#include "bus/dial_errors.h"
#include "bus/embedded_address.h"
#include "bus/zmq/tcp/socket_ends.h"
#include "bus/zmq/tcp/tcp_traffic.h"

namespace gfs::bus {

namespace {

// Limit of the bytes that wait for one connection, in payloads of full size. BusLimits limits the number of messages.
constexpr std::size_t kFullPayloadsWaiting = 64;

// Messages read from a broken connection before its loss is reported.
constexpr std::size_t kLastMessages = 100000;

// Between two looks whether the key of an address has become known.
constexpr Duration kKeyWait = 10ms;

// From this duration on, the peer may have closed the connection for its `handshake_timeout`.
constexpr Duration kSlowHandshake = 1400ms;

// The kernel counts silence in steps of a few milliseconds.
constexpr Duration kLookError = 20ms;

constexpr Duration kMeasureEvery = 250ms;

// Larger ones would be copied once more than they are now.
constexpr std::size_t kJoinedMax = 4096;
constexpr std::size_t kSizeOfSize = 2;

std::atomic<std::uint64_t> last_number = 0;

}  // namespace

Sent send_frames(ZmqSocket& socket, const Frames& frames, const Bytes* before, Form form) {
  std::array<const Bytes*, 4> parts;
  std::size_t count = 0;
  if (before != nullptr) parts[count++] = before;
  const std::size_t size = frames.envelope.size();
  Bytes joined;
  if (form == Form::joined && frames.payload.empty() && size + frames.body.size() <= kJoinedMax) {
    thread_local std::string text;  // keeps its memory for the next message
    text.clear();
    text += static_cast<char>(size & 255);
    text += static_cast<char>(size >> 8);
    text += frames.envelope.view();
    text += frames.body.view();
    joined = Bytes::borrowed(text.data(), text.size());  // copied at once
    parts[count++] = &joined;
    return socket.send({parts.data(), count});
  }
  parts[count++] = &frames.envelope;
  parts[count++] = &frames.body;
  if (!frames.payload.empty() || form == Form::offers) parts[count++] = &frames.payload;
  return socket.send({parts.data(), count});
}

bool split_frame(const Bytes& joined, Frames& frames) {
  if (joined.size() < kSizeOfSize) return false;
  const std::size_t size = joined.data()[0] | static_cast<std::size_t>(joined.data()[1]) << 8;
  if (size > joined.size() - kSizeOfSize) return false;
  frames.envelope = joined.slice(kSizeOfSize, size);
  frames.body = joined.slice(kSizeOfSize + size);
  return true;
}

ZmqLink::ZmqLink(ZmqPoller& poller, HostCache& hosts, Owner& owner, Kind kind, Address address, const BusLimits& limits,
                 Keyring* keys, LocalSocket local, PublicKey peer)
    : poller_(poller),
      owner_(owner),
      kind_(kind),
      address_(std::move(address)),
      located_(owner.locate(address_)),
      limits_(limits),
      local_(std::move(local)),
      keys_(keys),
      peer_(peer),
      last_used_(poller.loop().now()),
      number_(++last_number),
      lent_(std::make_shared<LentBytes>(poller.loop())),
      dialler_(poller.loop(), hosts, *this, is_local() ? local_.address : located_),
      socket_(poller.loop()),
      monitor_(poller.loop()) {}

std::size_t ZmqLink::queue_max() const { return kind_ == Kind::control ? limits_.queue_max : limits_.data_queue_max; }

Result<> ZmqLink::start(Instant not_before) {
  if (not_before > poller_.loop().now()) {
    set_timer(not_before, &ZmqLink::on_rest_over);
    return {};
  }
  return dial();
}

Result<> ZmqLink::start_unconfirmed(const PublicKey& peer) {
  peer_ = peer;
  confirmed_ = false;
  state_ = State::dialling;
  return dialler_.start();
}

bool ZmqLink::confirm() {
  if (!confirmed_) confirmed_ = keys_->knows(address_) && std::ranges::count(keys_->keys_at(address_), peer_) > 0;
  return confirmed_;
}

Result<> ZmqLink::dial() {
  const bool shortcut = keys_ == nullptr && address_.starts_with("ipc://") &&
                        InprocRegistry::instance().is_bound(inproc_shortcut(located_));
  if (shortcut || address_.starts_with("inproc://")) {
    dialled_ = shortcut ? inproc_shortcut(located_) : address_;
    state_ = State::dialling;
    return dial_inproc();
  }
  if (keys_ != nullptr && keys_->waits_for(address_)) {
    set_timer(poller_.loop().now() + kKeyWait, &ZmqLink::on_rest_over);
    return {};
  }
  state_ = State::dialling;
  beside_ = keys_ != nullptr && keys_->answers_beside();
  return dialler_.start();
}

// While a cluster changes over to keys, a node takes them beside its own port. Before it has heard of that, and if it has
// started since the end of the change, it does not.
void ZmqLink::on_not_dialled(LinkLoss why) {
  const bool no_keys_there = why.cause == Cause::other_keys || why.cause == Cause::handshake_closed;
  const bool elsewhere = keys_ != nullptr && confirmed_ && !why_not_ && (beside_ || no_keys_there);
  if (!elsewhere) {
    if (beside_ && why_not_) why = std::move(*why_not_);
    return lose(true, std::move(why.reason), why.cause);
  }
  why_not_ = std::move(why);
  beside_ = !beside_;
  Result<> dialled = dialler_.start();
  if (!dialled) lose(true, dialled.error().message);
}

Result<> ZmqLink::open_socket() {
  SocketOptions options{.frame_max = limits_.frame_max,
                        .messages_max = kind_ == Kind::control ? queue_max() : fragments_in_socket(limits_),
                        .slow_frames = dialled_.starts_with("tcp://")};
  options.handshake = limits_.handshake;
  options.ping_every = limits_.ping_dialled;
  options.token = local_.token;
  if (!peer_.nil() && !is_local()) {
    options.own = &keys_->own();
    options.peer = peer_;
  }
  return socket_.open(kind_ == Kind::control ? zmq::socket_type::dealer : zmq::socket_type::push, options,
                      [this] { poller_.touched(*this); });
}

Result<> ZmqLink::dial_inproc() {
  Result<> opened = open_socket();
  if (!opened) return opened;
  observer_ = InprocRegistry::instance().observe(dialled_, poller_.loop(), [link = weak_from_this()] {
    if (auto self = std::static_pointer_cast<ZmqLink>(link.lock())) self->lose(false, "the peer closed the connection");
  });
  bool bound = InprocRegistry::instance().is_bound(dialled_);
  Result<> dialled = bound ? socket_.connect(dialled_) : Result<>();
  if (!dialled) return dialled;
  // Neither outcome may call the owner from here: this runs inside send().
  set_timer(poller_.loop().now(), bound ? &ZmqLink::connected : &ZmqLink::on_not_bound);
  return {};
}

Result<> ZmqLink::connect_to(const Address& address) {
  dialled_ = beside_ ? beside(address) : address;
  if (keys_ != nullptr && confirmed_) {
    others_ = keys_->keys_at(address_);
    if (others_.empty())
      return fail(Code::unreachable, "{}: the key of that node is not known; a master must be reachable to look it up",
                  address_);
  }
  return dial_with_next_key();
}

Result<> ZmqLink::dial_with_next_key() {
  if (!others_.empty()) {
    peer_ = others_.back();
    others_.pop_back();
  }
  close_sockets();
  Result<> opened = open_socket();
  if (!opened) return opened;
  Result<> monitored = socket_.monitor_into(monitor_, [this] {
    events_waiting_ = true;
    poller_.touched(*this);
  });
  if (!monitored) return monitored;
  events_waiting_ = true;
  poller_.touched(*this);
  return socket_.connect(dialled_);
}

Result<> ZmqLink::send(Frames frames) {
  CHECK(state_ != State::closed, "a closed link is not used");
  CHECK(confirmed_, "nothing is sent to a key that may have been revoked");
  last_used_ = poller_.loop().now();
  if (state_ == State::losing) return {};  // its loss is being reported: this message is lost with it
  if (state_ == State::connected) poller_.touched(*this);
  if (state_ == State::connected && queue_.empty()) {
    Sent sent = pass_on(frames);
    if (sent == Sent::ok) {
      given_ += frames.size();
      return {};
    }
    if (sent != Sent::full) return fail(Code::overloaded, "{}: no memory for a message", address_);
  }
  bool room = queue_.size() < queue_max() && queued_bytes_ + frames.size() <= kFullPayloadsWaiting * limits_.frame_max;
  if (!room) {
    return fail(Code::overloaded, "{}: {} messages are already queued for this connection", address_, queue_.size());
  }
  given_ += frames.size();
  queued_bytes_ += frames.size();
  queue_.push_back(std::move(frames));
  return {};
}

Sent ZmqLink::pass_on(const Frames& frames) {
  Form form = Form::apart;
  if (kind_ == Kind::control && !peer_.nil()) form = joins_ ? Form::joined : Form::offers;
  if (kind_ == Kind::control && dialled_.starts_with("inproc://")) form = Form::joined;
  if (!LentBytes::counts(dialled_, frames.payload)) return send_frames(socket_, frames, nullptr, form);
  return send_frames(socket_, {frames.envelope, frames.body, lent_->lend(frames.payload)});
}

Bus::Traffic ZmqLink::traffic() const {
  Bus::Traffic traffic{number_, given_, queued_bytes_ + lent_->held(), 0, come_, Duration::max()};
  if (std::optional<TcpTraffic> tcp = tcp_traffic(descriptor_)) {
    traffic.waiting += tcp->waiting;
    traffic.left = tcp->left;
    traffic.come = tcp->come;
    traffic.quiet = tcp->quiet;
  } else {
    traffic.left = given_ - std::min(given_, traffic.waiting);
    if (is_local()) traffic.quiet = poller_.loop().now() - last_heard_;
  }
  return traffic;
}

bool ZmqLink::is_alive() const {
  const std::optional<TcpTraffic> tcp = tcp_traffic(descriptor_);
  return is_connected() && tcp && tcp->quiet < limits_.ping_dialled * 9 / 8 + round_trip_;
}

void ZmqLink::close() {
  state_ = State::closed;
  poller_.loop().cancel(timer_);
  timer_ = 0;
  if (observer_ != 0) InprocRegistry::instance().forget(observer_);
  observer_ = 0;
  queue_.clear();
  queued_bytes_ = 0;
  dialler_.stop();
  close_sockets();
}

void ZmqLink::close_sockets() {
  socket_.close();   // stops sending events to the monitor,
  monitor_.close();  // which may be closed only then
}

bool ZmqLink::handle(std::size_t budget) {
  auto self = shared_from_this();  // a callback may hang up
  if (events_waiting_) read_events();
  if (!queue_.empty() && state_ == State::connected) flush();
  if (kind_ == Kind::data) return more_to_do();
  for (; budget > 0; --budget) {
    Parts parts;
    if (!socket_.is_open() || !socket_.receive(parts)) return more_to_do();
    last_used_ = poller_.loop().now();
    come_ += parts.size();
    last_heard_ = last_used_;
    if (last_heard_ >= next_measurement_) measure_round_trip();
    owner_.on_link_message(*this, parts);
  }
  return true;
}

// Asking for a socket's events processes its pending commands and consumes their edge. So what this sees, room or a
// message, must lead to another call of handle().
bool ZmqLink::more_to_do() {
  if (!socket_.is_open()) return false;
  if (kind_ == Kind::data) return socket_.writable() && !queue_.empty() && state_ == State::connected;
  if (queue_.empty() || state_ != State::connected) return false;
  return socket_.readable_or_writable();
}

void ZmqLink::flush() {
  while (!queue_.empty()) {
    Sent sent = pass_on(queue_.front());
    if (sent == Sent::full) return;
    queued_bytes_ -= queue_.front().size();
    queue_.pop_front();
  }
}

void ZmqLink::connected() {
  if (state_ != State::dialling) return;
  state_ = State::connected;
  poller_.loop().cancel(timer_);
  timer_ = 0;
  dialler_.succeeded();
  measure_round_trip();
  if (keys_ != nullptr && !peer_.nil() && confirmed_) {
    keys_->learn(address_, peer_);
    keys_->learn_beside(beside_);
  }
  next_look_ = poller_.loop().now() + silence_max();
  if (descriptor_ >= 0) set_timer(next_look_, &ZmqLink::look_for_life);
  poller_.touched(*this);
  owner_.on_link_up(*this);
}

// A handshake on a congested network overestimates the distance, and windows that cover it would add to the congestion.
void ZmqLink::measure_round_trip() {
  next_measurement_ = poller_.loop().now() + kMeasureEvery;
  if (const std::optional<TcpTraffic> tcp = tcp_traffic(descriptor_)) round_trip_ = tcp->round_trip;
}

void ZmqLink::look_for_life() {
  const std::optional<TcpTraffic> tcp = tcp_traffic(descriptor_);
  if (!tcp) return;  // it has just ended, which the monitor reports; or it is no tcp
  const Instant now = poller_.loop().now();
  // What leaves without waiting shows only that some kernel takes it.
  const bool sends = tcp->left > left_at_look_ && tcp->waiting + lent_->held() > 0;
  const bool stood_still = now > next_look_ + 1s;  // this process itself: the peer's signs of life may be on their way
  left_at_look_ = tcp->left;
  const Duration rest = silence_max() - tcp->quiet;
  const bool has_just_sent = std::exchange(was_sending_, sends);  // the ping was queued behind those bytes
  if (rest <= kLookError && !sends && !has_just_sent && !stood_still)
    return lose(false, fmt::format("no sign of life for {} s", to_ms(silence_max()) / 1000));
  next_look_ = now + (rest > kLookError ? rest : kPingEvery + 1s);
  set_timer(next_look_, &ZmqLink::look_for_life);
}

void ZmqLink::read_events() {
  events_waiting_ = false;
  while (monitor_.is_open()) {
    Parts parts;
    if (!monitor_.receive(parts)) return;
    std::uint16_t event = 0;
    if (parts.count() > 0 && parts[0].size() >= sizeof event) std::memcpy(&event, parts[0].data(), sizeof event);
    if (event == ZMQ_EVENT_CONNECTED) ends_ = ends_of(parts[0]);
    if (event == ZMQ_EVENT_CONNECTED && dialled_.starts_with("tcp://") && parts[0].size() >= sizeof event + 4) {
      std::memcpy(&descriptor_, parts[0].data() + sizeof event, 4);  // the event's value
    }
    int value = 0;
    if (parts[0].size() >= sizeof event + 4) std::memcpy(&value, parts[0].data() + sizeof event, 4);
    on_event(event, value);
  }
}

bool ZmqLink::handshake_moves() {
  const std::optional<TcpTraffic> tcp = tcp_traffic(descriptor_);
  if (!tcp || poller_.loop().now() > reached_at_ + limits_.handshake) return false;
  return std::exchange(handshake_come_, tcp->come) < tcp->come;
}

LinkLoss ZmqLink::closed_early() const {
  const Duration took = poller_.loop().now() - reached_at_;
  if (took < kSlowHandshake) return {true, fmt::format("the connection was {}", kClosedEarly), Cause::handshake_closed};
  return {true,
          fmt::format("the handshake did not finish: the connection was closed after {} ms (handshake_timeout)",
                      to_ms(took)),
          Cause::handshake_slow};
}

LinkLoss ZmqLink::refusal(int event, int value) const {
  if (event == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH) return {true, std::string(kKeyRefused), Cause::key_refused};
  if (event != ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL || value != ZMQ_PROTOCOL_ERROR_ZMTP_MECHANISM_MISMATCH) {
    // Whoever lacks the secret half of the expected key, or expects one, closes the connection without a word.
    return closed_early();
  }
  return {true, fmt::format("{}: the cluster there has {}", kNotLetIn, keys_ == nullptr ? "keys" : "no keys"),
          Cause::other_keys};
}

void ZmqLink::on_event(int event, int value) {
  switch (event) {
    case ZMQ_EVENT_CONNECTED:
      reached_at_ = poller_.loop().now();
      handshake_come_ = 0;
      dialler_.reached();
      return;
    case ZMQ_EVENT_HANDSHAKE_SUCCEEDED:
      connected();
      return;
    case ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL:
    case ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL:
    case ZMQ_EVENT_HANDSHAKE_FAILED_AUTH:
      // A peer that refuses this key has already proved its own.
      if (event != ZMQ_EVENT_HANDSHAKE_FAILED_AUTH && !others_.empty() && dial_with_next_key()) return;
      close_sockets();
      dialler_.failed(refusal(event, value));
      return;
    case ZMQ_EVENT_CLOSED:
    case ZMQ_EVENT_CONNECT_RETRIED:
    case ZMQ_EVENT_DISCONNECTED:
      break;
    default:
      return;
  }
  if (state_ == State::connected) {
    lose(false, "the connection was closed");
  } else if (!others_.empty() && dialler_.is_reached() && dial_with_next_key()) {
    return;  // it has another key
  } else {
    close_sockets();
    dialler_.failed(dialler_.is_reached() ? closed_early() : LinkLoss());
  }
}

void ZmqLink::lose(bool never_connected, std::string reason, Cause cause) {
  if (state_ == State::losing || state_ == State::closed) return;
  auto self = shared_from_this();
  state_ = State::losing;
  if (kind_ == Kind::control && socket_.is_open()) {
    for (std::size_t left = kLastMessages; left > 0; --left) {  // what the peer sent before the end counts
      Parts parts;
      if (!socket_.is_open() || !socket_.receive(parts)) break;
      owner_.on_link_message(*this, parts);
    }
  }
  if (state_ == State::closed) return;  // a callback closed it
  close();
  owner_.on_link_down(*this, {never_connected, std::move(reason), cause});
}

void ZmqLink::set_timer(Instant when, void (ZmqLink::*what)()) {
  poller_.loop().cancel(timer_);
  timer_ = poller_.loop().at(when, [this, what] {
    timer_ = 0;
    (this->*what)();
  });
}

void ZmqLink::on_rest_over() {
  Result<> dialled = dial();
  if (!dialled) lose(true, dialled.error().message);
}

void ZmqLink::on_not_bound() {
  lose(true, fmt::format("{}: this process has no such listener", kRefused), Cause::connection_refused);
}

}  // namespace gfs::bus
