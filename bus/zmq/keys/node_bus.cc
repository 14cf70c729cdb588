#include "bus/zmq/keys/node_bus.h"

#include <utility>

#include "base/log.h"

namespace gfs::bus {

namespace {

// The first byte of a route: ZmqBus has a zero there.
constexpr char kKeyed = 1;

// Hardly any call is answered later.
constexpr Duration kAnswerTime = 10s;

constexpr std::size_t kWaysMax = 10'000;

constexpr Duration kAgain = 1s;  // after ports that are in use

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
  // Not at once: the keys may have changed in a callback of this bus.
  observer_ = keys.on_change([this](bool) {
    loop_.post([this, alive = alive_] {
      if (*alive) follow_keys();
    });
  });
}

NodeBus::~NodeBus() {
  *alive_ = false;
  loop_.cancel(again_);
  keys_.forget(observer_);
}

ZmqBus& NodeBus::open() {
  if (!open_) open_.emplace(loop_, random_, limits_).attach(&open_side_);
  return *open_;
}

ZmqBus& NodeBus::keyed() {
  if (!keyed_) {
    keyed_.emplace(loop_, random_, limits_).use_keys(keys_);
    keyed_->attach(&keyed_side_);
  }
  return *keyed_;
}

// ---- listening

Result<ListenAt> NodeBus::listen(const ListenAt& at) {
  const bool with_keys = keys_.used() && !keys_.open();
  Result<ListenAt> bound = (with_keys ? keyed() : open()).listen(at);
  if (!bound) return bound;
  at_ = *bound;
  (with_keys ? keyed_listens_ : open_listens_) = true;
  follow_keys();
  return bound;
}

void NodeBus::follow_keys() {
  if (!at_) return;
  const Result<> opened = open_doors();
  if (opened || again_ != 0) return;
  log::write_limited(log::Level::error, "keys_not_taken", {{"why", opened.error().text()}, {"then", "another try"}});
  again_ = loop_.after(kAgain, [this] {
    again_ = 0;
    follow_keys();
  });
}

Result<> NodeBus::open_doors() {
  const bool with_keys = keys_.used() && !keys_.open();
  if (!with_keys && std::exchange(keyed_listens_, false)) keyed().stop_listening(*at_);
  if (with_keys && std::exchange(open_listens_, false)) open().stop_listening(*at_);
  if (with_keys && !keys_.beside()) shut_open_way();
  if (!with_keys && !open_listens_) {
    Result<> bound = open().listen_too(*at_);
    if (!bound) return bound;
    open_listens_ = true;
  }
  if (with_keys && !keyed_listens_) {
    Result<> bound = keyed().listen_too(*at_);
    if (!bound) return bound;
    keyed_listens_ = true;
    log::info("keys_taken", {{"control", at_->control}, {"others", "no longer authorized"}});
  }
  if (keys_.beside() && !keyed_beside_) {
    const ListenAt next = beside(*at_);
    Result<> bound = keyed().listen_too(next);
    if (!bound) return bound;
    keyed_beside_ = true;
    log::info("keys_taken", {{"control", next.control}, {"others", "accepted without a key"}});
  }
  return {};
}

void NodeBus::shut_open_way() {
  if (!open_) return;
  earlier_ = sum(earlier_, open_->counters());
  open_.reset();
  for (const auto& [publisher, prefix] : subscribed_) {
    const Result<> moved = keyed().subscribe(publisher, prefix);
    if (!moved) log::error("events_not_heard", {{"publisher", publisher}, {"why", moved.error().text()}});
  }
  for (const auto& [address, way] : std::exchange(ways_, {})) {
    if (receiver_ != nullptr && way.waits(loop_.now()))
      receiver_->on_link_lost(Peer::at(address), {false, "the cluster requires a key"});
  }
}

// ---- sending

bool NodeBus::Way::waits(Instant now) const { return !keyed || now < open_at + kAnswerTime; }

ZmqBus& NodeBus::way_to(const Address& to, bool data) {
  if (!keys_.used()) return open();
  if (!keys_.beside()) return keyed();
  if (to.starts_with("inproc://")) return open();
  if (ways_.size() >= kWaysMax) ways_.clear();
  Way& way = ways_[to];
  way.keyed = keyed().reaches(to, data);
  if (way.keyed) return keyed();
  way.open_at = loop_.now();
  return open();
}

const ZmqBus& NodeBus::way_now(const Address& to) const {
  const bool with_keys = !open_ || (keyed_ && keyed_->traffic(to).link != 0);
  return with_keys ? *keyed_ : *open_;
}

ZmqBus* NodeBus::way_back(Peer& peer) {
  if (peer.route.empty() || peer.route[0] != kKeyed) return open_ ? &*open_ : nullptr;
  peer.route[0] = '\0';
  return keyed_ ? &*keyed_ : nullptr;
}

Result<> NodeBus::send(const Peer& to, Frames frames) {
  if (to.dialled()) return way_to(to.address, false).send(to, std::move(frames));
  Peer peer = to;
  ZmqBus* const way = way_back(peer);
  if (way == nullptr) return fail(Code::unreachable, "{}: the connection is gone", to.text());
  return way->send(peer, std::move(frames));
}

Result<> NodeBus::push(const Address& to, Frames frames) { return way_to(to, true).push(to, std::move(frames)); }

void NodeBus::connect_ahead(const Address& to, Port port) {
  if (!keys_.used() || !keys_.beside()) way_to(to, port == Port::data).connect_ahead(to, port);
}

Duration NodeBus::round_trip() const {
  return std::max(open_ ? open_->round_trip() : Duration(), keyed_ ? keyed_->round_trip() : Duration());
}

std::optional<Duration> NodeBus::round_trip_to(const Address& to) const {
  return open_ || keyed_ ? way_now(to).round_trip_to(to) : std::nullopt;
}

void NodeBus::hang_up(const Peer& peer) {
  for (std::optional<ZmqBus>* bus : {&open_, &keyed_}) {
    if (*bus) (*bus)->hang_up(peer);
  }
}

bool NodeBus::crowded(const Peer& to) {
  Peer peer = to;
  ZmqBus* const way = to.dialled() ? nullptr : way_back(peer);
  return way != nullptr && way->crowded(peer);
}

Bus::Traffic NodeBus::traffic(const Address& to) const { return open_ || keyed_ ? way_now(to).traffic(to) : Traffic{}; }

Bus::Ends NodeBus::ends(const Address& to) const { return open_ || keyed_ ? way_now(to).ends(to) : Ends{}; }

BusCounters NodeBus::counters() const {
  BusCounters all = earlier_;
  if (open_) all = sum(all, open_->counters());
  if (keyed_) all = sum(all, keyed_->counters());
  return all;
}

ConnectionPool NodeBus::pool() const {
  ConnectionPool all = open_ ? open_->pool() : ConnectionPool();
  const ConnectionPool more = keyed_ ? keyed_->pool() : ConnectionPool();
  all.control = {all.control.open + more.control.open, all.control.waiting + more.control.waiting};
  all.data = {all.data.open + more.data.open, all.data.waiting + more.data.waiting};
  all.open_max += more.open_max;
  return all;
}

// ---- events

Result<> NodeBus::publish(std::string topic, Frames frames) {
  Result<> published;
  if (open_ && keyed_) published = open_->publish(topic, frames);
  Result<> also = (keyed_ ? *keyed_ : way_to_events()).publish(std::move(topic), std::move(frames));
  return published ? also : published;
}

bool NodeBus::heard() const { return (open_ && open_->heard()) || (keyed_ && keyed_->heard()); }

Result<> NodeBus::subscribe(const Address& publisher, std::string prefix) {
  Result<> subscribed = way_to_events().subscribe(publisher, prefix);
  if (subscribed) subscribed_.emplace(publisher, std::move(prefix));
  return subscribed;
}

Result<> NodeBus::unsubscribe(const Address& publisher, std::string prefix) {
  subscribed_.erase({publisher, prefix});
  return way_to_events().unsubscribe(publisher, std::move(prefix));
}

// ---- receiving

void NodeBus::Side::on_message(const Peer& from, Frames frames) {
  if (owner.receiver_ == nullptr) return;
  owner.receiver_->on_message(keyed ? tagged(from) : from, std::move(frames));
}

void NodeBus::Side::on_data(Frames frames) {
  if (owner.receiver_ != nullptr) owner.receiver_->on_data(std::move(frames));
}

void NodeBus::Side::on_event(const Address& publisher, std::string topic, Frames frames) {
  if (owner.receiver_ != nullptr) owner.receiver_->on_event(publisher, std::move(topic), std::move(frames));
}

// The open way to a node that takes keys ends at last, and calls that took the other one go on.
void NodeBus::Side::on_link_lost(const Peer& peer, const LinkLoss& loss) {
  const auto way = owner.ways_.find(peer.address);
  const bool known = !keyed && way != owner.ways_.end();
  const bool idle = known && !way->second.waits(owner.loop_.now());
  if (known) way->second = {true, {}};  // told once
  if (owner.receiver_ == nullptr || idle) return;
  // The other end has heard of keys first: the next try goes there with one.
  const bool passes = !keyed && loss.never_connected && owner.keys_.used();
  owner.receiver_->on_link_lost(peer, passes ? LinkLoss{true, "it requires a key"} : loss);
}

void NodeBus::Side::on_room(const Peer& peer) {
  if (owner.receiver_ != nullptr) owner.receiver_->on_room(keyed ? tagged(peer) : peer);
}

}  // namespace gfs::bus
