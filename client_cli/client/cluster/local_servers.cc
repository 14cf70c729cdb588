#include "client_cli/client/cluster/local_servers.h"

#include "client_cli/client/cluster/replica_choice.h"

namespace gfs::client {

namespace {

constexpr unsigned kUsesBeforeLocal = 3;
constexpr Duration kLocalCheckInterval = 10s, kAfterLocalRefusal = 10min;

}  // namespace

void LocalServers::note_use(const bus::Member& member) {
  Server& server = servers_[member.server];
  const Instant now = endpoint_.executor().now();
  if (now < server.next_check || ++server.uses < kUsesBeforeLocal) return;
  server = {0, now + kLocalCheckInterval};
  bus::Bus& bus = endpoint_.bus();
  const bool is_local = on_this_host(member.control) || bus.is_own_host(member.control);
  if (is_local && !bus.uses_local_sockets({member.control, member.data, {}})) group_.spawn(connect(member));
}

Task<> LocalServers::connect(bus::Member member) {
  bus::CallOptions options;
  options.receiver = member.server;
  const Result<bus::GetLocalSockets::Reply> offer =
      co_await endpoint_.call(bus::Peer::at(member.control), bus::GetLocalSockets(), options).outcome();
  if (offer) {
    endpoint_.bus().use_local_sockets({member.control, member.data, {}}, *offer);
  } else if (offer.error().code == Code::refused) {
    servers_[member.server].next_check = endpoint_.executor().now() + kAfterLocalRefusal;
  }
}

}  // namespace gfs::client
