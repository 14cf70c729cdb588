#include "tests/sim/environment/sim_bus.h"

#include <algorithm>
#include <charconv>

#include "base/encoding/crc32c.h"
#include "base/map_lookup.h"
#include "bus/dial_errors.h"
#include "bus/security/keyring.h"

namespace gfs::bus {

namespace {

constexpr Duration kDialTimeout = 2s;
constexpr std::string_view kWildcard = "tcp://0.0.0.0:";

std::string route_of(std::uint64_t process, std::uint64_t link) {
  return std::to_string(process) + "/" + std::to_string(link);
}

// The dialler's process and link number; {0, 0} if it is no route.
std::pair<std::uint64_t, std::uint64_t> parse_route(const std::string& route) {
  std::uint64_t process = 0;
  std::uint64_t link = 0;
  const char* end = route.data() + route.size();
  auto [slash, error] = std::from_chars(route.data(), end, process);
  if (error != std::errc() || slash == end || *slash != '/') return {0, 0};
  auto [last, rest] = std::from_chars(slash + 1, end, link);
  if (rest != std::errc() || last != end) return {0, 0};
  return {process, link};
}

Result<> check_address(const Address& address) {
  std::size_t scheme = address.find("://");
  if (scheme == std::string::npos || scheme + 3 == address.size())
    return fail(Code::invalid_argument, "{} is no address", address);
  return {};
}

}  // namespace

SimBus::SimBus(SimNetwork& network, Executor& node, std::string host, BusLimits limits)
    : network_(network),
      node_(node),
      host_(std::move(host)),
      host_hash_(crc32c(host_)),
      hardware_(network.hardware(host_)),
      limits_(limits),
      process_(network.add(this)),
      address_(host_) {}

SimBus::~SimBus() {
  for_each_connection([](SimNetwork::ProcessId, SimNetwork::Connection& connection) { connection.close(); });
  network_.remove(process_);
}

// ---- listening

Result<> SimBus::claim(std::map<Address, SimNetwork::ProcessId>& listeners, Address& address) {
  if (address.empty()) return {};
  Result<> checked = check_address(address);
  if (!checked) return checked;
  if (address.ends_with(":0")) address = address.substr(0, address.size() - 1) + std::to_string(++network_.last_port_);
  const bool wild = address.starts_with(kWildcard);
  if (!listeners.emplace(network_.name_on(host_, address), process_).second)
    return fail(Code::in_use, "{} is in use", address);
  if (wild) listeners.emplace("tcp://" + address_ + ":" + address.substr(kWildcard.size()), process_);
  return {};
}

Result<ListenAt> SimBus::listen(const ListenAt& at) {
  if (listens_) return fail(Code::invalid_argument, "cannot listen on {}: this node listens already", at.control);
  ListenAt bound = at;
  Result<> claimed = claim(network_.control_, bound.control);
  if (claimed) claimed = claim(network_.data_, bound.data);
  if (claimed) claimed = claim(network_.events_, bound.events);
  if (!claimed) {
    for (auto* listeners : {&network_.control_, &network_.data_, &network_.events_})
      std::erase_if(*listeners, [this](const auto& listener) { return listener.second == process_; });
    return fail(std::move(claimed));
  }
  listening_ = bound;
  listens_ = true;
  return bound;
}

// ---- sending

Result<> SimBus::check(const Frames& frames) const {
  if (frames.envelope.size() > limits_.envelope_max || frames.body.size() > limits_.frame_max ||
      frames.payload.size() > limits_.frame_max) {
    return fail(Code::too_large, "a message of {} + {} + {} bytes is over the limit of {}", frames.envelope.size(),
                frames.body.size(), frames.payload.size(), limits_.frame_max);
  }
  return {};
}

Bus::Receiver* SimBus::receiving(std::size_t size) {
  if (receiver_ == nullptr) return nullptr;
  ++counters_.received;
  counters_.bytes_received += size;
  return receiver_;
}

Result<> SimBus::send(const Peer& to, Frames frames) {
  Result<> checked = check(frames);
  if (!checked) return checked;
  std::size_t size = frames.size();
  frames.sender = identity_;
  if (to.dialled()) return counters_.count_sent(send_dialled(to.address, std::move(frames)), size);
  if (to.route.empty()) return fail(Code::invalid_argument, "the peer has neither address nor route");
  return counters_.count_sent(send_routed(to.route, std::move(frames)), size);
}

Result<> SimBus::send_dialled(const Address& to, Frames frames, std::uint64_t number) {
  const std::size_t size = frames.size();
  auto dialling = dialling_.find(to);
  if (dialling != dialling_.end()) {
    if (dialling->second.waiting >= limits_.queue_max)
      return fail(Code::overloaded, "{}: too many messages are waiting", to);
    ++dialling->second.waiting;
    dialling->second.given += size;
    if (dialling->second.waits_for_key) dialling->second.held.push_back(std::move(frames));
    return {};
  }
  auto found = links_.find(to);
  if (found == links_.end()) {
    Result<> checked = check_address(to);
    if (!checked) return checked;
    if (keys_ != nullptr && keys_->waits_for(to)) {
      dialling_[to] = {++last_link_, 1, true, {std::move(frames)}, size};
      wait_for_key(to);
      return {};
    }
    SimBus* listener = network_.listener(network_.control_, host_, to);
    if (listener == nullptr) {
      refuse_dial(to, size, network_.delay() * 2, {true, std::string(kRefused), Cause::connection_refused});
      return {};
    }
    if (network_.is_silent(*this, listener->host_)) {
      refuse_dial(to, size, kDialTimeout, {true, "no answer to the dial"});
      return {};
    }
    Duration handshake = network_.resends(1s, 2);
    if (handshake >= kDialTimeout) {
      refuse_dial(to, size, kDialTimeout, {true, "no answer to the dial"});
      return {};
    }
    auto [for_keys, refusal] = shake_hands(to, *listener);
    handshake += for_keys;
    if (refusal) {
      refuse_dial(to, size, handshake, *std::move(refusal));
      return {};
    }
    ++counters_.connections;
    if (number == 0) number = ++last_link_;
    const SimNetwork::Connection connection = network_.connect(*this, *listener);
    const int round_trips = keys_ != nullptr ? 4 : 2;
    handshake += round_trips * (connection.there->queue_delay() + connection.back->queue_delay());
    if (handshake > 0s) connection.there->begin_at(network_.world_.now() + handshake);
    found = links_.emplace(to, Link{number, listener->process_, listener->host_, connection}).first;
    links_by_number_.emplace(number, &*found);
  }
  Link& link = found->second;
  if (link.on_the_way >= limits_.queue_max) return fail(Code::overloaded, "{}: too many messages are waiting", to);
  if (network_.is_silent(*this, link.target_host)) watch_silence(to);
  SimBus* target = network_.find(link.target);
  if (target == nullptr) return {};  // it has just ended; on_link_lost() follows
  SimNetwork::Lane lane{process_, link.number, link.target, SimNetwork::Lane::Kind::there};
  link.on_the_way +=
      network_.carry(lane, link.connection, *this, *target, std::move(frames),
                     [&network = network_](const SimNetwork::Lane& there, Frames arrived) {
                       SimBus* sender = network.find(there.dialler);
                       auto* live = sender == nullptr ? nullptr : sender->link_by_number(there.link);
                       if (live != nullptr) --live->second.on_the_way;
                       SimBus* bus = network.find(there.listener);
                       if (bus != nullptr && !bus->identify(arrived)) {
                         if (live != nullptr) sender->lose_link(Address(live->first), "the connection was closed");
                         return;
                       }
                       Receiver* receiver = bus == nullptr ? nullptr : bus->receiving(arrived.size());
                       if (receiver != nullptr)
                         receiver->on_message(Peer::on(route_of(there.dialler, there.link)), std::move(arrived));
                     });
  return {};
}

Result<> SimBus::send_routed(const std::string& route, Frames frames) {
  auto [process, number] = parse_route(route);
  SimBus* dialler = network_.find(process);
  const auto* link = dialler == nullptr ? nullptr : dialler->link_by_number(number);
  if (link == nullptr || link->second.target != process_ || link->second.gone)
    return fail(Code::unreachable, "{}: the connection is gone", Peer::on(route).text());
  if (keys_ != nullptr && dialler->keys_ != nullptr && !keys_->find(dialler->keys_->own().key))
    return fail(Code::unreachable, "{}: its key is not authorized", Peer::on(route).text());
  if (network_.is_silent(*this, dialler->host_)) dialler->watch_silence(link->first);
  SimNetwork::Lane lane{process, number, process_, SimNetwork::Lane::Kind::back};
  network_.carry(lane, link->second.connection, *this, *dialler, std::move(frames),
                 [&network = network_](const SimNetwork::Lane& back, Frames arrived) {
                   SimBus* bus = network.find(back.dialler);
                   const auto* live = bus == nullptr ? nullptr : bus->link_by_number(back.link);
                   if (live == nullptr) return;
                   if (!bus->identify(arrived)) return bus->lose_link(Address(live->first), "its key was revoked");
                   Receiver* receiver = bus->receiving(arrived.size());
                   if (receiver != nullptr) receiver->on_message(Peer::at(live->first), std::move(arrived));
                 });
  return {};
}

Result<> SimBus::push(const Address& to, Frames frames) {
  Result<> checked = check(frames);
  if (checked) checked = check_address(to);
  if (!checked) return checked;
  std::size_t size = frames.size();
  frames.sender = identity_;
  return counters_.count_sent(send_pushed(to, std::move(frames)), size);
}

// ---- connections

void SimBus::for_each_connection(const std::function<void(SimNetwork::ProcessId, SimNetwork::Connection&)>& visit) {
  for (auto& [address, link] : links_) visit(link.target, link.connection);
  for (auto& [address, link] : data_links_) visit(link.target, link.connection);
  for (auto& [subscriber, connection] : subscribers_) visit(subscriber, connection);
}

std::pair<const Address, SimBus::Link>* SimBus::link_by_number(std::uint64_t link) {
  return find_or(links_by_number_, link);
}

void SimBus::forget_link(const Address& to) {
  auto found = links_.find(to);
  if (found == links_.end()) return;
  found->second.connection.close();
  links_by_number_.erase(found->second.number);
  links_.erase(found);
}

void SimBus::refuse_dial(const Address& to, std::size_t size, Duration after, LinkLoss why) {
  dialling_[to] = {.number = ++last_link_, .waiting = 1, .given = size};
  auto refuse = [&network = network_, process = process_, number = last_link_, to, why = std::move(why)] {
    SimBus* bus = network.find(process);
    if (bus == nullptr) return;
    auto found = bus->dialling_.find(to);
    if (found == bus->dialling_.end() || found->second.number != number) return;
    bus->dialling_.erase(found);
    const LinkLoss loss = bus->refusals_.judge(to, why, bus->keys_, network.world_.now());
    if (bus->receiver_ != nullptr) bus->receiver_->on_link_lost(Peer::at(to), loss);
  };
  network_.world_.after(
      after, [&network = network_, mark = host_hash_, refuse = std::move(refuse)] { network.on_host(mark, refuse); });
}

void SimBus::watch_silence(const Address& to) {
  Link& link = links_.at(to);
  if (link.watched || link.gone) return;
  link.watched = true;
  network_.world_.after(SimNetwork::kSilence, [&network = network_, process = process_, number = link.number, to] {
    SimBus* bus = network.find(process);
    if (bus == nullptr) return;
    auto found = bus->links_.find(to);
    if (found == bus->links_.end() || found->second.number != number) return;
    found->second.watched = false;
    if (network.is_silent(*bus, found->second.target_host)) bus->lose_link(to, "no heartbeat from the peer");
  });
}

void SimBus::lose_link(const Address& to, const std::string& reason) {
  Link& link = links_.at(to);
  if (link.gone) return;
  link.gone = true;
  network_.on_host(host_hash_, [&network = network_, process = process_, number = link.number, to, reason] {
    SimBus* bus = network.find(process);
    if (bus == nullptr) return;
    auto found = bus->links_.find(to);
    if (found == bus->links_.end() || found->second.number != number) return;
    bus->forget_link(to);
    if (bus->receiver_ != nullptr) bus->receiver_->on_link_lost(Peer::at(to), LinkLoss{false, reason});
  });
}

void SimBus::on_target_ended(SimNetwork::ProcessId target) {
  for_each_connection([target](SimNetwork::ProcessId peer, SimNetwork::Connection& connection) {
    if (peer == target) connection.close();
  });
  std::erase_if(data_links_, [target](const auto& link) { return link.second.target == target; });
  subscribers_.erase(target);
  for (const auto& [address, link] : links_) {
    if (link.target != target) continue;
    network_.world_.after(network_.delay(),
                          [&network = network_, process = process_, number = link.number, to = address] {
                            SimBus* bus = network.find(process);
                            if (bus == nullptr) return;
                            auto found = bus->links_.find(to);
                            if (found == bus->links_.end() || found->second.number != number) return;
                            bus->lose_link(to, "connection reset by peer");
                          });
  }
}

void SimBus::hang_up(const Peer& peer) {
  forget_link(peer.address);
  dialling_.erase(peer.address);
}

Bus::Ends SimBus::ends(const Address& to) const {
  auto found = links_.find(to);
  return found == links_.end() ? Ends{} : Ends{address_, found->second.target_host};
}

void SimBus::move_to(std::string address) {
  const std::string before = "tcp://" + address_ + ":", after = "tcp://" + address + ":";
  const auto move = [&](std::map<Address, SimNetwork::ProcessId>& listeners, const Address& at) {
    if (at.starts_with(before)) listeners.erase(at);
    if (!at.starts_with(kWildcard)) return;
    const std::string port = at.substr(kWildcard.size());
    listeners.erase(before + port);
    listeners.emplace(after + port, process_);
  };
  move(network_.control_, listening_.control);
  move(network_.data_, listening_.data);
  move(network_.events_, listening_.events);
  address_ = std::move(address);
  for (SimBus* other : network_.processes_) {
    if (other == nullptr) continue;
    std::vector<Address> lost;
    for (const auto& [to, link] : other->links_) {
      if (link.target == process_ && to.starts_with(before)) lost.push_back(to);
    }
    for (const Address& to : lost) other->lose_link(to, "no heartbeat from the peer");
  }
}

bool SimBus::is_alive(const Address& to) const {
  const auto link = links_.find(to);
  return link != links_.end() && !link->second.gone && !network_.is_silent(*this, link->second.target_host);
}

bool SimBus::is_own_host(const Address& address) {
  const SimBus* listener = network_.listener(network_.control_, host_, address);
  return listener != nullptr && listener->hardware_.card == hardware_.card;
}

Bus::Traffic SimBus::traffic(const Address& to) const {
  if (const auto link = links_.find(to); link != links_.end())
    return link->second.connection.traffic(link->second.number, limits_.ping_dialled);
  if (const auto dial = dialling_.find(to); dial != dialling_.end())
    return {.link = dial->second.number,
            .given = dial->second.given,
            .waiting = dial->second.given,
            .quiet = Duration::max()};
  const auto link = data_links_.find(to);
  if (link == data_links_.end()) return {};
  Traffic traffic = link->second.connection.traffic(link->second.number, limits_.ping_dialled);
  traffic.given += link->second.held_bytes;
  traffic.waiting += link->second.held_bytes;
  return traffic;
}

bool SimBus::crowded(const Peer& to) {
  const auto [process, number] = parse_route(to.route);
  SimBus* dialler = network_.find(process);
  const auto* link = dialler == nullptr ? nullptr : dialler->link_by_number(number);
  if (link == nullptr) return false;
  return link->second.connection.back->crowded([&network = network_, mark = host_hash_, listener = process_, to] {
    network.on_host(mark, [&network, listener, to] {
      SimBus* bus = network.find(listener);
      if (bus != nullptr && bus->receiver_ != nullptr) bus->receiver_->on_room(to);
    });
  });
}

// ---- events

Result<> SimBus::publish(std::string topic, Frames frames) {
  if (!frames.payload.empty()) return fail(Code::invalid_argument, "events carry no payload");
  Result<> checked = check(frames);
  if (!checked || listening_.events.empty()) return checked;  // without an address there is no subscriber
  std::set<SimNetwork::ProcessId> sent;
  for (const SimNetwork::Subscription& subscription : network_.subscriptions_) {
    if (subscription.publisher != listening_.events || !topic.starts_with(subscription.prefix)) continue;
    SimBus* target = network_.find(subscription.subscriber);
    if (target == nullptr || !sent.insert(subscription.subscriber).second) continue;
    SimNetwork::Lane lane{process_, 0, subscription.subscriber, SimNetwork::Lane::Kind::events};
    SimNetwork::Connection& connection = subscribers_[subscription.subscriber];
    if (!connection.there) connection = network_.connect(*this, *target);
    network_.carry(
        lane, connection, *this, *target, frames,
        [&network = network_, from = listening_.events, topic](const SimNetwork::Lane& events, Frames arrived) {
          SimBus* bus = network.find(events.listener);
          Receiver* receiver = bus == nullptr ? nullptr : bus->receiving(arrived.size());
          if (receiver != nullptr) receiver->on_event(from, topic, std::move(arrived));
        });
  }
  return counters_.count_sent({}, frames.size());
}

bool SimBus::heard() const {
  return !listening_.events.empty() && std::ranges::any_of(network_.subscriptions_, [this](const auto& subscription) {
    return subscription.publisher == listening_.events;
  });
}

Result<> SimBus::subscribe(const Address& publisher, std::string prefix) {
  Result<> checked = check_address(publisher);
  if (checked) network_.subscriptions_.insert({process_, publisher, std::move(prefix)});
  return checked;
}

Result<> SimBus::unsubscribe(const Address& publisher, std::string prefix) {
  network_.subscriptions_.erase({process_, publisher, std::move(prefix)});
  return {};
}

}  // namespace gfs::bus
