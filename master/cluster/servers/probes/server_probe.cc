#include "master/cluster/servers/probes/server_probe.h"

#include "base/log.h"
#include "base/probe.h"
#include "bus/dial_errors.h"

namespace gfs::master {

Task<ServerProbe::Answer> ServerProbe::look(ServerId server) { return share(server, kTime, false); }
Task<ServerProbe::Answer> ServerProbe::look_anew(ServerId server) { return share(server, kTimeAnew, true); }

Task<> ServerProbe::look_unless_overdue(ServerId server) {
  if (servers_.overdue(server, endpoint_.executor().now())) co_return;
  (void)co_await look(server);
}

Task<ServerProbe::Answer> ServerProbe::share(ServerId server, Duration time, bool anew) {
  Task<Answer> answer = attempts_.join({server, anew}, dial(server, time, anew)).landing;
  co_return co_await std::move(answer);
}

Task<ServerProbe::Answer> ServerProbe::dial(ServerId server, Duration time, bool anew) {
  auto known = state_.servers().find(server);
  if (known == state_.servers().end()) co_return Answer::silent;
  const Server* before = servers_.find(server);
  const Instant heard = before != nullptr ? before->heard : Instant{};
  const bus::Hello ask{"gfs-master " GFS_VERSION};
  bus::CallOptions options;
  options.deadline = time;
  const bus::Address address = known->second.control;
  const bus::Peer peer = bus::Peer::at(address);
  if (anew) endpoint_.bus().hang_up(peer);
  Result<bus::Hello::Reply> answer = co_await endpoint_.call(peer, ask, options).outcome();
  // The old connection may have ended with the process. Only a new one shows that.
  if (!answer && answer.error().code == Code::lost_link) answer = co_await endpoint_.call(peer, ask, options).outcome();
  // Another machine may have got its address.
  if (answer && !answer->server.nil() && answer->server != server)
    answer = fail(Code::unreachable, "{}: server {} answers there", address, answer->server);
  if (answer) {
    refusals_.erase(server);
    co_return Answer::alive;
  }
  const Code code = answer.error().code;
  // The last three codes come from this endpoint: the server was not asked.
  if (code == Code::deadline || code == Code::lost_link || code == Code::overloaded || code == Code::shutting_down ||
      code == Code::cancelled) {
    co_return Answer::silent;
  }
  if (code != Code::unreachable || answer.error().cause == Cause::other_protocol) co_return Answer::alive;
  // An unknown name or a missing route says nothing about the process.
  if (!bus::is_refused(answer.error())) co_return Answer::silent;
  // A heartbeat that came meanwhile is newer.
  const Server* after = servers_.find(server);
  if (after != nullptr && after->heard > heard) co_return Answer::alive;
  if (after != nullptr && is_behind_firewall(server, *after))
    co_return servers_.overdue(server, endpoint_.executor().now()) ? Answer::silent : Answer::alive;
  PROBE("a dead server was noticed before its heartbeat was overdue");
  log::warn("server_refuses", {{"server", server}, {"why", answer.error().message}});
  servers_.note_dead(server);
  co_return Answer::refused;
}

bool ServerProbe::is_behind_firewall(ServerId server, const Server& known) {
  constexpr Duration kHeartbeatInFlight = 1s;
  Refusal& refusal = refusals_[server];
  if (refusal.session != known.session) refusal = {known.session, endpoint_.executor().now()};
  return known.registered() && known.spoke > refusal.first + kHeartbeatInFlight;
}

}  // namespace gfs::master
