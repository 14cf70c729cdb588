#include "master/cluster/servers/probes/address_probe.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "bus/listen_address.h"
#include "bus/messages/client/master.h"
#include "bus/messages/cluster/chunkserver_master.h"

namespace gfs::master {

Task<> AddressProbe::may_join(Subject subject) {
  const Views views = co_await probe_all(subject, kTime);
  if (views.by_server || (views.by_master && !views.denied)) co_return;
  std::string why = views.denied ? views.denied->message : views.master_error.message;
  if (bus::only_local(subject.address)) why += "; only its own machine can use this address: see --advertise";
  co_await fail(Code::unreachable, "{}", why);
}

Task<> AddressProbe::still_there(Subject subject, Duration time) {
  const Views views = co_await probe_all(subject, time);
  // On the master's machine an address like 127.0.0.1 works, whatever others see, and no firewall is in the way. But a
  // single server that cannot connect may be at fault itself.
  const Server* server = servers_.find(subject.server);
  const bool only_from_here =
      bus::only_local(subject.address) || (views.denials > 1 && server != nullptr && !server->apart);
  const bool by_master = views.by_master && (views.alone || !only_from_here);
  if (views.by_server || by_master) co_return;
  if (views.denied) co_await fail(*views.denied);
  // The master's probe alone decides only if the connection fails outright. A timeout may be a fault of one link.
  const Code code = views.alone && views.master_error.code == Code::unreachable ? Code::unreachable : Code::unavailable;
  co_await fail(code, "{}", views.master_error.message);
}

Task<AddressProbe::Views> AddressProbe::probe_all(Subject subject, Duration time) {
  Semaphore::Held turn = co_await dials_.take(1);
  Views views;
  const std::vector<ServerId> probers = choose_probers(subject);
  views.alone = probers.empty();
  std::vector<Result<>> told;
  if (!views.alone) {
    told.push_back(co_await from_server(probers.front(), subject, time).outcome());
    views.by_server = told.front().has_value();
    if (views.by_server) co_return views;
  }
  std::vector<Task<>> asked;
  asked.push_back(from_here(subject));
  for (std::size_t i = 1; i < probers.size(); ++i) asked.push_back(from_server(probers[i], subject, time));
  std::vector<Result<>> answers = co_await all_of(std::move(asked));
  views.by_master = answers.front().has_value();
  if (!views.by_master) views.master_error = answers.front().error();
  std::move(answers.begin() + 1, answers.end(), std::back_inserter(told));
  for (Result<>& one : told) {
    views.by_server = views.by_server || one.has_value();
    if (one || one.error().code != Code::unreachable) continue;
    if (views.denials++ == 0) views.denied = std::move(one).error();
  }
  co_return views;
}

std::vector<ServerId> AddressProbe::choose_probers(const Subject& subject) {
  const Instant now = endpoint_.executor().now();
  std::vector<ServerId> probers;
  for (const auto& [id, one] : servers_.all()) {
    // An unreachable server can still probe others.
    if (id != subject.server && servers_.speaks(id, now)) probers.push_back(id);
  }
  const std::size_t wanted = std::min(probers.size(), kMembers);
  for (std::size_t i = 0; i < wanted; ++i)
    std::swap(probers[i], probers[i + endpoint_.random().below(probers.size() - i)]);
  probers.resize(wanted);
  return probers;
}

Task<> AddressProbe::from_server(ServerId prober, Subject subject, Duration time) {
  const Server* known = servers_.find(prober);
  if (known == nullptr) co_await fail(Code::unavailable, "server {} has left", prober);
  bus::ProbeAddress ask{subject.address};
  bus::CallOptions options;
  options.deadline = time;
  bus::Peer peer = bus::Peer::on(known->route);
  Result<bus::ProbeAddress::Reply> answer = co_await endpoint_.call(std::move(peer), std::move(ask), options).outcome();
  if (answer) {
    co_await is_subject(subject, answer->server);
    co_return;
  }
  // Only an error that the server reports counts: the connection between the master and that server may be broken.
  const bool denied = answer.error().code == Code::unreachable && answer.error().reported;
  co_await fail(denied ? Code::unreachable : Code::unavailable, "{} cannot be reached from server {}: {}",
                subject.address, prober, answer.error().message);
}

Task<> AddressProbe::from_here(Subject subject) {
  bus::Hello ask{"gfs-master " GFS_VERSION};
  bus::CallOptions options;
  options.deadline = kTime;
  bus::Peer peer = bus::Peer::at(subject.address);
  Result<bus::Hello::Reply> answer = co_await endpoint_.call(std::move(peer), std::move(ask), options).outcome();
  if (answer) {
    co_await is_subject(subject, answer->server);
    co_return;
  }
  switch (answer.error().code) {
    case Code::deadline:
    case Code::lost_link:
      co_await fail(Code::deadline, "{} does not answer the master: {}", subject.address, answer.error().message);
      break;
    case Code::unreachable:
    case Code::invalid_argument:  // the address is malformed
    case Code::wrong_cluster:
      co_await fail(Code::unreachable, "{} cannot be reached from the master: {}", subject.address,
                    answer.error().message);
      break;
    default:
      break;  // any other error proves that a server replied
  }
}

Result<> AddressProbe::is_subject(const Subject& subject, ServerId answered) {
  if (answered == subject.server) return {};
  PROBE("another server answered at an advertised address");
  const std::string other = answered.nil() ? "a node that is no chunkserver" : "server " + answered.text();
  return fail(Code::unreachable, "{} does not lead to server {}: {} answers there", subject.address, subject.server,
              other);
}

}  // namespace gfs::master
