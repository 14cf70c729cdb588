// The event handling of ZmqBus: one XPUB socket for publishing, and a SUB socket for each publisher it subscribes to.
#include <algorithm>
#include <cstring>

#include "base/log.h"
#include "bus/address.h"
#include "bus/host_address.h"
#include "bus/zmq/zmq_bus.h"

namespace gfs::bus {

namespace {

// The maximum length of a topic or prefix, and the maximum number of subscribed prefixes.
constexpr std::size_t kTopicMax = 4096;
constexpr std::size_t kPrefixesMax = 65536;

// Subscriptions send at most this many bytes of a prefix, and longer prefixes are matched locally. libzmq (seen in
// 4.3.4) encodes prefixes of 246 to 255 bytes incorrectly, so that the publisher keeps closing the connection without
// an error.
constexpr std::size_t kPrefixSent = 245;

// Extra space in a subscription frame for the command name.
constexpr std::size_t kCommandName = 64;

constexpr Duration kEventRetryDelay = 1s;  // the retry delay after a local error

}  // namespace

// ---- publishing

Result<> ZmqBus::open_events() {
  SocketOptions events{.frame_max = kTopicMax + kCommandName, .messages_max = limits_.event_queue_max};
  events.handshake = limits_.handshake;
  if (guards(listening_.events)) events.own = &keys_->own(), events.domain = event_door_->domain();
  Result<Address> opened = open_listener(xpub_, zmq::socket_type::xpub, listening_.events, events,
                                         [this](const Parts& p) { on_subscribed(p); });
  if (opened && !listening_too_.events.empty()) opened = xpub_->listen(listening_too_.events);
  if (!opened) return fail(std::move(opened));
  if (listening_too_.events.empty()) listening_.events = *opened;
  return {};
}

void ZmqBus::publish_again() {
  if (xpub_) xpub_->close();
  xpub_.reset();
  Result<> opened = open_events();
  if (opened) return;
  log::error("events_not_published", {{"why", opened.error().text()}});
  loop_.after(kEventRetryDelay, [this, alive = alive_] {
    if (*alive) publish_again();
  });
}

Result<> ZmqBus::publish(std::string topic, Frames frames) {
  if (topic.size() > kTopicMax) return fail(Code::too_large, "a topic of {} bytes (limit {})", topic.size(), kTopicMax);
  if (!frames.payload.empty()) return fail(Code::invalid_argument, "events carry no payload");
  Result<> checked = check_size(frames);
  if (!checked || !xpub_) return checked;  // without a socket there is no subscriber
  xpub_->touched();
  std::size_t size = frames.size();
  Bytes first = Bytes::of(std::move(topic));
  Sent sent = send_frames(xpub_->socket(), frames, &first);
  if (sent != Sent::ok) return counters_.count_sent(fail(Code::overloaded, "an event could not be queued"), size);
  return counters_.count_sent({}, size);
}

// ZeroMQ reports only the first subscription and the last unsubscription of each prefix.
void ZmqBus::on_subscribed(const Parts& parts) {
  const std::string text = parts[0].str();
  if (parts.count() != 1 || text.empty()) return;
  if (text[0] == 0) subscribed_.erase(text.substr(1));
  if (text[0] == 1 && subscribed_.size() < kPrefixesMax) subscribed_.insert(text.substr(1));
}

// ---- subscriptions

Result<> ZmqBus::subscribe(const Address& publisher, std::string prefix) {
  if (prefix.size() > kTopicMax)
    return fail(Code::too_large, "a topic of {} bytes (limit {})", prefix.size(), kTopicMax);
  Result<Transport> transport = check_dial_address(publisher);
  if (!transport) return fail(std::move(transport));
  auto found = subscriptions_.find(publisher);
  if (found == subscriptions_.end()) {
    Subscription subscription;
    Result<> connected = connect_subscription(publisher, subscription);
    if (!connected) return connected;
    found = subscriptions_.emplace(publisher, std::move(subscription)).first;
  }
  Subscription& subscription = found->second;
  if (!subscription.prefixes.insert(prefix).second) return {};
  subscription.picks = subscription.picks || prefix.size() > kPrefixSent;
  subscription.receiver->touched();
  return subscription.receiver->socket().subscribe(prefix.substr(0, kPrefixSent));
}

// ZeroMQ reconnects and resubscribes automatically, except over inproc.
Result<> ZmqBus::connect_subscription(const Address& publisher, Subscription& subscription) {
  auto receiver =
      std::make_shared<ZmqReceiver>(poller_, [this, publisher](const Parts& parts) { on_published(publisher, parts); });
  SocketOptions options{.frame_max = std::max(limits_.frame_max, kTopicMax), .messages_max = limits_.event_queue_max};
  options.handshake = limits_.handshake;
  subscription.key = key_of(publisher);
  const bool waits = guards(publisher) && subscription.key.nil();
  if (guards(publisher) && !waits) options.own = &keys_->own(), options.peer = subscription.key;
  Result<> opened = receiver->open(zmq::socket_type::sub, options);
  if (opened && options.own != nullptr) opened = watch_handshakes(publisher, subscription, receiver->socket());
  subscription.dialled = waits ? Address() : event_address(publisher);
  if (opened && !subscription.dialled.empty()) opened = receiver->socket().connect(subscription.dialled);
  for (const std::string& prefix : subscription.prefixes) {
    if (opened) opened = receiver->socket().subscribe(prefix.substr(0, kPrefixSent));
  }
  if (!opened) {
    receiver->close();
    return opened;
  }
  receiver->touched();
  subscription.receiver = std::move(receiver);
  if (publisher.starts_with("inproc://")) {
    subscription.observer = InprocRegistry::instance().observe(publisher, loop_, [this, alive = alive_, publisher] {
      if (!*alive) return;
      auto found = subscriptions_.find(publisher);
      if (found == subscriptions_.end()) return;
      found->second.receiver->close();
      connect_subscription(publisher, found->second);
    });
  }
  return {};
}

// Returns the resolved address. If the lookup is still running, returns an empty address, and follow_host() runs later.
Address ZmqBus::number_of(const Address& publisher) {
  const std::string host = host_name(publisher);
  if (host.empty()) return locate(publisher);
  const HostNumbers numbers = hosts_.known(host);
  if (!numbers.empty()) return with_host(publisher, numbers.front());
  hosts_.find(host, [](const Result<HostNumbers>&) {});
  return {};
}

Address ZmqBus::event_address(const Address& publisher) {
  Address number = number_of(publisher);
  if (!number.empty() && guards(publisher) && keys_->answers_beside()) return beside(number);
  return number;
}

PublicKey ZmqBus::key_of(const Address& publisher) const {
  if (!guards(publisher) || !keys_->knows(publisher)) return {};
  return keys_->keys_at(publisher).back();
}

void ZmqBus::follow_publishers() {
  for (auto& [publisher, subscription] : subscriptions_) {
    if (publisher.starts_with("inproc://")) continue;
    const bool waits = key_of(publisher).nil();
    if (subscription.key == key_of(publisher) && (waits || subscription.dialled == event_address(publisher))) continue;
    subscription.receiver->close();
    const Result<> connected = connect_subscription(publisher, subscription);
    if (connected) continue;
    log::error("events_not_heard", {{"publisher", publisher}, {"why", connected.error().text()}});
    subscription.key = {};
    loop_.after(kEventRetryDelay, [this, alive = alive_] {
      if (*alive) follow_publishers();
    });
  }
}

Result<> ZmqBus::watch_handshakes(const Address& publisher, Subscription& subscription, ZmqSocket& socket) {
  subscription.handshakes = std::make_shared<ZmqSocket>(loop_);
  const std::weak_ptr<ZmqSocket> watched = subscription.handshakes;
  const std::function<void()> look = [this, publisher, watched] {
    const std::shared_ptr<ZmqSocket> events = watched.lock();
    bool failed = false;
    for (Parts parts; events && events->receive(parts);) {
      std::uint16_t event = 0;
      if (parts[0].size() >= sizeof event) std::memcpy(&event, parts[0].data(), sizeof event);
      failed = failed || event == ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL || event == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH ||
               event == ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL;
    }
    if (!failed) return;
    loop_.after(kEventRetryDelay, [this, alive = alive_, publisher, watched] {
      if (!*alive || watched.expired()) return;
      subscriptions_.at(publisher).dialled.clear();
      follow_publishers();
    });
  };
  Result<> monitored = socket.monitor_into(*subscription.handshakes, look);
  // ZeroMQ signals new events only after the earlier events have been read.
  if (monitored) loop_.post(look);
  return monitored;
}

void ZmqBus::follow_host(const std::string& host) {
  for (auto& [publisher, subscription] : subscriptions_) {
    const bool waits = guards(publisher) && subscription.key.nil();
    if (host_name(publisher) != host || waits || subscription.dialled == event_address(publisher)) continue;
    subscription.receiver->close();
    connect_subscription(publisher, subscription);
  }
}

Result<> ZmqBus::unsubscribe(const Address& publisher, std::string prefix) {
  auto found = subscriptions_.find(publisher);
  if (found == subscriptions_.end() || found->second.prefixes.erase(prefix) == 0) return {};
  Subscription& subscription = found->second;
  subscription.receiver->touched();
  // ZeroMQ counts equal subscriptions.
  Result<> unsubscribed = subscription.receiver->socket().unsubscribe(prefix.substr(0, kPrefixSent));
  if (!subscription.prefixes.empty()) return unsubscribed;
  InprocRegistry::instance().forget(subscription.observer);
  subscription.receiver->close();
  subscriptions_.erase(found);
  return {};
}

void ZmqBus::on_published(const Address& publisher, const Parts& parts) {
  if (parts.count() != 3 || parts[0].size() > kTopicMax) {
    refuse(parts, Peer::at(publisher), "an event is a topic, an envelope and a body");
    return;
  }
  Frames frames;
  auto subscription = subscriptions_.find(publisher);
  if (subscription != subscriptions_.end() && subscription->second.picks) {
    const auto wanted = [&](const std::string& prefix) { return parts[0].view().starts_with(prefix); };
    if (!std::ranges::any_of(subscription->second.prefixes, wanted)) return;
  }
  if (!take_frames(parts, 1, Peer::at(publisher), frames)) return;
  if (receiver_ != nullptr) receiver_->on_event(publisher, parts[0].str(), std::move(frames));
}

}  // namespace gfs::bus
