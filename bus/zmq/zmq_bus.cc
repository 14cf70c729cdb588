#include "bus/zmq/zmq_bus.h"

#include <sys/socket.h>

#include <algorithm>

#include "base/log.h"
#include "bus/address.h"
#include "bus/host_address.h"
#include "bus/zmq/tcp/socket_ends.h"

namespace gfs::bus {

namespace {

// A peer that sends requests and does not read must not fill our memory: replies beyond this are dropped.
constexpr std::size_t kUnreadRepliesMax = std::size_t{512} << 20;

// So many unacknowledged bytes on a connection may be only its pings.
constexpr std::uint64_t kPingBytesMax = 128;

// Between two attempts to dial an address that refuses, however many messages for it there are.
constexpr Duration kRest = 20ms;

// A connection that was silent for so long gets no answer before it speaks again.
constexpr Duration kRouteKept = 1h;

// Received payloads below this are copied: they share ZeroMQ's 8 KiB blocks, and a few kept bytes would keep a whole
// block in memory.
constexpr std::size_t kCopyPayloadBelow = 8192;

bool is_inproc(const Address& address) { return address.starts_with("inproc://"); }

// ZeroMQ leaves a Unix socket its default buffer, which wakes both ends five times for each MiB. Ignores other sockets.
void enlarge_local_buffer(int descriptor) {
  constexpr int kBytes = 1 << 20;  // the kernel limits it to net.core.wmem_max
  int domain = 0;
  socklen_t size = sizeof domain;
  if (::getsockopt(descriptor, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && domain == AF_UNIX)
    (void)::setsockopt(descriptor, SOL_SOCKET, SO_SNDBUF, &kBytes, sizeof kBytes);
}

}  // namespace

ZmqBus::ZmqBus(EventLoop& loop, Random& random, BusLimits limits, NameService& names)
    : loop_(loop),
      random_(random),
      names_(names),
      limits_(limits),
      hosts_(loop, names),
      poller_(loop),
      alive_(std::make_shared<bool>(true)) {
  hosts_.on_change([this](const std::string& host) { follow_host(host); });
  sweep_timer_ = loop_.after(unused_.sweep_interval(), [this] { sweep(); });
}

ZmqBus::~ZmqBus() {
  *alive_ = false;
  if (keys_ != nullptr) keys_->forget(key_observer_);
  loop_.cancel(sweep_timer_);
  for (auto& [address, subscription] : subscriptions_) {
    InprocRegistry::instance().forget(subscription.observer);
    subscription.receiver->close();
  }
  for (auto& [route, lent] : lent_) lent->release();
  // Closed explicitly: the poller's list may still refer to them.
  for (auto& [address, link] : controls_) link->close();
  for (auto& [address, link] : pushes_) link->close();
  for (auto& [address, link] : spares_) link->close();
  for (auto& listener : {router_, pull_, xpub_}) {
    if (listener) listener->close();
  }
}

// ---- listening

Result<ListenAt> ZmqBus::listen(const ListenAt& at) {
  ListenAt bound;
  SocketOptions control{.frame_max = limits_.frame_max,
                        .messages_max = limits_.queue_max,
                        .slow_frames = at.control.starts_with("tcp://")};
  SocketOptions data{.frame_max = limits_.frame_max,
                     .messages_max = fragments_in_socket(limits_),
                     .slow_frames = at.data.starts_with("tcp://")};
  control.ping_every = limits_.ping_accepted;
  control.handshake = data.handshake = limits_.handshake;
  if (guards(at.control)) control.own = &keys_->own(), control.domain = door_->domain();
  if (guards(at.data)) data.own = &keys_->own(), data.domain = door_->domain();
  Result<Address> opened =
      open_listener(router_, zmq::socket_type::router, at.control, control, [this](const Parts& p) { on_routed(p); });
  if (!opened) return fail(std::move(opened));
  bound.control = *opened;
  opened = open_listener(pull_, zmq::socket_type::pull, at.data, data, [this](const Parts& p) { on_pulled(p); });
  if (!opened) return fail(std::move(opened));
  bound.data = *opened;
  listening_ = {bound.control, bound.data, at.events};
  Result<> publishes = open_events();
  if (!publishes) return fail(std::move(publishes));
  return listening_;
}

std::array<std::pair<std::shared_ptr<ZmqReceiver>*, Address>, 3> ZmqBus::listeners(const ListenAt& at) {
  return {{{&router_, at.control}, {&pull_, at.data}, {&xpub_, at.events}}};
}

Result<> ZmqBus::listen_too(const ListenAt& at) {
  if (!router_) {
    Result<ListenAt> bound = listen(at);
    if (bound) return {};
    for (const auto& [listener, address] : listeners(at)) {
      if (*listener) (*listener)->close();
      listener->reset();
    }
    return fail(std::move(bound));
  }
  for (const auto& [listener, address] : listeners(at)) {
    if (!*listener || address.empty()) continue;
    Result<Address> bound = (*listener)->listen(address);
    if (bound) continue;
    stop_listening(at);
    return fail(std::move(bound));
  }
  listening_too_ = at;
  return {};
}

void ZmqBus::stop_listening(const ListenAt& at) {
  for (const auto& [listener, address] : listeners(at)) {
    if (!*listener || address.empty()) continue;
    (*listener)->socket().unbind(address);
    (*listener)->touched();
  }
  if (listening_.control == at.control) std::swap(listening_, listening_too_);
  if (listening_too_.control == at.control) listening_too_ = {};
}

Result<Address> ZmqBus::open_listener(std::shared_ptr<ZmqReceiver>& listener, zmq::socket_type type,
                                      const Address& address, const SocketOptions& options, ZmqReceiver::Take take) {
  if (address.empty()) return Address();
  if (listener) return fail(Code::invalid_argument, "cannot listen on {}: this node listens already", address);
  auto opening = std::make_shared<ZmqReceiver>(poller_, std::move(take));
  Result<> opened = opening->open(type, options);
  if (!opened) return fail(std::move(opened));
  Result<Address> bound = opening->listen(address);
  if (!bound) {
    opening->close();
    return bound;
  }
  listener = std::move(opening);
  return bound;
}

// ---- sending

Result<> ZmqBus::check_size(const Frames& frames) const {
  if (frames.envelope.size() > limits_.envelope_max) {
    return fail(Code::too_large, "an envelope of {} bytes (limit {})", frames.envelope.size(), limits_.envelope_max);
  }
  std::size_t largest = std::max(frames.body.size(), frames.payload.size());
  if (largest > limits_.frame_max) {
    return fail(Code::too_large, "a frame of {} bytes (limit {})", largest, limits_.frame_max);
  }
  return {};
}

Result<> ZmqBus::send(const Peer& to, Frames frames) {
  Result<> checked = check_size(frames);
  if (!checked) return checked;
  std::size_t size = frames.size();
  if (to.dialled())
    return counters_.count_sent(send_on_link(ZmqLink::Kind::control, to.address, std::move(frames)), size);
  if (to.route.empty()) return fail(Code::invalid_argument, "the peer has neither address nor route");
  if (LentBytes::counts(listening_.control, frames.payload)) {
    std::shared_ptr<LentBytes>& lent = lent_[to.route];
    if (!lent) {
      lent = std::make_shared<LentBytes>(loop_, [this, to] {
        if (receiver_ != nullptr) receiver_->on_room(to);
      });
    }
    frames.payload = lent->lend(frames.payload);
  }
  return counters_.count_sent(send_back(to.route, frames), size);
}

bool ZmqBus::crowded(const Peer& to) {
  auto lent = lent_.find(to.route);
  return lent != lent_.end() && lent->second->crowded();
}

Bus::Traffic ZmqBus::traffic(const Address& to) const {
  for (const Links* links : {&controls_, &pushes_}) {
    auto link = links->find(to);
    if (link != links->end()) return link->second->traffic();
  }
  return {};
}

bool ZmqBus::is_alive(const Address& to) const {
  const auto found = controls_.find(to);
  return found != controls_.end() && found->second->is_alive();
}

Result<> ZmqBus::send_back(const std::string& route, const Frames& frames) {
  if (!router_) return fail(Code::unreachable, "{}: this node does not listen", Peer::on(route).text());
  router_->touched();
  Form form = is_inproc(listening_.control) && listening_too_.control.empty() ? Form::joined : Form::apart;
  if (guards(listening_.control)) {
    const auto whose = routes_.find(route);
    if (whose == routes_.end() || !sender_on(whose->second))
      return fail(Code::unreachable, "{}: its key is not authorized", Peer::on(route).text());
    if (whose->second.joins) form = Form::joined;
  } else if (keys_ == nullptr && routes_.contains(route)) {
    form = Form::joined;
  }
  if (frames.payload.size() > 0 && bytes_lent_to_zmq() > kUnreadRepliesMax) {
    return fail(Code::overloaded, "{}: peers have not read {} bytes yet", Peer::on(route).text(), bytes_lent_to_zmq());
  }
  Bytes first = Bytes::borrowed(route.data(), route.size());  // short: copied at once
  switch (send_frames(router_->socket(), frames, &first, form)) {
    case Sent::ok:
      return {};
    case Sent::no_peer:
      return fail(Code::unreachable, "{}: the connection is gone", Peer::on(route).text());
    case Sent::full:
      return fail(Code::overloaded, "{}: its queue is full", Peer::on(route).text());
    case Sent::failed:
      break;
  }
  return fail(Code::overloaded, "{}: no memory for a message", Peer::on(route).text());
}

Result<> ZmqBus::push(const Address& to, Frames frames) {
  Result<> checked = check_size(frames);
  if (!checked) return checked;
  std::size_t size = frames.size();
  return counters_.count_sent(send_on_link(ZmqLink::Kind::data, to, std::move(frames)), size);
}

void ZmqBus::connect_ahead(const Address& to, Port port) {
  const ZmqLink::Kind kind = port == Port::data ? ZmqLink::Kind::data : ZmqLink::Kind::control;
  const bool room = links(kind).size() < limits_.connections_max / 2;  // the rest is for connections that are needed
  if (!room || !to.starts_with("tcp://") || links(kind).contains(to)) return;
  if (port == Port::data || !connect_recalled(to)) (void)link_to(kind, to);
}

std::optional<Duration> ZmqBus::round_trip_to(const Address& to) const {
  const auto found = controls_.find(to);
  if (found == controls_.end() || !found->second->is_connected()) return std::nullopt;
  return found->second->round_trip();
}

bool ZmqBus::is_own_host(const Address& address) {
  const auto is_own = [this](std::string_view number) { return own_hosts_.contains(number, loop_.now()); };
  const std::string name = host_name(address);
  return name.empty() ? is_own(host_of(address)) : std::ranges::any_of(hosts_.known(name), is_own);
}

Result<> ZmqBus::send_on_link(ZmqLink::Kind kind, const Address& to, Frames frames) {
  Result<ZmqLink*> link = link_to(kind, to);
  if (!link) return fail(std::move(link));
  return (*link)->send(std::move(frames));
}

Result<ZmqLink*> ZmqBus::link_to(ZmqLink::Kind kind, const Address& to) {
  auto found = links(kind).find(to);
  if (found != links(kind).end()) {
    if (found->second->confirm()) return found->second.get();
    links(kind).extract(found).mapped()->close();
  }
  Result<Transport> transport = check_dial_address(to);
  if (!transport) return fail(std::move(transport));
  if (links(kind).size() >= limits_.connections_max)
    return fail(Code::overloaded, "{}: {} connections are open already", to, links(kind).size());
  ZmqLink::Owner& owner = *this;
  auto link = std::make_shared<ZmqLink>(poller_, hosts_, owner, kind, to, limits_, keys_);
  auto resting = resting_.find(to);
  Result<> started = link->start(resting == resting_.end() ? Instant{} : resting->second);
  if (!started) {
    link->close();
    return fail(std::move(started));
  }
  return links(kind).emplace(to, std::move(link)).first->second.get();
}

void ZmqBus::hang_up(const Peer& peer) {
  if (const auto spare = spares_.extract(peer.address)) spare.mapped()->close();
  auto found = controls_.find(peer.address);
  if (found == controls_.end()) return;
  std::shared_ptr<ZmqLink> link = std::move(found->second);
  controls_.erase(found);
  link->close();
}

Bus::Ends ZmqBus::ends(const Address& to) const {
  auto found = controls_.find(to);
  return found == controls_.end() ? Ends{} : found->second->ends();
}

// ---- connections

ConnectionPool ZmqBus::pool() const {
  const auto part_of = [](const Links& links) {
    ConnectionPool::Part part{.open = links.size()};
    for (const auto& [address, link] : links) part.waiting += link->queued();
    return part;
  };
  return {part_of(controls_), part_of(pushes_), limits_.connections_max};
}

void ZmqBus::on_link_up(ZmqLink& link) {
  if (link.is_local()) switch_to_local(link);
  resting_.erase(link.address());
  refusals_.connected(link.address());
  ++counters_.connections;
  round_trip_ = std::max(round_trip_, link.round_trip());
}

void ZmqBus::on_link_message(ZmqLink& link, const Parts& parts) {
  if (!link.is_confirmed()) return;
  Peer peer = Peer::at(link.address());
  Frames frames;
  if (!take_frames(parts, 0, peer, frames, !link.peer().nil() || !link.address().starts_with("tcp://"))) return;
  if (!link.peer().nil()) {
    if (parts.count() == 1) link.note_joined();
    frames.sender = keys_->find(link.peer());
    if (!frames.sender) return refuse(parts, peer, "its key is no longer authorized");
  }
  if (receiver_ != nullptr) receiver_->on_message(peer, std::move(frames));
}

void ZmqBus::on_link_down(ZmqLink& link, const LinkLoss& loss) {
  Address address = link.address();
  auto found = links(link.kind()).find(address);
  if (found != links(link.kind()).end() && found->second.get() == &link) links(link.kind()).erase(found);
  std::erase_if(spares_, [&link](const auto& one) { return one.second.get() == &link; });
  if (!link.is_confirmed()) return;
  if (loss.never_connected && !link.is_local()) resting_[address] = loop_.now() + random_.jitter(kRest);
  log::write_limited(log::Level::debug, "link_lost", {{"peer", address}, {"reason", loss.reason}});
  if (receiver_ != nullptr && link.used())
    receiver_->on_link_lost(Peer::at(address), refusals_.judge(address, loss, keys_, loop_.now()));
}

bool ZmqBus::is_busy(const ZmqLink& link) const {
  if (link.waiting() || link.traffic().waiting > kPingBytesMax) return true;
  return receiver_ != nullptr && receiver_->awaits_reply(Peer::at(link.address()));
}

void ZmqBus::sweep() {
  Instant now = loop_.now();
  if (!controls_.empty()) round_trip_ = {};
  for (Links* all : {&controls_, &pushes_}) {
    for (auto link = all->begin(); link != all->end();) {
      const Instant last_used = is_busy(*link->second) ? now : link->second->last_used();
      const bool unused = unused_.should_close(link->first, last_used, now);
      if (unused) link->second->close();
      if (!unused) round_trip_ = std::max(round_trip_, link->second->round_trip());
      link = unused ? all->erase(link) : std::next(link);
    }
  }
  unused_.end_sweep(now);
  std::erase_if(spares_, [this](const auto& one) {
    const bool unused = one.second->is_connected() && !is_busy(*one.second);
    if (unused) one.second->close();
    return unused;
  });
  for (const auto& [publisher, subscription] : subscriptions_) (void)number_of(publisher);  // asks for old names again
  for (std::map<Address, Instant>* times : {&resting_, &tried_})
    std::erase_if(*times, [now](const auto& one) { return one.second < now; });
  std::erase_if(lent_, [](const auto& lent) { return lent.second->idle(); });
  std::erase_if(routes_, [now](const auto& one) {
    const Route& route = one.second;
    const bool ended = !route.peer.empty() && peer_of(route.descriptor) != route.peer;
    return ended || route.heard + kRouteKept < now;
  });
  sweep_timer_ = loop_.after(unused_.sweep_interval(), [this] { sweep(); });
}

// ---- receiving

bool ZmqBus::take_frames(const Parts& parts, std::size_t first, const Peer& peer, Frames& frames, bool may_join) {
  const bool joined = may_join && parts.count() == first + 1 && split_frame(parts[first], frames);
  if (!joined && parts.count() != first + 2 && parts.count() != first + 3) {
    refuse(parts, peer, "not two or three frames");
    return false;
  }
  if (!joined) {
    frames.envelope = parts[first];
    frames.body = parts[first + 1];
  }
  if (parts.count() == first + 3) frames.payload = parts[first + 2];
  Result<> checked = check_size(frames);
  if (!checked) {
    refuse(parts, peer, checked.error().message);
    return false;
  }
  if (frames.payload.size() < kCopyPayloadBelow && !frames.payload.empty()) {
    frames.payload = Bytes::copy_of(frames.payload.data(), frames.payload.size());
  }
  ++counters_.received;
  counters_.bytes_received += frames.size();
  return true;
}

void ZmqBus::refuse(const Parts& parts, const Peer& peer, std::string_view why) {
  ++counters_.refused;
  log::write_limited(
      log::Level::warn, "frames_refused",
      {{"peer", peer.text().substr(0, 80)}, {"host", parts.from()}, {"frames", parts.count()}, {"reason", why}});
}

void ZmqBus::on_routed(const Parts& parts) {
  Peer peer = Peer::on(parts[0].str());
  // An id that our ROUTER made is a zero byte and four more. An id that a peer chose could later be that of another.
  if (peer.route.size() != 5 || peer.route[0] != '\0') {
    refuse(parts, peer, "the peer chose its own routing id");
    return;
  }
  Frames frames;
  const bool keyed = guards(listening_.control);
  if (!take_frames(parts, 1, peer, frames, keyed || is_inproc(listening_.control) || is_inproc(listening_too_.control)))
    return;
  if (keyed) {
    // A connection has the same key to its end.
    auto [at, fresh] = routes_.try_emplace(peer.route);
    Route& route = at->second;
    if (fresh) {
      const PublicKey key = PublicKey::parse(parts.user()).value_or(PublicKey());
      route = {key, parts.user(), {}, 0, loop_.now(), parts.descriptor(), peer_of(parts.descriptor())};
      if (local_sockets_) enlarge_local_buffer(parts.descriptor());
    } else if (parts.user() != route.user) {
      return refuse(parts, peer, "the peer chose its own routing id");
    }
    frames.sender = sender_on(route);
    if (!frames.sender) {
      // close_revoked() knows only connections that have carried a message. The route stays, so this happens once.
      if (fresh && !route.peer.empty()) ::shutdown(route.descriptor, SHUT_RDWR);
      return refuse(parts, peer, "its key is no longer authorized");
    }
    route.heard = loop_.now();
    route.joins = route.joins || parts.count() == 2 || (parts.count() == 4 && parts[3].empty());
  } else if (parts.count() == 2 && keys_ == nullptr && !listening_too_.control.empty()) {
    routes_[peer.route].heard = loop_.now();  // only the peers in this process take joined replies
  }
  routed_ = &parts;
  if (receiver_ != nullptr) receiver_->on_message(peer, std::move(frames));
  routed_ = nullptr;
}

std::string ZmqBus::sender_host() const { return routed_ == nullptr ? std::string() : routed_->from(); }

void ZmqBus::on_pulled(const Parts& parts) {
  Frames frames;
  if (!take_frames(parts, 0, Peer::at("data"), frames)) return;
  if (guards(listening_.data)) {
    frames.sender = sender_of(parts);
    if (!frames.sender) return refuse(parts, Peer::at("data"), "its key is no longer authorized");
  }
  if (receiver_ != nullptr) receiver_->on_data(std::move(frames));
}

}  // namespace gfs::bus
