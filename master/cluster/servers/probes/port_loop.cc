#include "master/cluster/servers/probes/port_loop.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/runtime/chores.h"
#include "bus/embedded_address.h"
#include "bus/messages/cluster/port_probe.h"

namespace gfs::master {

namespace {

constexpr Duration kPortTick = 500ms;
constexpr Duration kPortProbeTime = 6s;
constexpr std::size_t kPortProbesMax = 32;  // in flight
constexpr std::size_t kPeersNamed = 3;

// "tcp://pi1:7511" -> "7511". An address without a port is returned whole.
std::string port_in(const bus::Address& address) {
  return address.starts_with("tcp://") ? address.substr(address.rfind(':') + 1) : address;
}

std::string some_peers(std::vector<std::string> names) {
  std::ranges::sort(names);
  if (names.size() == 1) return names.front();
  const std::size_t named = std::min(names.size() - 1, kPeersNamed);
  const std::string last = names.size() == named + 1 ? names.back() : "others";
  names.resize(named);
  return fmt::format("{} and {}", fmt::join(names, ", "), last);
}

}  // namespace

Task<> PortLoop::run() {
  while (true) {
    update_paths();
    publish_faults();
    for (const PathTable::Probe& due : paths_.take_due(kPortProbesMax - probes_.size(), now())) {
      probes_.spawn(probe(due), [this, path = due.path](const Result<PathTable::Outcome>& outcome) {
        paths_.note(path, outcome.value_or(PathTable::Outcome::unknown), now());
      });
    }
    co_await sleep_for_chore(endpoint_.executor(), kPortTick);
  }
}

void PortLoop::suspect(ServerPath path) {
  if (path.from != path.to) paths_.suspect(path, now());
}

void PortLoop::note_delays(const bus::Heartbeat& beat) {
  if (beat.delays.empty()) return;
  // One chunk for each heartbeat limits the probes in a busy cluster.
  const std::size_t pick = static_cast<std::size_t>(now().time_since_epoch() / 1s) % beat.delays.size();
  const std::optional<Chunk> chunk = state_.chunks().find(beat.delays[pick].handle);
  if (!chunk) return;
  for (const ServerId from : chunk->configuration.members) {
    for (const ServerId to : chunk->configuration.members) suspect({from, to});
  }
}

bool PortLoop::takes_part(ServerId server) const {
  const auto known = state_.servers().find(server);
  return known != state_.servers().end() && !bus::is_embedded(known->second.control) && !servers_.gone(server, now()) &&
         !servers_.find(server)->left;
}

void PortLoop::update_paths() {
  std::vector<ServerId> ring;
  for (const auto& [id, server] : servers_.all()) {
    const bool obeys = server.reported || server.reported_to.value != 0;  // it knows that this master leads
    if (obeys && servers_.up(id, now()) && takes_part(id)) ring.push_back(id);
  }
  paths_.update(ring, [this](ServerId server) { return takes_part(server); }, now());
}

Task<PathTable::Outcome> PortLoop::probe(PathTable::Probe due) {
  using enum PathTable::Outcome;
  const auto [from, to] = due.path;
  const KnownServer& known = state_.servers().at(to);
  // A link that drops large packets can stall a connection, and must not count as repaired when small ones pass.
  bus::ProbePorts ask{{to, known.control, known.data, {}}, due.broken};
  bus::Peer prober = bus::Peer::on(servers_.find(from)->route);
  const bus::CallOptions options{.deadline = kPortProbeTime};
  const Result<bus::ProbePorts::Reply> reply =
      co_await endpoint_.call(std::move(prober), std::move(ask), options).outcome();
  if (reply) co_return reply->arrived ? open : reply->busy ? busy : data_blocked;
  // The connection between the master and the sender says nothing about the path.
  if (!reply.error().reported) co_return unknown;
  co_return reply.error().code == Code::unreachable ? control_blocked : unknown;
}

void PortLoop::publish_faults() {
  faults_ = find_port_faults(paths_.broken(), faults_);
  const std::set<ServerId> avoided = servers_to_avoid(faults_, servers_.count_up(now()));
  std::map<ServerId, ImpairedServers::Blockage> blocked;
  for (const PortFault& fault : faults_) {
    const ImpairedServers::Blockage described = describe(fault);
    const auto [at, first] = blocked.try_emplace(fault.server, described);
    at->second.avoided = avoided.contains(fault.server);
    if (first) continue;
    at->second.what += ", and " + described.what;
    at->second.advice += " " + described.advice;
  }
  servers_.impaired().set_blocked(std::move(blocked));
}

ImpairedServers::Blockage PortLoop::describe(const PortFault& fault) const {
  const bool is_data = fault.port == ServerPort::data;
  const std::string_view purpose = is_data ? "data" : "control";
  const auto name_of = [this](ServerId server) {
    const KnownServer& known = state_.servers().at(server);
    return known.name.empty() ? known.control : known.name;
  };
  const auto port_of = [&](ServerId server) {
    const KnownServer& known = state_.servers().at(server);
    return port_in(is_data ? known.data : known.control);
  };
  std::vector<std::string> peers;
  for (const ServerId peer : fault.peers)
    peers.push_back(fault.inbound ? name_of(peer) : fmt::format("{} ({})", name_of(peer), port_of(peer)));
  const std::string others = some_peers(std::move(peers)), own = name_of(fault.server);
  // A single path does not show which of its ends is at fault.
  const std::string firewall = fault.peers.size() == 1
                                   ? fmt::format("the firewalls of {} and {}", own, name_of(fault.peers.front()))
                                   : "the firewall of " + own;
  if (fault.inbound) {
    return {fmt::format("cannot be reached on its {} port {} from {}", purpose, port_of(fault.server), others),
            fmt::format("Allow TCP connections to port {} in {}.", port_of(fault.server), firewall)};
  }
  return {fmt::format("cannot connect to the {} port of {}", purpose, others),
          fmt::format("Allow outgoing TCP connections to the other servers' {} ports in {}.", purpose, firewall)};
}

}  // namespace gfs::master
