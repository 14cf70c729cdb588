#include <algorithm>

#include "base/encoding/crc32c.h"
#include "tests/sim/environment/sim_bus.h"

namespace gfs::bus {

namespace {

enum Traced : std::uint64_t { kDelivered = 1, kLost = 2, kBlocked = 3 };

}  // namespace

SimNetwork::SimNetwork(SimExecutor& world, std::uint64_t seed) : world_(world), random_(seed), links_(world) {}

void SimNetwork::block(const std::string& from, const std::string& to) {
  if (blocked_.emplace(from, to).second) update_connections(&hardware(from));
}

void SimNetwork::unblock(const std::string& from, const std::string& to) {
  if (blocked_.erase({from, to}) > 0) update_connections(&hardware(from));
}

void SimNetwork::clear_faults() {
  blocked_.clear();
  update_connections(nullptr);
  faults_.loss = 0;
  faults_.resent = 0;
  faults_.repeat = 0;
  faults_.late = 0;
}

void SimNetwork::set_default_speeds(SimLinks::Speed link, SimCpu::Speed cpu) {
  default_link_ = link;
  default_cpu_ = cpu;
}

std::uint64_t SimNetwork::bytes_on_wire() const {
  std::uint64_t bytes = 0;
  for (const auto& [name, host] : hosts_) bytes += host.own_card.out.bytes;
  return bytes;
}

void SimNetwork::Connection::close() const {
  there->close();
  back->close();
}

Bus::Traffic SimNetwork::Connection::traffic(std::uint64_t number, Duration ping) const {
  return {number, there->given(), there->waiting(), there->received(), back->received(), back->quiet(ping)};
}

SimHost& SimNetwork::hardware(const std::string& host) {
  return hosts_.try_emplace(host, world_, host, default_link_, default_cpu_).first->second;
}

SimNetwork::Connection SimNetwork::connect(const SimBus& dialler, const SimBus& listener) {
  Connection connection{std::make_shared<SimStream>(world_, links_, dialler.hardware_, listener.hardware_),
                        std::make_shared<SimStream>(world_, links_, listener.hardware_, dialler.hardware_)};
  update(connection);
  return connection;
}

void SimNetwork::update(Connection& connection) const {
  using State = SimStream::State;
  const State there = state_of(*connection.there), back = state_of(*connection.back);
  if (there == State::open && back == State::open) connection.established = true;
  connection.there->set_state(connection.established ? there : State::cut);
  connection.back->set_state(connection.established ? back : State::cut);
}

void SimNetwork::update_connections(const SimHost* host) {
  for (SimBus* bus : processes_) {
    if (bus == nullptr) continue;
    bus->for_each_connection([&](ProcessId, Connection& connection) {
      if (host == nullptr || host == &bus->hardware_ || host == &connection.there->target()) update(connection);
    });
    for (auto& [address, link] : bus->data_links_) bus->watch_data_link(address, link);
    for (const auto& [address, link] : bus->links_) {
      if (link.connection.there->is_stalled() || link.connection.back->is_stalled()) bus->watch_silence(address);
    }
  }
}

SimStream::State SimNetwork::state_of(const SimStream& stream) const {
  const SimHost &source = stream.source(), &target = stream.target();
  if (!source.powered || !target.powered || is_blocked(source.name, target.name)) return SimStream::State::cut;
  const bool paused = is_paused(crc32c(source.name)) || is_paused(crc32c(target.name));
  return paused ? SimStream::State::paused : SimStream::State::open;
}

SimNetwork::ProcessId SimNetwork::add(SimBus* bus) {
  processes_.push_back(bus);
  return processes_.size();
}

void SimNetwork::remove(ProcessId process) {
  processes_[process - 1] = nullptr;
  for (auto* listeners : {&control_, &data_, &events_})
    std::erase_if(*listeners, [process](const auto& at) { return at.second == process; });
  std::erase_if(subscriptions_,
                [process](const Subscription& subscription) { return subscription.subscriber == process; });
  for (SimBus* bus : processes_) {
    if (bus != nullptr) bus->on_target_ended(process);
  }
}

SimBus* SimNetwork::find(ProcessId process) const {
  return process == 0 || process > processes_.size() ? nullptr : processes_[process - 1];
}

Address SimNetwork::name_on(const std::string& host, const Address& address) {
  for (std::string_view local : {"tcp://127.0.0.1:", "tcp://0.0.0.0:"}) {
    if (address.starts_with(local)) return "tcp://127.0.0.1:" + address.substr(local.size()) + "@" + host;
  }
  return address;
}

SimBus* SimNetwork::listener(const std::map<Address, ProcessId>& listeners, const std::string& host,
                             const Address& address) const {
  auto found = listeners.find(name_on(host, address));
  return found == listeners.end() ? nullptr : find(found->second);
}

Duration SimNetwork::delay() {
  Duration longest = faults_.slow > 0 && random_.chance(faults_.slow) ? Duration(100ms) : faults_.delay_max;
  std::int64_t spread = std::max<std::int64_t>(1, (longest - faults_.delay_min).count());
  return faults_.delay_min + Duration(static_cast<std::int64_t>(random_.below(static_cast<std::uint64_t>(spread))));
}

Duration SimNetwork::resends(Duration first, int packets) {
  Duration all{};
  for (int packet = 0; packet < packets && faults_.resent > 0; ++packet) {
    for (Duration wait = first; random_.chance(faults_.resent); wait *= 2) all += wait;
  }
  return all;
}

void SimNetwork::give_up(const Lane& lane) {
  world_.after(kSilence, [this, lane] {
    SimBus* bus = find(lane.dialler);
    if (bus == nullptr) return;
    for (const auto& [address, link] : bus->links_) {
      if (link.number == lane.link) return bus->lose_link(address, "no heartbeat from the peer");
    }
  });
}

void SimNetwork::pause(const std::string& host) {
  const std::uint32_t mark = crc32c(host);
  if (!paused_.emplace(mark, PausedHost{}).second) return;
  for (SimBus* bus : processes_) {
    if (bus == nullptr) continue;
    for (const auto& [address, link] : bus->links_) {
      if (bus->host_ == host || link.target_host == host) bus->watch_silence(address);
    }
  }
  update_connections(&hardware(host));
}

void SimNetwork::power_off(const std::string& host) {
  hardware(host).powered = false;
  update_connections(&hardware(host));
  pause(host);
}

void SimNetwork::resume(const std::string& host) {
  auto paused = paused_.extract(crc32c(host));
  if (paused.empty()) return;
  // All at once and in order, before any new message of the same connection.
  world_.post([held = std::move(paused.mapped().held)] {
    for (const std::function<void()>& action : held) action();
  });
  hardware(host).powered = true;
  update_connections(&hardware(host));
}

bool SimNetwork::is_silent(const SimBus& one, const std::string& other) const {
  if (is_cut(one.host_, other)) return true;
  return !paused_.empty() && (is_paused(one.host_hash_) || is_paused(crc32c(other)));
}

void SimNetwork::on_host(std::uint32_t mark, std::function<void()> action) {
  if (is_paused(mark)) {
    paused_.at(mark).held.push_back(std::move(action));
  } else {
    action();
  }
}

std::size_t SimNetwork::carry(const Lane& lane, const Connection& connection, const SimBus& from, const SimBus& to,
                              Frames frames, Arrive arrive) {
  SimStream& stream = lane.kind == Lane::Kind::back ? *connection.back : *connection.there;
  const std::size_t size = frames.size();
  if (is_blocked(from.host_, to.host_)) {
    ++counters_.blocked;
    trace(kBlocked, from, to, frames);
    stream.skip(size);
    return 0;
  }
  Odds odds;
  if (message_faults_) odds = message_faults_(from.host_, to.host_, frames);
  if ((faults_.loss > 0 && random_.chance(faults_.loss)) || (odds.loss > 0 && random_.chance(odds.loss))) {
    ++counters_.lost;
    trace(kLost, from, to, frames);
    if (odds.black_hole) {
      connection.there->freeze_counts(world_.now() + kSilence);
      connection.back->freeze_counts(world_.now() + kSilence);
    }
    stream.skip(size);
    return 0;
  }
  // Both processes may have ended when it arrives.
  Delivery delivery{lane, from.host_hash_, to.host_hash_, std::move(frames), std::move(arrive)};
  if ((faults_.late > 0 && random_.chance(faults_.late)) || (odds.late > 0 && random_.chance(odds.late))) {
    ++counters_.late;
    stream.skip(size);
    const auto most = static_cast<std::uint64_t>(faults_.late_max.count());
    world_.after(Duration(static_cast<std::int64_t>(random_.below(most))),
                 [this, delivery = std::move(delivery)]() mutable { deliver(std::move(delivery)); });
    return 1;
  }
  const Duration latency = delay() + odds.delay + resends(200ms, 1);
  if (faults_.resent > 0 && std::max(latency, stream.last_arrival() - world_.now()) > kSilence) {
    ++counters_.lost;
    mix(kLost);
    mix(size);
    give_up(lane);
    stream.skip(size);
    return 0;
  }
  const bool repeat =
      (faults_.repeat > 0 && random_.chance(faults_.repeat)) || (odds.repeat > 0 && random_.chance(odds.repeat));
  if (!repeat) {
    stream.send(size, latency, [this, delivery = std::move(delivery)]() mutable { deliver(std::move(delivery)); });
    return 1;
  }
  ++counters_.repeated;
  stream.send(size, latency, [this, gap = delay() * 4, delivery = std::move(delivery)]() mutable {
    world_.after(gap, [this, delivery]() mutable { deliver(std::move(delivery)); });
    deliver(std::move(delivery));
  });
  return 2;
}

void SimNetwork::deliver(Delivery delivery) {
  if (is_paused(delivery.to)) {
    PausedHost& paused = paused_.at(delivery.to);
    std::size_t& bytes = paused.bytes[delivery.lane];
    bytes += delivery.frames.size();
    // The senders' queues limit the other lanes.
    const bool answers = delivery.lane.kind == Lane::Kind::back || delivery.lane.kind == Lane::Kind::events;
    if (answers && bytes > SimStream::kSocketBytes) {
      ++counters_.lost;
    } else {
      paused.held.emplace_back([this, delivery = std::move(delivery)]() mutable { deliver(std::move(delivery)); });
    }
    return;
  }
  ++counters_.delivered;
  mix(kDelivered);
  mix(std::uint64_t{delivery.from} << 32 | delivery.to);
  mix(crc32c(delivery.frames.body.span(), crc32c(delivery.frames.envelope.span())));
  mix(delivery.frames.payload.size());
  delivery.arrive(delivery.lane, std::move(delivery.frames));
}

void SimNetwork::trace(std::uint64_t what, const SimBus& from, const SimBus& to, const Frames& frames) {
  mix(what);
  mix(std::uint64_t{from.host_hash_} << 32 | to.host_hash_);
  mix(frames.size());
}

void SimNetwork::mix(std::uint64_t value) {
  value ^= static_cast<std::uint64_t>(world_.now().time_since_epoch().count()) * 0x9e3779b97f4a7c15;
  trace_ = (trace_ ^ value) * 0x100000001b3;
  trace_ ^= trace_ >> 29;
}

}  // namespace gfs::bus
