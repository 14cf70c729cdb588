#include "bus/zmq/keys/node_bus.h"

#include <utility>

#include "base/log.h"

namespace gfs::bus {

namespace {

// Tags the routes of the encrypted bus in their first byte, which ZmqBus always sets to zero.
constexpr char kKeyed = 1;

// Nearly all calls get their reply within this time.
constexpr Duration kPlainReplyTime = 10s;

constexpr std::size_t kBusChoicesMax = 10'000;

constexpr Duration kBindRetryDelay = 1s;  // the delay before binding again if a port is in use

ListenAt beside(const ListenAt& at) {
  const auto one = [](const Address& address) { return address.empty() ? Address() : bus::beside(address); };
  return {one(at.control), one(at.data), one(at.events)};
}

Peer tagged(Peer peer) {
  if (!peer.route.empty()) peer.route[0] = kKeyed;
  return peer;
}

BusCounters sum(BusCounters all, const BusCounters& more) {
  all.sent += more.sent;
  all.received += more.received;
  all.bytes_sent += more.bytes_sent;
  all.bytes_received += more.bytes_received;
  all.refused += more.refused;
  all.undeliverable += more.undeliverable;
  all.connections += more.connections;
  return all;
}

}  // namespace

NodeBus::NodeBus(EventLoop& loop, Random& random, Keyring& keys, BusLimits limits)
    : loop_(loop), random_(random), keys_(keys), limits_(limits) {
  // Deferred, because the keys may have changed inside a callback of this bus.
  observer_ = keys.on_change([this](bool) {
    loop_.post([this, alive = alive_] {
      if (*alive) follow_keys();
    });
  });
}

NodeBus::~NodeBus() {
  *alive_ = false;
  loop_.cancel(retry_timer_);
  keys_.forget(observer_);
}

ZmqBus& NodeBus::plain() {
  if (!plain_) plain_.emplace(loop_, random_, limits_).attach(&plain_forwarder_);
  return *plain_;
}

ZmqBus& NodeBus::keyed() {
  if (!keyed_) {
    keyed_.emplace(loop_, random_, limits_).use_keys(keys_);
    keyed_->attach(&keyed_forwarder_);
  }
  return *keyed_;
}

// ---- listening

Result<ListenAt> NodeBus::listen(const ListenAt& at) {
  const bool with_keys = keys_.used() && !keys_.open();
  Result<ListenAt> bound = (with_keys ? keyed() : plain()).listen(at);
  if (!bound) return bound;
  ports_ = *bound;
  (with_keys ? keyed_listens_ : plain_listens_) = true;
  follow_keys();
  return bound;
}

void NodeBus::follow_keys() {
  if (!ports_) return;
  const Result<> opened = update_listeners();
  if (opened || retry_timer_ != 0) return;
  log::write_limited(log::Level::error, "keys_not_taken", {{"why", opened.error().text()}, {"then", "another try"}});
  retry_timer_ = loop_.after(kBindRetryDelay, [this] {
    retry_timer_ = 0;
    follow_keys();
  });
}

Result<> NodeBus::update_listeners() {
  const bool with_keys = keys_.used() && !keys_.open();
  if (!with_keys && std::exchange(keyed_listens_, false)) keyed().stop_listening(*ports_);
  if (with_keys && std::exchange(plain_listens_, false)) plain().stop_listening(*ports_);
  if (with_keys && !keys_.beside()) close_plain_bus();
  if (!with_keys && !plain_listens_) {
    Result<> bound = plain().listen_too(*ports_);
    if (!bound) return bound;
    plain_listens_ = true;
  }
  if (with_keys && !keyed_listens_) {
    Result<> bound = keyed().listen_too(*ports_);
    if (!bound) return bound;
    keyed_listens_ = true;
    log::info("keys_taken", {{"control", ports_->control}, {"others", "no longer authorized"}});
  }
  if (keys_.beside() && !side_ports_bound_) {
    const ListenAt next = beside(*ports_);
    Result<> bound = keyed().listen_too(next);
    if (!bound) return bound;
    side_ports_bound_ = true;
    log::info("keys_taken", {{"control", next.control}, {"others", "accepted without a key"}});
  }
  return {};
}

void NodeBus::close_plain_bus() {
  if (!plain_) return;
  closed_counters_ = sum(closed_counters_, plain_->counters());
  plain_.reset();
  for (const auto& [publisher, prefix] : subscribed_) {
    const Result<> moved = keyed().subscribe(publisher, prefix);
    if (!moved) log::error("events_not_heard", {{"publisher", publisher}, {"why", moved.error().text()}});
  }
  for (const auto& [address, choice] : std::exchange(choices_, {})) {
    if (receiver_ != nullptr && choice.may_await_plain_reply(loop_.now()))
      receiver_->on_link_lost(Peer::at(address), {false, "the cluster requires a key"});
  }
}

// ---- sending

bool NodeBus::BusChoice::may_await_plain_reply(Instant now) const {
  return !keyed || now < last_plain_send + kPlainReplyTime;
}

ZmqBus& NodeBus::choose_bus(const Address& to, bool data) {
  if (!keys_.used()) return plain();
  if (!keys_.beside()) return keyed();
  if (to.starts_with("inproc://")) return plain();
  if (choices_.size() >= kBusChoicesMax) choices_.clear();
  BusChoice& choice = choices_[to];
  choice.keyed = keyed().reaches(to, data);
  if (choice.keyed) return keyed();
  choice.last_plain_send = loop_.now();
  return plain();
}

const ZmqBus& NodeBus::current_bus(const Address& to) const {
  const bool with_keys = !plain_ || (keyed_ && keyed_->traffic(to).link != 0);
  return with_keys ? *keyed_ : *plain_;
}

ZmqBus* NodeBus::reply_bus(Peer& peer) {
  if (peer.route.empty() || peer.route[0] != kKeyed) return plain_ ? &*plain_ : nullptr;
  peer.route[0] = '\0';
  return keyed_ ? &*keyed_ : nullptr;
}

Result<> NodeBus::send(const Peer& to, Frames frames) {
  if (to.dialled()) return choose_bus(to.address, false).send(to, std::move(frames));
  Peer peer = to;
  ZmqBus* const choice = reply_bus(peer);
  if (choice == nullptr) return fail(Code::unreachable, "{}: the connection is gone", to.text());
  return choice->send(peer, std::move(frames));
}

Result<> NodeBus::push(const Address& to, Frames frames) { return choose_bus(to, true).push(to, std::move(frames)); }

void NodeBus::connect_ahead(const Address& to, Port port) {
  if (!keys_.used() || !keys_.beside()) choose_bus(to, port == Port::data).connect_ahead(to, port);
}

Duration NodeBus::round_trip() const {
  return std::max(plain_ ? plain_->round_trip() : Duration(), keyed_ ? keyed_->round_trip() : Duration());
}

std::optional<Duration> NodeBus::round_trip_to(const Address& to) const {
  return plain_ || keyed_ ? current_bus(to).round_trip_to(to) : std::nullopt;
}

void NodeBus::hang_up(const Peer& peer) {
  for (std::optional<ZmqBus>* bus : {&plain_, &keyed_}) {
    if (*bus) (*bus)->hang_up(peer);
  }
}

bool NodeBus::crowded(const Peer& to) {
  Peer peer = to;
  ZmqBus* const choice = to.dialled() ? nullptr : reply_bus(peer);
  return choice != nullptr && choice->crowded(peer);
}

std::string NodeBus::sender_host() const {
  return (plain_ ? plain_->sender_host() : "") + (keyed_ ? keyed_->sender_host() : "");
}

Bus::Traffic NodeBus::traffic(const Address& to) const {
  return plain_ || keyed_ ? current_bus(to).traffic(to) : Traffic{};
}

Bus::Ends NodeBus::ends(const Address& to) const { return plain_ || keyed_ ? current_bus(to).ends(to) : Ends{}; }

BusCounters NodeBus::counters() const {
  BusCounters all = closed_counters_;
  if (plain_) all = sum(all, plain_->counters());
  if (keyed_) all = sum(all, keyed_->counters());
  return all;
}

ConnectionPool NodeBus::pool() const {
  ConnectionPool all = plain_ ? plain_->pool() : ConnectionPool();
  const ConnectionPool more = keyed_ ? keyed_->pool() : ConnectionPool();
  all.control = {all.control.open + more.control.open, all.control.waiting + more.control.waiting};
  all.data = {all.data.open + more.data.open, all.data.waiting + more.data.waiting};
  all.open_max += more.open_max;
  return all;
}

// ---- events

Result<> NodeBus::publish(std::string topic, Frames frames) {
  Result<> published;
  if (plain_ && keyed_) published = plain_->publish(topic, frames);
  Result<> also = (keyed_ ? *keyed_ : event_bus()).publish(std::move(topic), std::move(frames));
  return published ? also : published;
}

bool NodeBus::heard() const { return (plain_ && plain_->heard()) || (keyed_ && keyed_->heard()); }

Result<> NodeBus::subscribe(const Address& publisher, std::string prefix) {
  Result<> subscribed = event_bus().subscribe(publisher, prefix);
  if (subscribed) subscribed_.emplace(publisher, std::move(prefix));
  return subscribed;
}

Result<> NodeBus::unsubscribe(const Address& publisher, std::string prefix) {
  subscribed_.erase({publisher, prefix});
  return event_bus().unsubscribe(publisher, std::move(prefix));
}

// ---- receiving

void NodeBus::Forwarder::on_message(const Peer& from, Frames frames) {
  if (owner.receiver_ == nullptr) return;
  owner.receiver_->on_message(keyed ? tagged(from) : from, std::move(frames));
}

void NodeBus::Forwarder::on_data(Frames frames) {
  if (owner.receiver_ != nullptr) owner.receiver_->on_data(std::move(frames));
}

void NodeBus::Forwarder::on_event(const Address& publisher, std::string topic, Frames frames) {
  if (owner.receiver_ != nullptr) owner.receiver_->on_event(publisher, std::move(topic), std::move(frames));
}

// A peer closes its plain connections when the migration ends. That must not fail calls on the encrypted bus.
void NodeBus::Forwarder::on_link_lost(const Peer& peer, const LinkLoss& loss) {
  const auto choice = owner.choices_.find(peer.address);
  const bool known = !keyed && choice != owner.choices_.end();
  const bool idle = known && !choice->second.may_await_plain_reply(owner.loop_.now());
  if (known) choice->second = {true, {}};  // report the loss only once
  if (owner.receiver_ == nullptr || idle) return;
  // The peer learned before this node that keys are required. Report a loss that the caller can retry with a key.
  const bool retry_with_key = !keyed && loss.never_connected && owner.keys_.used();
  owner.receiver_->on_link_lost(peer, retry_with_key ? LinkLoss{true, "it requires a key"} : loss);
}

void NodeBus::Forwarder::on_room(const Peer& peer) {
  if (owner.receiver_ != nullptr) owner.receiver_->on_room(keyed ? tagged(peer) : peer);
}

}  // namespace gfs::bus
