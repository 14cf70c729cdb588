#include "chunkserver/heartbeat/new_server.h"

#include "base/log.h"
#include "base/probe.h"
#include "bus/host_address.h"
#include "bus/messages/client/master.h"
#include "bus/messages/cluster/new_server.h"

namespace gfs::chunkserver {

namespace {

constexpr Duration kCallTime = 6s;  // allows for a handshake over a slow link
constexpr Duration kRetry = 1s;

Task<> ask(bus::Endpoint& endpoint, bus::Address master, bus::Address address) {
  const bus::CallOptions options{.deadline = kCallTime};
  bus::Hello hello{"gfs-chunkserver " GFS_VERSION};
  bus::Peer peer = bus::Peer::at(master);
  endpoint.set_cluster({});
  const bus::Hello::Reply greeting = co_await endpoint.call(peer, std::move(hello), options);
  endpoint.set_cluster(greeting.cluster);
  if (greeting.term != 0 && !greeting.masters.empty()) peer = bus::Peer::at(greeting.masters.front());  // the leader
  // Compute the address that HeartbeatLoop would advertise.
  const std::string here = endpoint.bus().ends(master).here;
  const std::string host = bus::is_loopback(here) && !greeting.host.empty() ? greeting.host : here;
  bus::CheckNewServer check{bus::advertised(address, host)};
  (void)co_await endpoint.call(std::move(peer), std::move(check), options);
}

}  // namespace

Task<> check_new_server(bus::Endpoint& endpoint, std::vector<bus::Address> masters, bus::Address address,
                        std::string directory) {
  while (true) {
    for (const bus::Address& master : masters) {
      const Result<> allowed = co_await ask(endpoint, master, address).outcome();
      if (allowed) co_return;
      if (allowed.error().code == Code::refused) {
        PROBE("an empty mount point did not become a new server");
        co_await fail(Code::refused,
                      "{} is empty and no mount point, and {}: the disk of that server is probably not mounted",
                      directory, allowed.error().message);
      }
      log::write_limited(log::Level::warn, "waits_for_master",
                         {{"why", directory + " is empty, and may be the mount point of a missing disk"},
                          {"master", master},
                          {"reason", allowed.error().text()}});
    }
    co_await endpoint.executor().sleep(kRetry);
  }
}

}  // namespace gfs::chunkserver
